package witness

import (
	"context"
	"time"

	"example.org/classicha.git/heartbeatd/cluster/quorum"
	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/heartbeatd/config/check"
	"example.org/classicha.git/heartbeatd/fencing/bucket"
	"example.org/classicha.git/heartbeatd/wire/message"
	"example.org/classicha.git/heartbeatd/wire/seal"
)

// Reached reports whether the witness of a configuration answers, be it a host or a bucket.
func Reached(c *config.Config) bool {
	if c.HA != nil && c.Keys != nil && c.Ext.Quorum.HasBucket() {
		return bucket.Check(context.Background(), c) == nil
	}
	return Examine(c).Answers
}

// Examine asks the witness host of a configuration for its state.
func Examine(c *config.Config) check.WitnessState {
	if c.HA == nil || c.Keys == nil {
		return check.WitnessState{Answers: true} // The fault of the files is reported elsewhere.
	}
	return look(c.Ext.Quorum.WitnessAddr(), c.HA.Cluster, c.HA.Node, c.Keys, c.Ext.Encrypt, 3*time.Second)
}

func look(addr, cluster, node string, keys *message.Keys, mode seal.Mode, limit time.Duration) check.WitnessState {
	heard := make(chan quorum.Answer, 1)
	c, err := Dial(addr, cluster, node+" (hb_check)", uint64(time.Now().UnixNano()), keys, func(_ uint64, a quorum.Answer) { //nolint:gosec // The time is positive.
		select {
		case heard <- a:
		default:
		}
	})
	if err != nil {
		return check.WitnessState{}
	}
	ctx, stop := context.WithCancel(context.Background())
	over := make(chan struct{})
	go func() { c.Run(ctx); close(over) }()
	defer func() { stop(); <-over }()
	c.SetEncrypt(mode)
	for id := uint64(1); id <= 3; id++ {
		c.Ask(id, quorum.Look)
		select {
		case a := <-heard:
			c.mu.Lock()
			defer c.mu.Unlock()
			return check.WitnessState{Answers: true, Disk: a.Disk, HasClusterKeys: c.kind == clusterKeys}
		case <-time.After(limit / 3):
		}
	}
	return check.WitnessState{}
}
