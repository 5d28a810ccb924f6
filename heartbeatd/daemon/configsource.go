package daemon

import (
	"encoding/json"
	"errors"
	"io/fs"
	"maps"
	"reflect"
	"sync"
	"time"

	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/heartbeatd/node/sysenv"
)

// configSource is everything that a configuration was parsed from. A restart in place parses it again instead of reading
// the files, which may be half edited by then, and instead of asking a machine that may have changed.
type configSource struct {
	Files    map[string]sourceFile // by base name; a file without an entry is read from the disk
	Stamps   map[string]time.Time
	Hostname string
	// Answers holds the results of the functions of config.Env, by function name and arguments.
	Answers map[string][]json.RawMessage
}

type sourceFile struct {
	Data    []byte
	Mode    fs.FileMode
	Missing bool
}

func filesByName(files *config.Files) map[string]*config.File {
	return map[string]*config.File{
		config.HACfName: &files.HA, config.AuthkeysName: &files.Authkeys,
		config.HaresourcesName: &files.Haresources, config.ExtName: &files.Ext,
	}
}

// replay puts the files and answers of s, if any, in the place of those of the machine. It returns the source of the
// configuration that is then parsed from files and env.
func (s *configSource) replay(files *config.Files, env *config.Env, stamps map[string]time.Time) *configSource {
	next := &configSource{Files: map[string]sourceFile{}, Stamps: stamps, Hostname: env.Hostname, Answers: map[string][]json.RawMessage{}}
	if s == nil {
		s = &configSource{}
	} else {
		maps.Copy(next.Answers, s.Answers)
		next.Hostname, env.Hostname = s.Hostname, s.Hostname
	}
	for name, f := range filesByName(files) {
		if old, ok := s.Files[name]; ok {
			*f = config.File{Name: f.Name, Data: old.Data, Mode: old.Mode}
			stamps[name] = s.Stamps[name]
			if old.Missing {
				f.Err = fs.ErrNotExist
			}
		}
		next.Files[name] = sourceFile{Data: f.Data, Mode: f.Mode, Missing: f.Err != nil}
	}
	var mu sync.Mutex
	fields := reflect.ValueOf(env).Elem()
	for i := range fields.NumField() {
		// Names have a cache of their own, which is refreshed in the background.
		if f, name := fields.Field(i), fields.Type().Field(i).Name; f.Kind() == reflect.Func && f.CanSet() && !f.IsNil() && name != "Resolve" {
			f.Set(memoize(name, reflect.ValueOf(f.Interface()), next.Answers, &mu))
		}
	}
	return next
}

// withKeys is s after a reload of the authkeys alone.
func (s *configSource) withKeys(f config.File, stamp time.Time) *configSource {
	next := *s
	next.Files, next.Stamps = maps.Clone(s.Files), maps.Clone(s.Stamps)
	next.Files[config.AuthkeysName], next.Stamps[config.AuthkeysName] = sourceFile{Data: f.Data, Mode: f.Mode}, stamp
	return &next
}

// memoize wraps a function so that it returns a known answer if there is one, and records its answer otherwise. It works by
// reflection so that it covers every question that the parser asks, including those added later.
func memoize(name string, f reflect.Value, answers map[string][]json.RawMessage, mu *sync.Mutex) reflect.Value {
	return reflect.MakeFunc(f.Type(), func(args []reflect.Value) []reflect.Value {
		question, err := encodeValues(args)
		if err != nil {
			return f.Call(args)
		}
		key := name
		for _, arg := range question {
			key += " " + string(arg)
		}
		mu.Lock()
		known := answers[key]
		mu.Unlock()
		if results, ok := decodeResults(f.Type(), known); ok {
			return results
		}
		results := f.Call(args)
		if answer, err := encodeValues(results); err == nil {
			mu.Lock()
			answers[key] = answer
			mu.Unlock()
		}
		return results
	})
}

// encodeValues fails for a value that JSON does not bring back unchanged, such as an error.
func encodeValues(values []reflect.Value) (out []json.RawMessage, err error) {
	for _, v := range values {
		b, err := json.Marshal(v.Interface())
		if err != nil {
			return nil, err
		}
		back := reflect.New(v.Type())
		if json.Unmarshal(b, back.Interface()) != nil || !reflect.DeepEqual(back.Elem().Interface(), v.Interface()) {
			return nil, errors.ErrUnsupported
		}
		out = append(out, b)
	}
	return out, nil
}

func decodeResults(f reflect.Type, answer []json.RawMessage) (results []reflect.Value, ok bool) {
	if len(answer) == 0 || len(answer) != f.NumOut() {
		return nil, false
	}
	for i, b := range answer {
		v := reflect.New(f.Out(i))
		if json.Unmarshal(b, v.Interface()) != nil {
			return nil, false
		}
		results = append(results, v.Elem())
	}
	return results, true
}

// files returns the files that the configuration in dir was parsed from.
func (s *configSource) files(dir string) config.Files {
	files := sysenv.Files(dir)
	s.replay(&files, &config.Env{}, map[string]time.Time{})
	return files
}

// proposedIn returns the files in dir as a source. A file that cannot be read is left to the loader, which names the cause.
func proposedIn(dir, hostname string) *configSource {
	files := sysenv.Files(dir)
	s := &configSource{Files: map[string]sourceFile{}, Hostname: hostname}
	for name, f := range filesByName(&files) {
		if f.Err == nil || errors.Is(f.Err, fs.ErrNotExist) {
			s.Files[name] = sourceFile{Data: f.Data, Mode: f.Mode, Missing: f.Err != nil}
		}
	}
	return s
}

func (s *configSource) texts() map[string][]byte {
	texts := map[string][]byte{}
	for name, f := range s.Files {
		if !f.Missing {
			texts[name] = f.Data
		}
	}
	return texts
}
