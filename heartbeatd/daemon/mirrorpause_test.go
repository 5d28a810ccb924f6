package daemon

import (
	"path/filepath"
	"testing"

	"example.org/classicha.git/drbdd/control"
	"example.org/classicha.git/drbdd/replica"
	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/monitor"
	"example.org/classicha.git/heartbeatd/resource"
)

func TestWaitingApplicationsAreASuspension(t *testing.T) {
	var r control.Resource
	r.View.Volumes = []replica.VolumeView{{Waits: true}, {}}
	got := drbddVolumes(control.Answer{Resources: []control.Resource{r}})
	if got[0].suspended != cluster.SuspendedResuming || got[1].suspended != "" {
		t.Errorf("the volumes are %+v", got)
	}
}

// The core must know of a pause before it hears of the check that failed because of it.
func TestFailedCheckRefreshesMirrors(t *testing.T) {
	t.Setenv("DRBDD_SOCKET", filepath.Join(t.TempDir(), "none"))
	w := newWorker(t, monitor.Check{})
	w.d.groups[0].Resources = append(w.d.groups[0].Resources, resource.ParseWord("drbddisk::r0"))
	w.do(cluster.Ask{ID: 1})
	select {
	case told := <-w.d.lookNow:
		close(told)
	case ev := <-w.d.inbox:
		t.Fatalf("%+v came before a look at the mirrors", ev)
	}
	w.wantAnswer(cluster.Answered{ID: 1, Answer: monitor.Bad, Reason: "stopped"})

	w.d.watchMirrors()
	for range 2 { // with and without a change of the mirrors
		w.do(cluster.Ask{ID: 2})
		for answered := false; !answered; {
			_, answered = w.event().(cluster.Answered)
		}
	}
}

func TestDaemonSeesMirrorsAndVirtualIPsWithoutAScript(t *testing.T) {
	var d Daemon
	d.disks.Store(&[]cluster.DiskView{{Resource: "r0/0", Role: "Primary"}, {Resource: "r01", Role: "Secondary"}})
	for word, want := range map[string]bool{
		"drbddisk::r0": true, "drbddisk::r01": false, "drbddisk": false, "nginx": false,
		"IPaddr2::127.0.0.1/8": true, "IPaddr2::192.0.2.213": false,
	} {
		if got := d.seenRunning(resource.ParseWord(word)); got != want {
			t.Errorf("%s: got %v, want %v", word, got, want)
		}
	}
}
