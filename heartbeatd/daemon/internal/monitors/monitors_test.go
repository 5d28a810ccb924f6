package monitors

import (
	"errors"
	"os"
	"testing"
	"time"

	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/cluster/model"
	"example.org/classicha.git/heartbeatd/cluster/monitor"
	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/heartbeatd/daemon/internal/loop"
	"example.org/classicha.git/heartbeatd/node/drbd"
	"example.org/classicha.git/heartbeatd/node/resource"
)

func TestDaemonSeesVirtualIPsWithoutAScript(t *testing.T) {
	s := Set{Deps: Deps{Mirrors: drbd.NewWatch(drbd.Options{})}}
	for word, want := range map[string]bool{
		"drbddisk": false, "nginx": false,
		"IPaddr2::127.0.0.1/8": true, "IPaddr2::192.0.2.213": false,
	} {
		if got := s.seenRunning(resource.ParseWord(word)); got != want {
			t.Errorf("%s: got %v, want %v", word, got, want)
		}
	}
}

func TestResourcesThatRunEverywhere(t *testing.T) {
	for word, want := range map[string]bool{
		"MailTo::root": true, "Delay::1": true, "SendArp::10.0.0.1/eth0": true, "portblock::tcp::80::block": true,
		"OCF::heartbeat:MailTo::m": true, "Filesystem::/dev/drbd0::/srv::ocfs2": true, "OCF::Filesystem::f::fstype=gfs2": true,
		"Filesystem::/dev/drbd0::/srv::ext4": false, "nfs": false, "OCF::nginx::Delay": false, "drbddisk::r0": false,
	} {
		if got := runsEverywhere(resource.ParseWord(word)); got != want {
			t.Errorf("%s: got %v, want %v", word, got, want)
		}
	}
	mirrors := []config.Mirror{{Name: "r0", Here: true, TwoPrimaries: true}, {Name: "r1", Here: true}}
	for arg, want := range map[string]bool{"r0": true, "r0/1": true, "r1": false, "all": false, "r2": false} {
		if got := dualPrimary(arg, mirrors); got != want {
			t.Errorf("drbddisk::%s: got %v, want %v", arg, got, want)
		}
	}
}

// oneResource monitors a resource that runs while dir has the file up-a.
func oneResource(t *testing.T, dir string) *Set {
	t.Helper()
	script := "#!/bin/sh\nif [ -e " + dir + "/up-$1 ]; then echo running; else echo stopped; exit 3; fi\n"
	if err := errors.Join(os.Mkdir(dir+"/resource.d", 0o755), os.WriteFile(dir+"/resource.d/Rsc", []byte(script), 0o755)); err != nil {
		t.Fatal(err)
	}
	runner, err := resource.New(resource.Options{HaDir: dir, Node: "node1"})
	if err != nil {
		t.Fatal(err)
	}
	s := New(Deps{Conf: &config.Config{}, Groups: []resource.Group{{Resources: []resource.Resource{resource.ParseWord("Rsc::a")}}},
		Runner: runner, Status: runner.Status, Loop: loop.New()})
	s.Add(model.Monitor{Rule: monitor.DefaultRule()}, monitor.Check{})
	t.Cleanup(func() { s.Loop.Stop(); s.Loop.Wait(); _ = runner.Close() })
	return s
}

func TestOnlyARoutineProbeUsesARecentResult(t *testing.T) {
	dir := t.TempDir()
	s, at := oneResource(t, dir), model.ResourceAt{}
	finds := func(routine bool) bool {
		s.Probe(cluster.Probe{Resources: []model.ResourceAt{at}, Routine: routine})
		result, _ := (<-s.Loop.Events()).(cluster.Probed)
		return len(result.Running) > 0
	}
	finds(true)
	stopped := s.stopped[at]
	if err := os.WriteFile(dir+"/up-a", nil, 0o600); err != nil {
		t.Fatal(err)
	}
	if finds(true) && unitChanges() == stopped.units {
		t.Error("the script ran again within its interval")
	}
	if !finds(false) || !finds(true) {
		t.Error("the stray is not found, or not kept")
	}
	for name, result := range map[string]stoppedResult{"the interval": {time.Now(), stopped.units}, "the start of a unit": {stopped.until, unitStamp{1}}} {
		if s.stopped[at] = result; !finds(true) {
			t.Errorf("the stray is not found after %s", name)
		}
	}
}

func TestJobsAreKilledWithoutTheirService(t *testing.T) {
	s := oneResource(t, t.TempDir())
	res := s.Groups[0].Resources[0]
	s.watched[0].Kill = time.Hour
	s.BeginJob(cluster.Run{Groups: []int{0}, KillJobs: []int{0}})
	if s.KillJobsAfter(res) == 0 || s.KillAfter(res) != 0 {
		t.Errorf("the jobs are killed after %v, and the service after %v", s.KillJobsAfter(res), s.KillAfter(res))
	}
	if s.BeginJob(cluster.Run{Groups: []int{0}}); s.KillJobsAfter(res) != 0 {
		t.Error("the next stop kills the jobs too")
	}
}
