// Package backend performs the calls of package announce: on a routing table, on a name server, or through a program. It
// makes no decisions and never repeats a call.
package backend

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"sync/atomic"
	"time"

	"example.org/classicha.git/heartbeatd/network/announce"
	"example.org/classicha.git/internal/proc"
)

// Target is something that directs traffic.
type Target interface {
	Get(ctx context.Context) (announce.Reading, error)
	Set(ctx context.Context) error
}

// Withdrawer is a Target of which each node has its own.
type Withdrawer interface {
	Withdraw(ctx context.Context) error
}

// Caller calls one Target with a time limit.
type Caller struct {
	Target  Target
	Timeout time.Duration

	running atomic.Bool
}

// Call returns soon after ctx has ended or the timeout has expired, even if the operation hangs on a file system. Later
// calls then fail until that operation has ended, so that hung threads do not accumulate.
func (c *Caller) Call(ctx context.Context, op announce.Op) announce.Result {
	if !c.running.CompareAndSwap(false, true) {
		return announce.Result{Err: "an earlier call hangs and cannot be ended"}
	}
	ctx, cancel := context.WithTimeout(ctx, c.Timeout)
	defer cancel()
	ended := make(chan announce.Result, 1)
	go func() {
		result := c.perform(ctx, op)
		c.running.Store(false)
		ended <- result
	}()
	select {
	case result := <-ended:
		return result
	case <-ctx.Done():
	}
	select {
	case result := <-ended:
		return result
	case <-time.After(proc.KillWait):
		return announce.Result{Err: c.timedOut(op)}
	}
}

func (c *Caller) perform(ctx context.Context, op announce.Op) (result announce.Result) {
	var err error
	switch op {
	case announce.Get:
		result.Reading, err = c.Target.Get(ctx)
	case announce.Set:
		err = c.Target.Set(ctx)
	case announce.Withdraw:
		err = c.Target.(Withdrawer).Withdraw(ctx)
	}
	deadline, _ := ctx.Deadline()
	if err != nil && !time.Now().Before(deadline) {
		result.Err = c.timedOut(op)
	} else if err != nil {
		result.Err = err.Error()
	}
	return result
}

func (c *Caller) timedOut(op announce.Op) string {
	what := "change"
	if op == announce.Get {
		what = "read"
	}
	return fmt.Sprintf("the %s got no answer from %v within %v", what, c.Target, c.Timeout)
}

// interfaceWith returns the interface that has an address. The loopback interface counts only if no other one has it.
func interfaceWith(ip netip.Addr) (found *net.Interface, err error) {
	nics, err := net.Interfaces()
	if err != nil {
		return nil, err
	}
	for i := range nics {
		addresses, err := nics[i].Addrs()
		if err != nil {
			return nil, err
		}
		for _, a := range addresses {
			if prefix, err := netip.ParsePrefix(a.String()); err == nil && prefix.Addr() == ip && (found == nil || found.Flags&net.FlagLoopback != 0) {
				found = &nics[i]
			}
		}
	}
	return found, nil
}

// withoutPorts removes the addresses from a network error. The local port would make each repetition look like a new problem.
func withoutPorts(err error) error {
	if op, ok := errors.AsType[*net.OpError](err); ok {
		return op.Err
	}
	return err
}
