package cluster

import (
	"slices"
	"strings"
	"testing"
	"time"
)

func troubleOf(v View, kind string) *Trouble {
	if i := slices.IndexFunc(v.Troubles, func(t Trouble) bool { return t.Kind == kind }); i >= 0 {
		return &v.Troubles[i]
	}
	return nil
}

func script(fields string) FromScript {
	return FromScript{Frame: []byte(">>>\n" + strings.ReplaceAll(fields, " ", "\n") + "\n<<<\n")}
}

// fencingLivePeer returns node1, which runs its own group and is fencing node2. node2 is heard again and stable.
func fencingLivePeer(t *testing.T) *talk {
	k := newTalk(t, FailbackOn)
	k.n.cfg.Fencing = true
	k.boot("local")
	k.finish()
	k.pass(4*time.Second, "")
	k.expect("FENCE node2")
	k.hear("status", "st", "active", "hbd", "1")
	k.hear("resource", "rsc_hold", "local", "rtype", "full", "isstable", "1")
	k.pass(2*time.Second, "active")
	k.sent = nil
	return k
}

func (k *talk) fenceFails() {
	k.take(k.n.Step(k.now, FenceDone{Node: "node2", ID: k.n.fence.lastID}))
}

func TestNothingIsGivenToPeerBeingFenced(t *testing.T) {
	const asks = "ask_resources rsc_hold=all info=me"
	for name, request := range map[string]func(k *talk){
		"control socket": func(k *talk) { k.take(k.n.Step(k.now, Standby{Class: HoldAll})) },
		"hb_standby":     func(k *talk) { k.take(k.n.Step(k.now, script("t=ask_resources rsc_hold=all info=me"))) },
		"hb_takeover":    func(k *talk) { k.hear("hb_takeover", "rsc_hold", "all") },
	} {
		t.Run(name, func(t *testing.T) {
			k := fencingLivePeer(t)
			request(k)
			k.refuse(asks)
			k.logged("switchover refused: node2 is being fenced by node1")
			k.fenceFails()
			k.pass(6*time.Second, "active")
			request(k)
			k.expect(asks)
		})
	}
	t.Run("monitor", func(t *testing.T) {
		k := fencingLivePeer(t)
		if k.n.policy.couldLeave(0) {
			t.Error("a monitor may move the group during the fencing")
		}
		k.fenceFails()
		if k.pass(6*time.Second, "active"); !k.n.policy.couldLeave(0) {
			t.Error("a monitor may not move the group after the fencing")
		}
	})
	t.Run("ipfail", func(t *testing.T) {
		k := fencingLivePeer(t)
		k.n.cfg.Ipfail = true
		k.hear("num_ping_nodes", "num_ping", "1")
		k.pass(5*time.Second, "active")
		k.refuse(asks)
		k.fenceFails()
		k.pass(20*time.Second, "active")
		k.expect(asks)
	})
	t.Run("graceful stop", func(t *testing.T) {
		k := fencingLivePeer(t)
		k.take(k.n.Step(k.now, Stop{}))
		k.pass(20*time.Second, "active")
		k.refuse("RUN")
		k.logged("shutdown delayed: node2 is being fenced")
		k.take(k.n.Step(k.now, FenceDone{Node: "node2", ID: k.n.fence.lastID, OK: true}))
		k.refuse("RUN acquire")
		k.expect("RUN release")
	})
	t.Run("reload", func(t *testing.T) {
		k := fencingLivePeer(t)
		k.take(k.n.Step(k.now, Reload{}))
		if k.pass(5*time.Second, "active"); k.n.stopping {
			t.Error("the daemon restarts and forgets the fencing")
		}
		k.fenceFails()
		if k.pass(time.Second, "active"); !k.n.stopping {
			t.Error("the reload does not follow the fencing")
		}
	})
	t.Run("graceful stop with an agent that never ends", func(t *testing.T) {
		k := fencingLivePeer(t)
		k.take(k.n.Step(k.now, Stop{}))
		k.pass(abandonedFenceLimit, "active")
		k.expect("RUN release")
	})
}

// The peer has restarted its daemon, but the fence agent is still running and will cut its power.
func TestFailbackWaitsForFenceAgent(t *testing.T) {
	k := fencingLivePeer(t)
	c := k.n.policy.(*classic)
	c.held, c.took, k.seq = HoldAll, HoldForeign, 0
	report := func(d time.Duration) {
		for range d / time.Second {
			k.hear("status", "st", "active", "hg", "65", "hbd", "1")
			k.hear("resource", "rsc_hold", "none", "rtype", "full", "isstable", "1", "hg", "65", "hbd", "1")
			k.pass(time.Second, "")
		}
	}
	report(10 * time.Second)
	k.refuse("ask_resources")
	k.fenceFails()
	report(3 * time.Second)
	k.expect("ask_resources rsc_hold=foreign info=me")
}

func TestFencedNodeKnowsAndTakesNothing(t *testing.T) {
	k := newTalk(t, FailbackOff)
	k.boot("all")
	k.hear("status", "st", "active", fieldFencing, "node1")
	if v := k.n.View(); troubleOf(v, "node_being_fenced") == nil || v.Nodes[0].FencedBy != "node2" {
		t.Errorf("node1 does not show that it is being fenced: %+v", v.Troubles)
	}
	k.hear("ask_resources", "rsc_hold", "all", "info", "me")
	k.refuse("ask_resources")
	k.hear("status", "st", "active")
	k.hear("ask_resources", "rsc_hold", "all", "info", "me")
	k.expect("ask_resources rsc_hold=all info=other")
}

func TestThirdNodeGivesNothingToNodeBeingFenced(t *testing.T) {
	k := newCrowd(t, true)
	k.bootWith("node2/b", "node3/c")
	k.from("node2", "status", "st", "active", fieldFencing, "node3")
	k.sent = nil
	k.from("node3", "hb_takeover", "rsc_hold", "all")
	k.refuse("RUN")
	k.logged("switchover refused: node3 is being fenced by node2")

	k.n.cfg.Groups[0].Prefer, k.n.cfg.Groups[0].Only = []string{"node3"}, true
	k.take(k.n.Step(k.now, Standby{Class: HoldAll}))
	k.refuse("RUN")

	k.from("node2", "status", "st", "active")
	k.from("node3", "hb_takeover", "rsc_hold", "all")
	k.expect("RUN release [0]")
}
