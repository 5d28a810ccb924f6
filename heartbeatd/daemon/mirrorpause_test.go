package daemon

import (
	"net"
	"path/filepath"
	"testing"
	"time"

	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/cluster/model"
	"example.org/classicha.git/heartbeatd/cluster/monitor"
	"example.org/classicha.git/heartbeatd/node/drbd"
	"example.org/classicha.git/heartbeatd/node/resource"
)

// The core must know of a pause before it hears of the check that failed because of it.
func TestFailedCheckRefreshesMirrors(t *testing.T) {
	t.Setenv("DRBDD_SOCKET", filepath.Join(t.TempDir(), "none"))
	w := newWorker(t, monitor.Check{})
	w.d.groups[0].Resources = append(w.d.groups[0].Resources, resource.ParseWord("drbddisk::r0"))
	reports := make(chan cluster.Event) // The first reading does not end until the test takes it.
	w.d.monitors.Mirrors = drbd.NewWatch(drbd.Options{Conf: w.d.inUse.mirrors, Post: func(ev cluster.Event) { reports <- ev }, DisksChanged: func() {}})
	w.d.loop.Go(func() { w.d.monitors.Mirrors.Run(w.d.loop.Context()) })
	w.do(cluster.Ask{ID: 1})
	select {
	case <-time.After(200 * time.Millisecond):
	case ev := <-w.d.loop.Events():
		t.Errorf("%+v came before a look at the mirrors", ev)
	}
	<-reports
	w.wantAnswer(cluster.Answered{ID: 1, Answer: monitor.Bad, Reason: "stopped"})
}

// The core promises a quick pause only once it knows of the promotion, so that must not wait for the slow poll of a standby.
func TestMirrorsAreWatchedCloselyAfterAStart(t *testing.T) {
	socket := filepath.Join(t.TempDir(), "s")
	t.Setenv("DRBDD_SOCKET", socket)
	drbdd, err := net.Listen("unix", socket)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = drbdd.Close() })
	defer time.AfterFunc(patience, func() { _ = drbdd.Close() }).Stop()
	w := newWorker(t)
	w.d.loop.Go(func() { w.d.mirrors.Run(w.d.loop.Context()) })
	w.do(cluster.Run{Job: 1, Kind: model.Acquire, Groups: []int{0}})
	for readings := range 3 + int(patience/(5*time.Second)) { // The slow poll cannot make as many.
		c, err := drbdd.Accept()
		if err != nil {
			t.Fatalf("only %d readings: %v", readings, err)
		}
		_ = c.Close()
	}
}
