package daemon

import (
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"golang.org/x/sys/unix"

	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/heartbeatd/config/sysenv"
	"example.org/classicha.git/heartbeatd/internal/status/stopnote"
	"example.org/classicha.git/heartbeatd/resource"
	"example.org/classicha.git/internal/infile"
	"example.org/classicha.git/internal/pace"
)

const stopNoteEvery = 3 * time.Second

// watchStopNote reports an interrupted verb, and a service that it has left stopped.
func (d *Daemon) watchStopNote() {
	var watch stopnote.Watch
	var interrupted []cluster.Trouble
	readVerb := func() []byte {
		data, _ := infile.Read(filepath.Join(d.paths.State, stopnote.VerbFile), infile.Config)
		d.verdicts.verbNoted.Store(stopnote.NamesVerb(data))
		return data
	}
	readVerb() // A verb may have restarted the daemon.
	for pace.Sleep(d.ctx, pace.Aligned(stopNoteEvery)) {
		v := d.view.Load()
		if v == nil {
			continue
		}
		data, _ := infile.Read(filepath.Join(d.paths.State, stopnote.File), infile.Config)
		if list, changed := watch.Next(stopnote.Parse(data), v, notedMachine{d}); changed {
			d.post(cluster.HostTroubles{Source: "stopped by hb", List: list})
		}
		if list := stopnote.Interrupted(readVerb(), notedMachine{d}); !slices.Equal(list, interrupted) {
			interrupted = list
			d.post(cluster.HostTroubles{Source: "verb of hb", List: list})
		}
	}
}

// notedMachine implements stopnote.Machine.
type notedMachine struct{ d *Daemon }

// VerbRuns tests the lock of hb, whose file begins with the quoted command. A verb that wants the lock tries repeatedly.
func (m notedMachine) VerbRuns(verb string) bool {
	f, err := os.Open(filepath.Join(filepath.Dir(m.d.paths.Run), "hb", "lock"))
	if err != nil {
		return false
	}
	defer func() { _ = f.Close() }()
	holder, _ := io.ReadAll(io.LimitReader(f, 256))
	return strings.HasPrefix(string(holder), `"`+verb) && unix.Flock(int(f.Fd()), unix.LOCK_SH|unix.LOCK_NB) != nil
}

// Runs also accepts a guest that libvirt has started, whose script calls it partly active.
func (m notedMachine) Runs(word string) bool {
	r := config.ParseResource(word, sysenv.Env(m.d.paths.Conf))
	running, out, _ := m.d.runner.Status(m.d.ctx, resource.Resource{Word: r.Raw, Script: r.Script, Args: r.Args})
	return running || strings.Contains(out, resource.PartlyActive)
}
