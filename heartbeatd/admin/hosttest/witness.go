package hosttest

import (
	"bytes"
	"context"
	"fmt"
	"path"
	"slices"
	"strings"

	"example.org/classicha.git/heartbeatd/admin/host"
	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/cluster/problem"
	"example.org/classicha.git/heartbeatd/cluster/quorum"
	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/heartbeatd/fencing/witness"
	"example.org/classicha.git/heartbeatd/wire/message"
)

// This file models a witness that never has to vote.

// WitnessUnit runs the witness.
const WitnessUnit = "heartbeat-witness.service"

// AddWitnessHost adds a machine with the package heartbeatd, and gives all others a watchdog.
func (w *World) AddWitnessHost(name string) *Node {
	for _, n := range w.Nodes {
		n.Files["/dev/watchdog"] = "device"
	}
	w.Nodes[name] = NewNode(name)
	w.Nodes[name].Units[WitnessUnit] = &Unit{}
	return w.Nodes[name]
}

// WitnessDir has the keys of a witness that runs on a port of its own.
const WitnessDir = "/home/user/witness"

func accepts(receiver, sender *message.Keys) bool {
	return bytes.Equal(receiver.ByNum[sender.Current].Secret, sender.ByNum[sender.Current].Secret)
}

// witnessAnswers takes a bucket for one that works.
func (w *World) witnessAnswers(conf *config.Config) bool {
	if conf.Ext.Quorum.HasBucket() {
		return true
	}
	n := w.Nodes[conf.Ext.Quorum.Witness]
	if n != nil && !n.Off && conf.Ext.Quorum.Port != config.WitnessPort {
		theirs, _ := config.ParseAuthkeys(config.AuthkeysName, []byte(n.Files[WitnessDir+"/"+conf.HA.Cluster+".authkeys"]), 0o600)
		return theirs != nil && slices.ContainsFunc([]*message.Keys{witness.Keys(conf.Keys), conf.Keys}, func(ours *message.Keys) bool {
			return accepts(theirs, ours) && accepts(ours, theirs)
		})
	}
	return n != nil && !n.Off && n.Units[WitnessUnit] != nil && n.Units[WitnessUnit].Running &&
		n.Files[path.Join(Dir, "witness", conf.HA.Cluster, config.AuthkeysName)] != ""
}

func (w *World) showWitness(v *cluster.View, conf *config.Config) {
	q := conf.Ext.Quorum
	if q.Policy == quorum.Ignore || q.Witness == "" {
		return
	}
	v.Quorum = &cluster.QuorumView{Have: true, Votes: 3, Expected: 3, Policy: q.Policy.String(), Word: "both",
		Witness: &cluster.WitnessView{Host: q.Witness, Status: "up", Baton: "free"}}
	if !w.witnessAnswers(conf) {
		v.Quorum.Witness.Status = "dead"
		v.Troubles = append(v.Troubles, problem.Trouble{Kind: "witness_unreachable", Node: v.Node, Subject: "witness", Text: "the witness does not answer"})
	}
}

func (h *twin) WitnessState(ctx context.Context) (host.WitnessState, error) {
	return get(ctx, h, "WitnessState", func() (host.WitnessState, error) {
		return host.WitnessState{Installed: h.Units[WitnessUnit] != nil, IsNode: h.Daemon != nil}, nil
	})
}

func (h *twin) StartWitness(ctx context.Context) error {
	return h.do(ctx, "StartWitness", func() error {
		if err := h.startUnit(WitnessUnit); err != nil {
			return err
		}
		h.Units[WitnessUnit].Enabled = true
		return nil
	})
}

// Resolves knows the machines, and each name with a dot.
func (h *twin) Resolves(ctx context.Context, name string) (bool, error) {
	return get(ctx, h, "Resolves", func() (bool, error) { return h.Nodes[name] != nil || strings.Contains(name, "."), nil })
}

func (h *twin) WitnessAnswers(ctx context.Context, conf *config.Config) (bool, error) {
	return get(ctx, h, "WitnessAnswers", func() (bool, error) { return h.witnessAnswers(conf), nil })
}

func (h *twin) CheckBucket(ctx context.Context, conf *config.Config) error {
	return h.do(ctx, "CheckBucket", func() error {
		if secrets := conf.Ext.Quorum.Bucket.Secrets; h.Files[secrets] == "" {
			return fmt.Errorf("%s does not exist", secrets)
		}
		return nil
	})
}
