package overview

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/cluster/model"
	"example.org/classicha.git/heartbeatd/cluster/problem"
	"example.org/classicha.git/heartbeatd/status/health"
	"example.org/classicha.git/heartbeatd/status/overview/samples"
)

// Whatever a peer reports, each problem appears once, the worst comes first, and each cause has a next step.
func FuzzNoProblemIsLost(f *testing.F) {
	for _, row := range problem.All() {
		for _, subject := range []string{"serv-a", "r0", "drbddisk::r0", ""} {
			f.Add(row.Kind, subject, `it failed (run "hb_cleanup`, subject == "r0")
		}
	}
	f.Fuzz(func(t *testing.T, kind, subject, text string, critical bool) {
		for name, sample := range samples.All {
			v := sample()
			v.Troubles = append(v.Troubles, problem.Trouble{Node: "serv-a", Kind: kind, Subject: subject, Text: text, Critical: critical})
			s, verdict, count := new(Journal).See(v), health.Of(v), 0
			for _, p := range s.Problems {
				if count += 1 + len(p.Effects); len(p.Next) == 0 {
					t.Errorf("%s: %+v has no next step", name, p)
				}
			}
			if kind != "daemon_hung" && (count != len(verdict.Problems) || s.Problems[0].Severity != verdict.Severity) {
				t.Errorf("%s: got %+v from %+v", name, s.Problems, verdict)
			}
		}
	})
}

func TestRunningNodeIsNeverDeclaredOff(t *testing.T) {
	for _, cause := range []Problem{NotRunning("serv-a"), NoAnswer("serv-a", "it hangs"), BootWait("serv-a", "12", []string{"Consistent"})} {
		s := FromPeer(samples.Blocked(), cause)
		if text := fmt.Sprint(s); strings.Contains(text, "--off") || strings.Contains(text, "--force") || s.Problems[0].Kind != cause.Kind {
			t.Errorf("%s: %s", cause.Kind, text)
		}
	}
}

func TestHungDaemonShowsNoGroupAsUp(t *testing.T) {
	v := samples.Healthy()
	v.Troubles = []problem.Trouble{{Node: v.Node, Kind: "daemon_hung", Subject: v.Node, Text: "it hangs", Critical: true}}
	if s := Of(v); len(s.Groups) > 0 || s.Severity != health.Critical {
		t.Errorf("got %+v", s)
	}
}

func TestCommandsQuoteNames(t *testing.T) {
	s := Of(samples.Renamed(samples.DeadNode(), "serv-a", "a'; b"))
	if got, want := s.Problems[0].Next[0].Command, `hb node add 'a'"'"'; b'`; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}

func TestJournal(t *testing.T) {
	var j Journal
	for _, v := range []cluster.View{samples.Healthy(), samples.DeadNode(), samples.DeadNode()} {
		j.See(v)
	}
	for text, want := range map[string]int{"node serv-a: fenced": 1, "group postgresql: up on serv-b": 1, "mariadb": 0} {
		if got := strings.Count(fmt.Sprint(j.Events), text); got != want {
			t.Errorf("%q appears %d times in %v", text, got, j.Events)
		}
	}
	for range maxEvents {
		j.See(samples.DeadNode())
		j.See(samples.Healthy())
	}
	if len(j.Events) != maxEvents || j.Events[0].Text != "cluster: OK" {
		t.Errorf("got %v", j.Events)
	}
}

func TestFailoverInProgressIsAnEffect(t *testing.T) {
	v := samples.DeadNode()
	v.Groups[0].State = "starting"
	if list := Of(v).Problems; len(list) != 1 || list[0].Next[0].Command != "hb mon" {
		t.Errorf("got %+v", list)
	}
}

func TestPendingDecisionExplainsTheFailedBackupOfItsGroup(t *testing.T) {
	v := samples.Healthy()
	v.Mirrors[0].Undecided = 4
	v.Troubles = []problem.Trouble{
		{Node: v.Node, Kind: cluster.KindBackupFailed, Subject: "drbddisk::r0", Text: "one backup failed"},
		{Node: v.Node, Kind: cluster.KindBackupFailed, Subject: "drbddisk::r1", Text: "another backup failed"},
		{Node: v.Node, Kind: model.KindMirrorDifferences, Subject: "r0", Text: "decision pending"},
	}
	if list := Of(v).Problems; len(list) != 2 || list[0].Kind != model.KindMirrorDifferences || list[1].Subject != "drbddisk::r1" {
		t.Errorf("got %+v", list)
	}
}

func TestScrubIsOfferedBeforeACopyIsGivenUp(t *testing.T) {
	for chunks, want := range map[uint64]string{0: "drbdadm scrub r0 --wait", 14: "drbdadm scrub r0 --wait --limit=14"} {
		v := samples.Healthy()
		v.Mirrors[0].Undecided, v.Mirrors[0].Scrub.OverLimit = 4, chunks
		v.Troubles = []problem.Trouble{{Node: v.Node, Kind: model.KindMirrorDifferences, Subject: "r0", Text: "decision pending"}}
		if steps := Of(v).Problems[0].Next; steps[0].Command != want {
			t.Errorf("got %+v, want %q first", steps, want)
		}
	}
}

func TestOverrideFollowsTheSafeWayAndNamesItsRisk(t *testing.T) {
	v := samples.Blocked()
	steps := Of(v).Problems[0].Next
	if len(steps) != 2 || !strings.Contains(steps[0].Text, "start serv-a") ||
		!strings.Contains(steps[1].Text, v.Groups[0].DataLoss.Text) || steps[1].Command != "hb takeover --off serv-a" {
		t.Errorf("got %+v", steps)
	}
}

func TestPeerThatMustStayOffIsNotToBePoweredOn(t *testing.T) {
	v := samples.DeadNode()
	v.Troubles = append(v.Troubles, problem.Trouble{Node: v.Node, Kind: "witness_not_informed", Subject: "serv-a", Text: "serv-a must stay off"})
	if steps := Of(v).Problems[0].Next; len(steps) != 1 || steps[0].Text != "serv-a must stay off" {
		t.Errorf("got %+v", steps)
	}
}

func TestBootWaitForcesOnlyCompleteCopies(t *testing.T) {
	for _, c := range []struct {
		disks, want string
		force       bool
	}{
		{"Consistent UpToDate", "may have newer data", true},
		{"Consistent Outdated", "which has newer data", true},
		{"Outdated Inconsistent", "no usable copy", false},
		{"Diskless", "no usable copy", false},
		{"Failed", "no usable copy", false},
		{"Attaching", "unknown", false},
		{"", "unknown", false},
	} {
		text := fmt.Sprint(BootWait("serv-b", "12", strings.Fields(c.disks)))
		if !strings.Contains(text, c.want) || strings.Contains(text, "--force") != c.force || strings.Contains(text, "kill") != c.force {
			t.Errorf("%q: %s", c.disks, text)
		}
	}
}

func TestDiskWithoutACopyNeedsThePeer(t *testing.T) {
	for _, disk := range []string{"Inconsistent", "Diskless"} {
		v := samples.Blocked()
		v.Mirrors[0].Disk = disk
		if text := fmt.Sprint(Of(v)); strings.Contains(text, "--off") || !strings.Contains(text, "no usable copy. Start serv-a") {
			t.Errorf("%s: %s", disk, text)
		}
	}
}

func TestSwitchoverPrecedesTheChoiceOfACopy(t *testing.T) {
	v := samples.Healthy()
	v.Mirrors[0].Undecided = 4
	v.Troubles = []problem.Trouble{{Node: v.Node, Kind: model.KindMirrorDifferences, Subject: "r0", Text: "decision pending"}}
	before, _, _ := strings.Cut(fmt.Sprint(Of(v).Problems[0].Next), "invalidate")
	if !strings.Contains(before, "on serv-a, which is active, first run hb move postgresql") {
		t.Errorf("got %s", before)
	}
}

func TestSnapshotWarningNamesItsAcknowledgement(t *testing.T) {
	v := samples.Healthy()
	v.Troubles = []problem.Trouble{{Node: "serv-a", Kind: model.KindSnapshotStore, Subject: "r0", Text: "2 were dropped (drbdadm snapshot-ack r0 clears this warning)"}}
	if steps := Of(v).Problems[0].Next; steps[len(steps)-1].Command != "drbdadm snapshot-ack r0" {
		t.Errorf("got %+v", steps)
	}
}

func TestAPulledCableExplainsItsDeadLink(t *testing.T) {
	v := samples.Healthy()
	v.Nodes[0].Links[0].Status = "dead"
	v.Troubles = []problem.Trouble{{Node: "serv-a", Kind: "standby_no_carrier", Subject: "eth0", Text: "interface eth0 of serv-a is down"}}
	if s := Of(v); len(s.Problems) != 1 || s.Problems[0].Kind != "standby_no_carrier" || len(s.Problems[0].Effects) != 1 {
		t.Errorf("got %+v", s.Problems)
	}
}

func TestHeadlineNamesAServiceThatAVerbHasLeftStopped(t *testing.T) {
	v := cluster.View{Node: "a", Status: "active", Troubles: []problem.Trouble{{Kind: "service_left_stopped", Subject: "notes", Critical: true, Text: "notes is down"}}}
	if got, want := Of(v).Headline, "notes is unavailable after an interrupted command"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestWordsOfAProgramAreShownUnchanged(t *testing.T) {
	const output = `group drbddisk::r0 is read-only here; see "systemctl status wal" (or hb_mon on this host)`
	for _, kind := range []string{"service_failed", "backup_failed", "last_start_failed", "new_kind"} {
		parts := problem.Trouble{Node: "serv-a", Kind: kind, Subject: "drbddisk::r0", Text: "it fails"}.Quote(": ", output).Advise(problem.InBrackets, "run hb_cleanup")
		whole := problem.Trouble{Node: "serv-a", Kind: kind, Subject: "drbddisk::r0", Text: parts.Text}
		for want, trouble := range map[string]problem.Trouble{"it fails: " + output: parts, parts.Text: whole} {
			v := samples.Healthy()
			v.Troubles = []problem.Trouble{trouble}
			if got := Of(v).Problems[0].Text; got != want {
				t.Errorf("got %q, want %q", got, want)
			}
		}
	}
}

func TestEachCommandHasItsNode(t *testing.T) {
	for _, row := range problem.All() {
		v := samples.Healthy()
		v.Troubles = []problem.Trouble{{Node: "serv-a", Kind: row.Kind, Subject: "serv-a", Text: "it fails"}}
		for _, step := range Of(v).Problems[0].Next {
			if step.Command != "" && !oneOf(step.Node, "serv-a", "serv-b") || strings.Contains(step.Text+step.Command, "{") {
				t.Errorf("%s: %+v", row.Kind, step)
			}
		}
	}
}

func TestMirrorIsRepairedOnThePeer(t *testing.T) {
	lost := samples.Healthy()
	lost.Mirrors[0].Connection = "WFConnection"
	lost.Troubles = []problem.Trouble{{Node: lost.Node, Kind: model.KindMirrorDisconnected, Subject: "r0", Text: "lost"}}
	for command, v := range map[string]cluster.View{"drbdadm connect r0": lost, "drbdadm attach r0": samples.All["failed-disk"]()} {
		if steps := Of(v).Problems[0].Next; !slices.ContainsFunc(steps, func(s Step) bool { return s.Command == command && s.Node == "serv-a" }) {
			t.Errorf("got %+v, want %s on serv-a", steps, command)
		}
	}
}

func TestPeerThatWasPoweredOnIsAwaited(t *testing.T) {
	for _, v := range []cluster.View{samples.Blocked(), samples.All["boots-alone"]()} {
		v.Nodes[0].PoweredOn = true
		if step := Of(v).Problems[0].Next[0]; step.Command != waitCommand || !strings.Contains(step.Text, "has powered serv-a on") {
			t.Errorf("got %+v", step)
		}
	}
}

func TestOutageDuringInitdeadIsCritical(t *testing.T) {
	for age, want := range map[time.Duration]bool{time.Second: false, 3 * time.Second: true} {
		v := samples.All["boots-alone"]()
		v.Started = v.Now.Add(-age)
		if s := Of(v); (s.Severity == health.Critical) != want {
			t.Errorf("after %v the status is %s", age, s.Severity)
		}
	}
}

func TestNoSwitchoverIsAdvisedToAnUnfitNode(t *testing.T) {
	for want, unfit := range map[string][]cluster.UnfitView{"hb move mariadb": nil, waitCommand: {{Node: "serv-a", Reason: "its disk is Outdated"}}} {
		v := samples.Healthy()
		v.Groups[1].Unfit = unfit
		v.Troubles = []problem.Trouble{{Node: v.Node, Kind: "carrier_lost", Subject: v.Groups[1].Key, Text: "no carrier"}}
		if steps := Of(v).Problems[0].Next; steps[0].Command != want {
			t.Errorf("got %+v, want %q", steps, want)
		}
	}
}
