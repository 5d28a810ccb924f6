package daemon

import (
	"context"
	"os/exec"
	"strings"
	"testing"

	"example.org/classicha.git/heartbeatd/catalog"
	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/cluster/model"
	"example.org/classicha.git/heartbeatd/cluster/monitor"
	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/heartbeatd/daemon/internal/evidence"
	"example.org/classicha.git/heartbeatd/network/media/mediatest"
	"example.org/classicha.git/heartbeatd/node/resource"
	"example.org/classicha.git/heartbeatd/node/resource/systemd"
	"example.org/classicha.git/heartbeatd/node/writes"
	"example.org/classicha.git/heartbeatd/status/health"
	"example.org/classicha.git/heartbeatd/status/proof"
	"example.org/classicha.git/tests/kit/sickfs"
)

func TestAFailedCheckDoesNotCountWhileTheFileSystemIsFull(t *testing.T) {
	fs := sickfs.Ext4(t, t.TempDir())
	w := newWorker(t, monitor.Check{Kind: monitor.Status})
	w.d.monitors.UseEvidence(evidence.New(proof.Plan{Groups: []proof.Group{{Mounts: []catalog.FS{{Dir: fs.Dir}}}}}, nil, nil, (*exec.Cmd).Start))
	want := func(id uint64, answer monitor.Answer) {
		t.Helper()
		w.do(cluster.Ask{ID: id})
		if got, _ := w.event().(cluster.Answered); got.Answer != answer {
			t.Errorf("got %+v, want %v", got, answer)
		}
	}
	fs.Fill()
	for i, c := range []struct {
		status string
		want   monitor.Answer
	}{
		{"echo stopped", monitor.Vanished},
		{"exit 3", monitor.Vanished},
		{"echo no answer; exit 1", monitor.Blocked},
		{"echo ocf-monitor-result:7; echo stopped", monitor.Vanished},
		{"echo ocf-monitor-result:1; echo stopped", monitor.Blocked},
	} {
		w.write("resource.d/Rsc", "#!/bin/sh\n"+c.status, 0o755)
		want(uint64(2+i), c.want)
	}
	fs.Free()
	want(1, monitor.Bad)
}

func TestASpareRestartLeavesLaterResourcesAlone(t *testing.T) {
	w := newWorker(t)
	w.touch("up-a2")
	w.do(cluster.Run{Job: 5, Kind: model.Restart, Groups: []int{0}, Only: true})
	if done, _ := w.event().(cluster.JobDone); len(done.Failed) > 0 || !w.runs("a") || w.calls("a2 stop") != 0 {
		t.Errorf("%+v, calls:\n%s", done, readFile(t, w.dir+"/calls"))
	}
}

type failedUnit struct{}

func (failedUnit) Question(context.Context, resource.Resource) (resource.Question, error) {
	return resource.Question{Unit: "app.service"}, nil
}

func (failedUnit) InspectUnit(context.Context, string) (resource.Word, string, []systemd.Unit, error) {
	return resource.Stopped, "failed", nil, nil
}

func TestACheckThatAnotherProgramAnswersDoesNotPass(t *testing.T) {
	for proofs, want := range map[bool]monitor.Answer{false: monitor.Good, true: monitor.Bad} {
		w := newWorker(t, monitor.Check{Kind: monitor.Program, Target: "/bin/true"})
		w.d.conf.Ext = &config.Ext{Proofs: proofs}
		w.d.monitors.UseEvidence(evidence.New(proof.Plan{Groups: []proof.Group{{}}}, nil, failedUnit{}, nil))
		w.d.monitors.View = published(cluster.View{Node: "node1", Groups: []cluster.GroupView{{Owner: "node1"}}}).Load
		w.do(cluster.Ask{ID: 1})
		if got, _ := w.event().(cluster.Answered); got.Answer != want {
			t.Errorf("got %+v, want %v", got, want)
		}
		w.finish()
	}
}

func (failedUnit) Writers(context.Context, resource.Group) ([]writes.Service, error) { return nil, nil }

func TestWithClassicFilesOKNeedsTheStatusOfEachResource(t *testing.T) {
	t.Parallel()
	a, b, _ := bootPair(t)
	service := func() string { return a.view().Groups[0].Proofs[0].State }
	a.until("the proof", func() bool { return service() == proof.Passed })
	a.write("resource.d/Rsc", strings.NewReplacer("$RSC_DIR", a.dir, "echo running", "echo stopped").Replace(rsc), 0o755)
	a.reset()
	b.runsOnly("a", "a2", "b")
	a.boot(options{})
	a.runsOnly("a", "a2")
	a.settled()
	starts, stops, asked := a.calls("a2 start"), a.calls("a2 stop"), a.calls("a2 status")
	a.until("a further status", func() bool { return a.calls("a2 status") > asked })
	if v := a.view(); v.Health.Severity == health.OK || service() == proof.Passed || a.calls("a2 start") != starts || a.calls("a2 stop") != stops {
		t.Errorf("the status is %+v, with the calls:\n%s", v.Health, readFile(t, a.dir+"/calls"))
	}
}

func TestThePortsOfARemovedVirtualIPAreForgotten(t *testing.T) {
	t.Parallel()
	n := newTestNode(t, mediatest.NewHub(1), "node1")
	n.write("haext.cf", "proofs yes\n", 0o644)
	n.write("../lib/hb_ports", `["192.0.2.10:80"]`, 0o600)
	n.boot(options{})
	n.until("the new list", func() bool { return strings.TrimSpace(readFile(t, n.paths.State+"/hb_ports")) == "null" })
}
