// Package hosttest is the twin of package host in memory: machines with files, units, disks and a model of both
// daemons. Any request can fail, or be the last one of a killed verb. After each request, every running service writes,
// and the world checks that no service runs twice, that none runs on stale data, and that the newest data still exists.
//
// Use it in a synctest bubble, so that a verb's waits take no time.
package hosttest

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"example.org/classicha.git/heartbeatd/admin/host"
)

// World is a set of machines.
type World struct {
	t     testing.TB
	Nodes map[string]*Node
	// Trace has the requests of the last process, each as "NODE.METHOD".
	Trace []string
	// After, if it is set, is called when a request has had its effect. It may change the world.
	After func(request string)
	// Observe, if it is set, is called after each request of the next process, when the world has settled.
	Observe func()
	// Recorded, if it is set, gets the lines for the event record of a node.
	Recorded func(node, lines string)
	// ResyncTime is how long the target of a resync stays Inconsistent.
	ResyncTime time.Duration
	// NoOutdater leaves the disk of a disconnected standby UpToDate, as in a cluster without dopd.
	NoOutdater bool
	// NoBroadcasts makes all networks drop broadcasts and multicasts.
	NoBroadcasts bool
	// Compared lists the files whose difference heartbeat reports.
	Compared []string
	// Hb runs hb on a node for RunVerb. Commands are the scripts that RunCommand knows.
	Hb       func(node string, args []string) (output string, code int)
	Commands map[string]func(*Node)

	order        []*Node           // See sorted.
	owners       map[string]string // This is the node that is to run each group, by the group's HOME/KEY.
	acknowledged map[string]int    // These are the writes of each service.
}

// Fault says what happens at one request of a process.
type Fault struct {
	Request int // This is an index of Trace.
	Kind    FaultKind
}

// FaultKind is a kind of Fault.
type FaultKind string

// These are the faults. The zero value is none.
const (
	Fails     FaultKind = "fails"      // The request has no effect and returns an error.
	LostReply FaultKind = "lost reply" // The request has its effect, but returns host.ErrCut.
	Killed    FaultKind = "killed"     // The request has its effect, and is the last one of the process.
	// PowerCut is Killed, after which the node of the process boots. It is not among FaultKinds.
	PowerCut FaultKind = "power cut"
)

// FaultKinds lists the faults.
var FaultKinds = []FaultKind{Fails, LostReply, Killed}

// Kills reports whether the request with this fault is the last one of its process.
func (k FaultKind) Kills() bool { return k == Killed || k == PowerCut }

var errKilled = errors.New("the process was killed")

// process is one run of a verb. It implements host.Network.
type process struct {
	*World
	node    *Node
	fault   Fault
	kill    context.CancelFunc
	dead    bool
	observe func()
}

// Run calls a verb as a process on a node.
func (w *World) Run(node string, fault Fault, verb func(context.Context, host.Network) error) error {
	ctx, kill := context.WithCancel(w.t.Context())
	defer kill()
	w.Trace = nil
	p := &process{World: w, node: w.Nodes[node], fault: fault, kill: kill, observe: w.Observe}
	w.Observe = nil
	err := verb(ctx, p)
	w.Nodes[node].lockHolder = ""
	if fault.Kind == PowerCut && fault.Request < len(w.Trace) {
		w.PowerCycle(node)
	}
	w.advanceReboots(time.Now().Add(rebootDelay + bootTime))
	w.Settle()
	w.readNotes() // An operator takes longer than the two rounds that a finding needs.
	w.readNotes()
	return err
}

func (p *process) Local() host.Local { return &twin{process: p, Node: p.node} }

func (p *process) Absent(why error) host.Host {
	return &twin{process: p, Node: NewNode(""), absent: why}
}

func (p *process) Close() {}

func (p *process) Dial(ctx context.Context, to host.Login) (host.Host, error) {
	n := p.Nodes[to.Target[strings.LastIndexByte(to.Target, '@')+1:]]
	if n == nil {
		return nil, fmt.Errorf("%s: the host name cannot be resolved", to.Target)
	}
	h := &twin{process: p, Node: n}
	if account, _, named := strings.Cut(to.Target, "@"); named {
		h.loginKeys = "/home/" + account + "/.ssh/authorized_keys"
	}
	return h, h.do(ctx, "Dial", func() error { return nil })
}

func (p *process) Trust(ctx context.Context, from, to host.Host) error {
	a, b := from.(*twin), to.(*twin)
	return b.do(ctx, "Trust", func() error {
		b.Trusts[a.Name] = true
		return a.absent
	})
}

// twin implements host.Local for one process and one node.
type twin struct {
	*process
	*Node
	absent    error
	loginKeys string // It is empty for root.
}

// do carries out a request, unless a fault prevents it. Every method of host.Host goes through it.
func (h *twin) do(ctx context.Context, method string, effect func() error) error {
	switch {
	case h.absent != nil:
		return h.absent
	case h.dead:
		return errKilled
	case ctx.Err() != nil:
		return ctx.Err()
	}
	h.advanceReboots(time.Now())
	var fault FaultKind
	if len(h.Trace) == h.fault.Request {
		fault = h.fault.Kind
	}
	request := h.Name + "." + method
	h.Trace = append(h.Trace, request)
	var err error
	switch {
	case h.Off:
		err = fmt.Errorf("%s: ssh cannot connect", h.Name)
	case fault == Fails:
		err = fmt.Errorf("%s: %s has failed", h.Name, method)
	default:
		err = effect()
		if h.After != nil {
			h.After(request)
		}
		h.Settle()
		if fault == LostReply {
			err = fmt.Errorf("%s: %w", h.Name, host.ErrCut)
		}
	}
	if h.observe != nil {
		h.observe()
	}
	if fault.Kills() {
		h.dead = true
		h.kill()
		return errKilled
	}
	return err
}

// get is do for a request with a result.
func get[T any](ctx context.Context, h *twin, method string, result func() (T, error)) (T, error) {
	var value, zero T
	err := h.do(ctx, method, func() (err error) {
		value, err = result()
		return err
	})
	if err != nil {
		return zero, err
	}
	return value, nil
}

// Settle lets the daemons and the services react to a change, and checks the invariants.
func (w *World) Settle() {
	w.replicate()
	w.manageGroups()
	w.serve()
}

// sorted returns the nodes in the order of their names. The caller must not change the list.
func (w *World) sorted() []*Node {
	if len(w.order) != len(w.Nodes) || slices.ContainsFunc(w.order, func(n *Node) bool { return w.Nodes[n.Name] != n }) {
		w.order = slices.SortedFunc(maps.Values(w.Nodes), func(a, b *Node) int { return strings.Compare(a.Name, b.Name) })
	}
	return w.order
}

func (w *World) violated(format string, args ...any) {
	w.t.Helper()
	w.t.Fatalf("%s\nafter the requests %s", fmt.Sprintf(format, args...), strings.Join(w.Trace[max(len(w.Trace)-12, 0):], " "))
}
