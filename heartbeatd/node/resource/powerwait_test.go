package resource

import (
	"context"
	"errors"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"example.org/classicha.git/heartbeatd/catalog/fence"
)

func TestOnlyThePowerOffOfIPMISkipsItsPause(t *testing.T) {
	for _, c := range []struct {
		agent, param string
		op           fenceOp
		skips        bool
	}{
		{"fence_ipmilan", "ip=1", fenceOff, true},
		{"fence_ipmilan", "action=off", fenceReset, true},
		{"fence_ipmilan", "ip=1", fenceReset, false},
		{"fence_ipmilan", "ip=1", fenceOn, false},
		{"fence_ipmilan", "power_wait=4", fenceOff, false},
		{"fence_ipmilan", "power-wait=4", fenceOff, false},
		{"fence_ilo4", "ip=1", fenceOff, false},
	} {
		in, err := agentInput(fence.New(c.agent, "*", params(c.param), nil, nil), c.op, "node2")
		if err != nil || strings.Contains(in, "power_wait=0\n") != c.skips {
			t.Errorf("%+v: got %q and %v", c, in, err)
		}
	}
}

// The Runner has no options, so it could not run an agent.
func TestThePowerOnOfIPMIWaitsAndCanBeInterrupted(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithTimeout(t.Context(), 2*time.Second-time.Millisecond)
		defer cancel()
		if res := new(Runner).FencePower(ctx, fence.Device{Type: "fence_ipmilan"}, "node2", true); res.OK() || !errors.Is(res.Err, context.DeadlineExceeded) {
			t.Errorf("got %+v, want an interrupted wait", res)
		}
	})
}
