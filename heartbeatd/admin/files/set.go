// Package files holds the configuration of a node as texts, parses them with the daemons' own parsers, and edits them.
// It is pure.
package files

import (
	"cmp"
	"errors"
	"io/fs"
	"maps"
	"path"
	"regexp"
	"slices"
	"strings"

	drbd "example.org/classicha.git/drbdd/config"
	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/internal/filetext"
)

// Set has the texts of a node's configuration by name: ha.cf, haresources, authkeys, haext.cf, drbd.conf, drbd.d/r0.res.
// An empty text and a missing file mean the same. Name and Path convert between names and paths.
type Set map[string]string

// Env is what the parsers need to know about the local machine.
type Env struct {
	Dir       string // This is heartbeat's directory. DRBD's main file is in its parent.
	Heartbeat config.Env
	DRBD      drbd.Env
	Memo      Memo // It may be nil.
}

// elsewhere precedes the path of an included file that is not below /etc/drbd*. Every name can thus be stored below a
// directory.
const elsewhere = "drbd.include"

// IsDRBD reports whether a name belongs to DRBD and not to heartbeat.
func IsDRBD(name string) bool { return strings.HasPrefix(name, "drbd") }

// Path returns where a file is. dir is heartbeat's directory.
func Path(dir, name string) string {
	switch {
	case strings.HasPrefix(name, elsewhere+"/"):
		return strings.TrimPrefix(name, elsewhere)
	case IsDRBD(name):
		return path.Join(path.Dir(dir), name)
	}
	return path.Join(dir, name)
}

// Name returns the name of the DRBD file at an absolute path. It is the inverse of Path.
func Name(dir, file string) string {
	file = path.Clean(file)
	if name := strings.TrimPrefix(file, strings.TrimSuffix(path.Dir(dir), "/")+"/"); IsDRBD(name) && Path(dir, name) == file {
		return name
	}
	return elsewhere + file
}

// Names returns the sorted names that any of the sets has.
func Names(sets ...Set) []string {
	all := Set{}
	for _, s := range sets {
		maps.Copy(all, s)
	}
	return slices.Sorted(maps.Keys(all))
}

// Config parses heartbeat's files as the local node would. It returns the configuration even with an error.
func (s Set) Config(env Env) (*config.Config, error) {
	return parsed(env, "Config", s, func() (*config.Config, error) { return s.load(env) })
}

func (s Set) load(env Env) (*config.Config, error) {
	file := func(name string) config.File {
		out := config.File{Name: Path(env.Dir, name), Data: []byte(s[name]), Mode: 0o600}
		if s[name] == "" && name != config.HaresourcesName {
			out.Err = fs.ErrNotExist
		}
		return out
	}
	env.Heartbeat.Late = config.LateDevice
	c, found := config.Load(config.Files{HA: file(config.HACfName), Authkeys: file(config.AuthkeysName), Haresources: file(config.HaresourcesName), Ext: file(config.ExtName)}, env.Heartbeat)
	if i := slices.IndexFunc(found, func(f config.Finding) bool { return f.Refuse }); i >= 0 {
		return c, errors.New(found[i].Sentence())
	}
	return c, nil
}

// DRBDMain returns the name of the file that drbdadm reads.
func (s Set) DRBDMain() (name string) {
	for _, name = range mainFiles {
		if s[name] != "" {
			break
		}
	}
	return name
}

// mainFiles are in drbdadm's order of preference.
var mainFiles = []string{"drbd-84.conf", "drbd-83.conf", "drbd-82.conf", "drbd-08.conf", "drbd.conf"}

// alwaysHeld matches the included files that a set holds if they exist, even if an older release has stored the set.
var alwaysHeld = regexp.MustCompile(`^drbd\.d/[^/]+\.(res|conf|secret)$`)

// IsFurther reports whether a file is one of those that the oldest records lack: drbdd.cf, and any other included file.
func IsFurther(name string) bool {
	return IsDRBD(name) && !slices.Contains(mainFiles, name) && !alwaysHeld.MatchString(name)
}

// DRBD parses the DRBD files as a node would. If there are none, the result has no resources.
//
// Any other included file than drbd.d/*.res and *.conf is read from the local machine if the set lacks its name. Give
// it an empty text to say that it does not exist.
func (s Set) DRBD(env Env, node string) (*drbd.Config, error) {
	read, err := s.readDRBD(env, node)
	return read.conf, err
}

// drbdFiles are parsed files. outlines has their statements by path.
type drbdFiles struct {
	conf     *drbd.Config
	outlines map[string][]*filetext.Statement
}

func (s Set) readDRBD(env Env, node string) (drbdFiles, error) {
	return parsed(env, "DRBD "+node, s, func() (drbdFiles, error) {
		outlines := map[string][]*filetext.Statement{}
		env.DRBD.Outline = func(file string, statements []*filetext.Statement) { outlines[file] = statements }
		c, found := s.parseDRBD(env, node, func(string) {})
		if bad := found.AtLeast(drbd.Error); len(bad) > 0 {
			return drbdFiles{conf: &drbd.Config{}}, errors.New(bad[0].Sentence())
		}
		return drbdFiles{cmp.Or(c, &drbd.Config{}), outlines}, nil
	})
}

// Includes returns the absolute patterns of the include statements that DRBD follows in the set's own files. To read a
// node's files, add those that match, and repeat until no pattern is new. Statements after a syntax error are missed.
func (s Set) Includes(env Env) (patterns []string) {
	env.DRBD = drbd.Env{Hostname: env.DRBD.Hostname}
	patterns, _ = parsed(env, "Includes", s, func() (found []string, _ error) {
		s.parseDRBD(env, env.DRBD.Hostname, func(pattern string) { found = append(found, pattern) })
		return found, nil
	})
	return patterns
}

func (s Set) parseDRBD(env Env, node string, included func(pattern string)) (*drbd.Config, drbd.Findings) {
	main := s.DRBDMain()
	if s[main] == "" {
		return nil, nil
	}
	disk, view := env.DRBD, env.DRBD
	if !strings.EqualFold(view.Hostname, node) {
		view.Hostname = node
	}
	view.Glob = func(dir, pattern string) (found []string) {
		pattern = absolute(dir, pattern)
		included(pattern)
		for name := range s {
			if file := Path(env.Dir, name); IsDRBD(name) && matches(pattern, file) {
				found = append(found, file)
			}
		}
		if disk.Glob != nil {
			for _, file := range disk.Glob(dir, pattern) {
				name := Name(env.Dir, file)
				if _, held := s[name]; !held && !alwaysHeld.MatchString(name) {
					found = append(found, file)
				}
			}
		}
		slices.Sort(found)
		return found
	}
	view.ReadFile = func(dir, file string) ([]byte, error) {
		if text, held := s[Name(env.Dir, file)]; held {
			return []byte(text), nil
		}
		return disk.ReadFile(dir, file)
	}
	return drbd.Parse(Path(env.Dir, main), []byte(s[main]), view)
}

func absolute(dir, file string) string {
	if path.IsAbs(file) {
		return path.Clean(file)
	}
	return path.Join(dir, file)
}

// matches is glob(3), in which a wildcard does not match a leading dot.
func matches(pattern, file string) bool {
	ok, _ := path.Match(strings.ReplaceAll(pattern, "[!", "[^"), file)
	return ok && strings.Count(file, "/.") <= strings.Count(pattern, "/.")
}
