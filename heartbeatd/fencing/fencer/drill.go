package fencer

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"example.org/classicha.git/heartbeatd/catalog/fence"
	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/heartbeatd/node/resource"
	"example.org/classicha.git/internal/pace"
	"example.org/classicha.git/internal/redact"
	"example.org/classicha.git/internal/wording"
)

// This file is the daemon's part of hb drill --fence. The cluster's core never gets the result: the device is under test,
// and a failover on its word could give a service two owners. The core sees a peer that loses power, and acts as always.

// drillWait limits how long a drill leaves the dead peer off while the core fences it.
const drillWait = 30 * time.Second

// DrillDevice is a device that a drill may use.
type DrillDevice struct {
	Type     string
	StaysOff bool
	SystemID string // It is empty if Unknown gives a reason.
	Unknown  string
}

func drillable(d fence.Device) bool { return cutsPower(d) && !d.Able.Fabric }

// DrillDevices asks each device that can cut the power of a node which server it would switch.
func (f *Fencer) DrillDevices(ctx context.Context, node string) (list []DrillDevice) {
	f.stopAsking()
	defer f.resumeAsking()
	devices := f.known()
	for _, i := range f.members.Ladder(node, devices) {
		d := devices[i]
		if !drillable(d) {
			continue
		}
		one := DrillDevice{Type: d.Type, StaysOff: d.StaysOff()}
		if id, err := ReadSystemID(ctx, d, node); err != nil {
			one.Unknown = wording.OneLine(redact.New(nil, d.Secrets()).Output(err.Error()))
		} else {
			one.SystemID = id.String()
		}
		list = append(list, one)
	}
	return list
}

// Drill fences a running node as Fence does, and checks that its heartbeats end. It calls done with the types of the
// devices that have fenced the node, and then powers the node on.
func (f *Fencer) Drill(ctx context.Context, node string, done func(used []string, err error)) {
	f.mu.Lock()
	gate := &f.switchOf(node).gate
	f.mu.Unlock()
	if !f.alive(node) || !gate.TryLock() { // The core's own operation waits at the gate, because a device may allow only one login.
		done(nil, fmt.Errorf("%s is dead, or is already being fenced", node))
		return
	}
	f.log.Warnf("fencing node %s for a drill (hb drill --fence)", node)
	f.stopAsking()
	a, generation := f.newAttempt(node), f.nodeView(node).Generation
	a.probed = true // The node has power, so the time of the device counts.
	for i, d := range f.known() {
		if !drillable(d) {
			a.tried[i] = true
		}
	}
	ok, _ := a.reset(ctx)
	gate.Unlock()
	defer a.finish(ctx)
	var used []string
	failure := fmt.Errorf("no device has fenced %s", node)
	for _, c := range a.calls {
		if c.res.OK() {
			used = append(used, c.d.Type)
		} else {
			failure = fmt.Errorf("%w; %s: %s", failure, c.d.Type, resource.FenceReason(c.d, c.res))
		}
	}
	if ok {
		failure = f.awaitDeath(ctx, node, generation)
	}
	done(used, failure)
}

// awaitDeath also waits until the core has fenced the node, which would otherwise lose its power again while it boots.
func (f *Fencer) awaitDeath(ctx context.Context, node string, generation uint64) error {
	if f.keepsRunning(ctx, node) && f.nodeView(node).Generation == generation {
		f.Lied(node)
		return fmt.Errorf("the fence device reported success, but %s kept running; it may have switched another machine, so check its address and plug", node)
	}
	for began := time.Now(); pace.Sleep(ctx, time.Second); {
		if f.nodeView(node).FencedBy == "" || time.Since(began) > drillWait {
			return nil
		}
	}
	return errors.New("heartbeat is stopping")
}

func (f *Fencer) nodeView(node string) cluster.NodeView {
	if v := f.status(); v != nil {
		if i := slices.IndexFunc(v.Nodes, func(n cluster.NodeView) bool { return n.Name == node }); i >= 0 {
			return v.Nodes[i]
		}
	}
	return cluster.NodeView{}
}

func drillPrefix(node string) string { return "drill " + node + " " }

// drillKeys names the proof of each node's drill after the devices that its peer has, so that a change of them voids it.
// Of the peer's devices, this node knows only the lines in ha.cf.
func drillKeys(ha *config.HA) map[string]string {
	if len(ha.Nodes) != 2 || !ha.FencingConfigured() {
		return nil
	}
	keys := map[string]string{}
	for _, node := range ha.Nodes {
		var parts []string
		for _, s := range ha.Statements {
			if s.Name != "stonith" && s.Name != "stonith_host" {
				continue
			}
			if words := strings.Fields(strings.Join(s.Args, " ")); len(words) > 0 && !strings.EqualFold(words[0], node) {
				parts = append(parts, words...)
			}
		}
		for _, s := range ha.Stonith {
			if ha.Resets(s.Device, node) && node != ha.Node {
				parts = append(parts, key(s.Device))
			}
		}
		keys[node] = fmt.Sprintf("%s%.8x", drillPrefix(node), sha256.Sum256(fmt.Append(nil, parts)))
	}
	return keys
}

// NoteDrill stores the result of a drill against a node, which may be this one. A failure voids an earlier success.
func (f *Fencer) NoteDrill(node string, passed bool) {
	f.change(func(proofs map[string]proof) {
		maps.DeleteFunc(proofs, func(k string, _ proof) bool { return strings.HasPrefix(k, drillPrefix(node)) })
		if k, known := f.drillKeys[node]; known && passed {
			proofs[k] = proof{Proven: time.Now().Truncate(time.Second)}
		}
	})
}

// Drills returns when each node of a pair was last fenced in a drill with the present devices.
func (f *Fencer) Drills() (list []cluster.FenceDrill) {
	f.mu.Lock()
	defer f.mu.Unlock()
	for _, node := range f.members.Nodes {
		if k, known := f.drillKeys[node]; known {
			list = append(list, cluster.FenceDrill{Node: node, Proved: f.proofs[k].Proven})
		}
	}
	return list
}
