// Package hostwatch polls this host for changes that would break the next start or failover: a new host name, a verb of hb
// that was interrupted, and edits of the files that must be equal on all nodes. It only reports them to the core.
package hostwatch

import (
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"golang.org/x/sys/unix"

	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/cluster/problem"
	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/heartbeatd/daemon/internal/loop"
	"example.org/classicha.git/heartbeatd/node/resource"
	"example.org/classicha.git/heartbeatd/node/sysenv"
	"example.org/classicha.git/heartbeatd/status/stopnote"
	"example.org/classicha.git/heartbeatd/wire/message"
	"example.org/classicha.git/internal/infile"
	"example.org/classicha.git/internal/pace"
)

// Watcher names the dependencies of the polls. Each poll keeps its own state, and runs until the loop stops.
type Watcher struct {
	Conf                      *config.Config
	ConfDir, StateDir, RunDir string
	Runner                    *resource.Runner
	Loop                      *loop.Loop
	Exec                      func(*exec.Cmd) error
	Keys                      func() *message.Keys // for the digests of the files
	View                      func() *cluster.View // It returns nil at first.
	NoteVerb                  func(unfinished bool)
	FilesChanged              func()
}

// HostNameEvery is how often the host name is read.
const HostNameEvery = 3 * time.Second

// HostName warns while a new daemon would not get the name of this node.
func (w *Watcher) HostName(node string) {
	var reported []problem.Trouble
	for pace.Sleep(w.Loop.Context(), pace.Aligned(HostNameEvery)) {
		var list []problem.Trouble
		if host, _ := os.Hostname(); !strings.EqualFold(host, node) && !sysenv.Env(w.ConfDir).NodeinfoUsed {
			list = []problem.Trouble{{Kind: "host_name_changed", Subject: node,
				Text: fmt.Sprintf("the host name of %s has changed to %q, with which heartbeat would not start", node, host)}}
		}
		if !slices.Equal(list, reported) {
			reported = list
			w.Loop.Post(cluster.HostTroubles{Source: "host name", List: list})
		}
	}
}

const stopNoteEvery = 3 * time.Second

// Verbs reports an interrupted verb, and a service that it has left stopped.
func (w *Watcher) Verbs() {
	var watch stopnote.Watch
	var interrupted []problem.Trouble
	w.readVerb() // A verb may have restarted the daemon.
	for pace.Sleep(w.Loop.Context(), pace.Aligned(stopNoteEvery)) {
		v := w.View()
		if v == nil {
			continue
		}
		data, _ := infile.Read(filepath.Join(w.StateDir, stopnote.File), infile.Config)
		if list, changed := watch.Next(stopnote.Parse(data), v, w); changed {
			w.Loop.Post(cluster.HostTroubles{Source: "stopped by hb", List: list})
		}
		if list := stopnote.Interrupted(w.readVerb(), w); !slices.Equal(list, interrupted) {
			interrupted = list
			w.Loop.Post(cluster.HostTroubles{Source: "verb of hb", List: list})
		}
	}
}

// readVerb returns the note of an unfinished verb. hb apply writes it only after its checks, when the files have long been edited.
func (w *Watcher) readVerb() []byte {
	data, _ := infile.Read(filepath.Join(w.StateDir, stopnote.VerbFile), infile.Config)
	w.NoteVerb(stopnote.NamesVerb(data) || w.VerbRuns("hb apply"))
	return data
}

// VerbRuns tests the lock of hb, whose file begins with the quoted command. A verb that wants the lock tries repeatedly.
func (w *Watcher) VerbRuns(verb string) bool {
	f, err := os.Open(filepath.Join(filepath.Dir(w.RunDir), "hb", "lock"))
	if err != nil {
		return false
	}
	defer func() { _ = f.Close() }()
	holder, _ := io.ReadAll(io.LimitReader(f, 256))
	return strings.HasPrefix(string(holder), `"`+verb) && unix.Flock(int(f.Fd()), unix.LOCK_SH|unix.LOCK_NB) != nil
}

// Runs also accepts a guest that libvirt has started, whose script calls it partly active.
func (w *Watcher) Runs(word string) bool {
	r := config.ParseResource(word, sysenv.Env(w.ConfDir))
	running, out, _ := w.Runner.Status(w.Loop.Context(), resource.Resource{Word: r.Raw, Script: r.Script, Args: r.Args})
	return running || strings.Contains(out, resource.PartlyActive)
}
