package quorum

import (
	"testing"
	"time"
)

// desk is a witness with a clock. It records every request.
type desk struct {
	Baton
	now      time.Time
	recorded []Request
}

func machineOf(host string, generation uint64, standing Standing) *Asker {
	return &Asker{Node: "b", Run: generation, Host: host, Standing: standing, Lease: 5 * time.Second, Word: "both"}
}

// ask lets a second pass, and returns the answer that the node would get.
func (d *desk) ask(a *Asker, do Op) Answer {
	d.now = d.now.Add(time.Second)
	r := a.Ask(1, do)
	for range 3 {
		d.recorded = append(d.recorded, r)
		answer := d.HandleFrom(d.now, a.Host, r, "w")
		id, again := a.Hear(answer)
		if id != 0 {
			return answer
		}
		if again == nil {
			break
		}
		r = *again
	}
	return Answer{}
}

func TestCloneGetsNoVoteAndLocksNobodyOut(t *testing.T) {
	for _, generation := range []uint64{6, 7, 108} {
		d, node, clone := &desk{}, machineOf("node", 7, WithPeer), machineOf("clone", generation, Serving)
		d.ask(node, Look)
		d.ask(clone, Take)
		for range 10 {
			if a := d.ask(node, Look); !a.Done || a.Duplicate != "clone" {
				t.Fatalf("generation %d: the node gets %+v", generation, a)
			}
			if a := d.ask(clone, Take); !a.Refused || a.Duplicate != "node" || d.Holder != "" {
				t.Fatalf("generation %d: the clone gets %+v, and %q has the vote", generation, a, d.Holder)
			}
		}
		d.now = d.now.Add(time.Minute)
		if a := d.ask(node, Take); a.Holder != "b" || a.Duplicate != "" {
			t.Errorf("generation %d: after the clone is gone the node gets %+v", generation, a)
		}
	}
}

func TestWhichMachineIsServed(t *testing.T) {
	for _, c := range []struct {
		what          string
		first, second *Asker
		atOnce, later bool // later: when the first one is silent
	}{
		{"restart", machineOf("x", 7, WithPeer), machineOf("x", 8, Unproven), true, true},
		{"reboot", machineOf("x", 7, WithPeer), machineOf("y", 8, Unproven), false, true},
		{"restored backup", machineOf("x", 7, WithPeer), machineOf("y", 3, Unproven), false, true},
		{"the clone came first", machineOf("x", 108, Serving), machineOf("y", 7, WithPeer), true, true},
		{"withdrawn clone", machineOf("x", 7, Unproven), machineOf("y", 8, Withdrawn), false, false},
		{"upgrade", &Asker{Node: "b", Run: 7}, machineOf("x", 8, Unproven), true, true},
		{"downgrade", machineOf("x", 7, WithPeer), &Asker{Node: "b", Run: 8}, false, true},
	} {
		d := &desk{}
		d.ask(c.first, Look)
		if a := d.ask(c.second, Look); a.Done != c.atOnce || a.Duplicate != "" {
			t.Errorf("%s: the first answer is %+v", c.what, a)
		}
		d.now = d.now.Add(5 * time.Second)
		if a := d.ask(c.second, Look); a.Done != c.later || a.Duplicate != "" {
			t.Errorf("%s: the later answer is %+v", c.what, a)
		}
	}
}

func TestRecordingOfAnotherBootChangesNothing(t *testing.T) {
	d, before, after := &desk{}, machineOf("x", 7, WithPeer), machineOf("y", 3, Unproven)
	d.ask(before, Take)
	d.ask(before, Free)
	d.ask(before, Look)
	delayed := before.Ask(2, Take)
	d.ask(after, Look)
	for range 2 { // first while the new boot waits, then when it is served
		for _, pause := range []time.Duration{0, time.Minute} {
			d.now = d.now.Add(pause)
			for _, r := range append(d.recorded, delayed) {
				if a := d.HandleFrom(d.now, "recording", r, "w"); a.Done || d.Holder != "" {
					t.Fatalf("the recorded %+v is served", r)
				}
			}
		}
		if a := d.ask(after, Look); !a.Done || a.Duplicate != "" {
			t.Fatalf("the rebooted node gets %+v", a)
		}
	}
}
