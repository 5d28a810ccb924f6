package tracehash

import (
	"flag"
	"fmt"
	"io"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
)

// Flags are the options of a test binary that hashes runs.
type Flags struct {
	Update  bool
	Actions string
}

// NewFlags registers them.
func NewFlags() *Flags {
	f := &Flags{}
	flag.BoolVar(&f.Update, "update", false, "rewrite the trace hashes in testdata")
	flag.StringVar(&f.Actions, "actions", "", "write one line for each action of a single run to this `file`")
	return f
}

// Runs collects the traces of one test by name. It is safe for concurrent use.
type Runs struct {
	mu     sync.Mutex
	traces map[string]*Trace
	list   io.Writer
}

// Collect compares the runs of t with testdata/TEST.hashes when t and its subtests have ended, or rewrites that file.
// A run that has no line there passes, so that a new case needs no update.
func (f *Flags) Collect(t *testing.T) *Runs {
	t.Helper()
	r, path := &Runs{traces: map[string]*Trace{}}, "testdata/"+t.Name()+".hashes"
	if f.Actions != "" {
		file, err := os.Create(f.Actions)
		if err != nil {
			t.Fatal(err)
		}
		r.list = file
		t.Cleanup(func() { _ = file.Close() })
	}
	t.Cleanup(func() {
		committed, err := os.ReadFile(filepath.Clean(path))
		if f.Update {
			err = os.WriteFile(path, r.format(), 0o600)
		} else if changed := r.changed(string(committed)); len(changed) > 0 {
			t.Errorf("%d runs differ from %s: %q\nRun one of them with -actions FILE, with and without your change. If the change is intended, run make sim-hashes.",
				len(changed), path, changed[:min(len(changed), 10)])
		}
		if err != nil {
			t.Error(err)
		}
	})
	return r
}

// Trace returns the trace of a run. Its name must have no blanks.
func (r *Runs) Trace(name string) *Trace {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.traces[name] == nil {
		r.traces[name] = &Trace{List: r.list}
	}
	return r.traces[name]
}

// Seed returns the trace of a seed, or nil if its hashes are not committed.
func (r *Runs) Seed(seed uint64) *Trace {
	if seed > Seeds {
		return nil
	}
	return r.Trace(fmt.Sprintf("%02d", seed))
}

func (r *Runs) format() (text []byte) {
	for _, name := range slices.Sorted(maps.Keys(r.traces)) {
		sums := r.traces[name].Sums()
		text = fmt.Appendln(text, name, sums.Behaviour, sums.Texts)
	}
	return text
}

func (r *Runs) changed(committed string) (list []string) {
	for line := range strings.Lines(committed) {
		switch f := strings.Fields(line); {
		case len(f) != 3:
			list = append(list, "bad line: "+line)
		case r.traces[f[0]] == nil:
		case r.traces[f[0]].Sums().Behaviour != f[1]:
			list = append(list, f[0]+": BEHAVIOUR")
		case r.traces[f[0]].Sums().Texts != f[2]:
			list = append(list, f[0]+": texts")
		}
	}
	return list
}
