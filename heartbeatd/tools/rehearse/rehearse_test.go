package rehearse

import (
	"strings"
	"testing"
	"time"

	"example.org/classicha.git/heartbeatd/cluster/model"
	"example.org/classicha.git/heartbeatd/wire/message"
)

func pairSetting() Setting {
	return Setting{Config: model.Config{
		Nodes: []string{"serv-a", "serv-b"}, Links: []string{"eth0", "/dev/ttyS0"}, Keepalive: time.Second, Deadtime: 5 * time.Second, Warntime: 2 * time.Second,
		Initdead: 10 * time.Second, Deadping: 5 * time.Second, MaxRexmitDelay: 250 * time.Millisecond, HopFudge: 1, AutoFailback: model.FailbackOff,
		Keys:   &message.Keys{Current: 1, ByNum: map[int]message.Key{1: {Method: message.CRC}}},
		Groups: []model.Group{{Home: "serv-a", Key: "10.0.0.1", Resources: []string{"10.0.0.1", "web"}}},
	}}
}

// TestTook: times of scripts that somebody knows are those of the story.
func TestTook(t *testing.T) {
	s := pairSetting()
	s.Took = func(resource, op string) (time.Duration, bool) {
		return 7 * time.Second, resource == "web" && op == "start"
	}
	w := New(s)
	events, err := w.Parse([]string{"serv-a", "dies"})
	if err != nil {
		t.Fatal(err)
	}
	w.Play(events)
	var out strings.Builder
	if err := w.Print(&out); err != nil {
		t.Fatal(err)
	}
	for _, want := range []string{"web start  (7.0 s when last measured)\n", " 12.2 s          both resources run on serv-b; the outage lasted 12.2 s\n"} {
		if !strings.Contains(out.String(), want) {
			t.Errorf("%q is missing:\n%s", want, out.String())
		}
	}
}

// TestSerialLine: one link is enough.
func TestSerialLine(t *testing.T) {
	w := New(pairSetting())
	events, err := w.Parse([]string{"eth0 cut", "/dev/ttyS0 cut"})
	if err != nil {
		t.Fatal(err)
	}
	w.Play(events[:1])
	if got := w.Lines(); w.Verdict() != 0 || len(got) != 2 || got[1].Text != "no group changes its node" {
		t.Errorf("without eth0: %d %+v", w.Verdict(), got)
	}
	w.Play(events[1:])
	if w.Verdict() != RanTwice {
		t.Errorf("without any link: %d %+v", w.Verdict(), w.Lines())
	}
}

// FuzzParse: any words are events, or a sentence.
func FuzzParse(f *testing.F) {
	for _, s := range []string{"serv-a dies", "all links cut wait 3s all links mended", "web fails on serv-b", "serv-b standby local", "serv-b standby all links cut", "all links", "on on on", "wait -1s", "all cables cut on serv-a", "witness dies"} {
		f.Add(s)
	}
	w := New(pairSetting())
	f.Fuzz(func(t *testing.T, s string) {
		events, err := w.Parse([]string{s})
		if (err == nil) != (len(events) > 0) || err != nil && err.Error() == "" {
			t.Errorf("%q: %v %v", s, events, err)
		}
	})
}

// TestMirrorOfDeadNodeIsDisconnected: a connected mirror prevents fencing, so it must not stay connected to a dead node.
func TestMirrorOfDeadNodeIsDisconnected(t *testing.T) {
	s := pairSetting()
	s.Config.Groups[0].Resources[1] = "drbddisk::r0"
	w := New(s)
	for _, step := range [][2]string{{"dies", "WFConnection"}, {"boots", "Connected"}, {"hangs", "WFConnection"}, {"wakes", "Connected"}} {
		events, err := w.Parse([]string{"serv-a", step[0]})
		if err != nil {
			t.Fatal(err)
		}
		w.Play(events)
		if got := w.nodes[1].mirrors()[0].Connection; got != step[1] {
			t.Errorf("after serv-a %s, the mirror of serv-b is %s, want %s", step[0], got, step[1])
		}
	}
}
