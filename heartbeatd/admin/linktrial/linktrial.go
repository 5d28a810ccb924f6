// Package linktrial finds out whether heartbeats would arrive, before any daemon runs. All nodes open their media at the
// same time, as the daemon would, and send a text that only this trial accepts.
package linktrial

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"slices"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"time"

	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/heartbeatd/network/media"
	"example.org/classicha.git/heartbeatd/node/sysenv"
)

// Option is the argument of hb that leads to Serve.
const Option = "--try-links"

const (
	sendEvery = 50 * time.Millisecond
	// lingerTime lets a node that has begun later receive something too.
	lingerTime = 200 * time.Millisecond
	timeout    = 3 * time.Second
)

// Plan is one node's part of a trial.
type Plan struct {
	Token, Node string
	Media       []config.MediaSpec // These use UDP.
	Expected    int                // With this many arrivals, the node has nothing left to wait for.
}

// Arrival says that a node's datagrams have arrived on an interface.
type Arrival struct{ From, Link string }

// Result is what one node has seen.
type Result struct {
	Arrivals []Arrival
	InUse    bool // Nothing was tried, because the trial would take datagrams away from another program.
}

// Run sends and receives until ctx ends, or until the expected arrivals are complete. A medium that cannot be opened
// carries nothing, which the other nodes report.
func Run(ctx context.Context, p Plan) Result {
	if slices.ContainsFunc(p.Media, portIsInUse) {
		return Result{InUse: true}
	}
	var mu sync.Mutex
	var arrivals []Arrival
	ctx, end := context.WithCancel(ctx)
	defer end()
	receive := func(packet media.Packet) {
		from, ours := strings.CutPrefix(string(packet.Frame), p.Token+" ")
		mu.Lock()
		defer mu.Unlock()
		if a := (Arrival{from, packet.Link}); ours && from != p.Node && !slices.Contains(arrivals, a) {
			if arrivals = append(arrivals, a); len(arrivals) == p.Expected {
				time.AfterFunc(lingerTime, end)
			}
		}
	}
	var open []media.Medium
	for _, spec := range p.Media {
		if m, err := media.New(sysenv.MediaSpec(spec, nil)); err == nil && m.Open(receive) == nil {
			open = append(open, m)
		}
	}
	for ctx.Err() == nil {
		for _, m := range open {
			m.Send([]byte(p.Token + " " + p.Node))
		}
		time.Sleep(sendEvery)
	}
	for _, m := range open {
		_ = m.Close() // It waits for the last call of receive.
	}
	return Result{Arrivals: arrivals}
}

// portIsInUse binds without SO_REUSEADDR, with which a medium would share the port of a running daemon.
func portIsInUse(m config.MediaSpec) bool {
	conn, err := new(net.ListenConfig).ListenPacket(context.Background(), "udp", ":"+strconv.Itoa(m.Port))
	if err == nil {
		_ = conn.Close()
	}
	return errors.Is(err, syscall.EADDRINUSE)
}

// Serve runs the part of a peer. It takes a Plan and prints the Result, both as JSON.
func Serve(out io.Writer, plan string) error {
	var p Plan
	if err := json.Unmarshal([]byte(plan), &p); err != nil {
		return fmt.Errorf("%s: %w", Option, err)
	}
	ctx, cancel := context.WithTimeout(context.Background(), timeout)
	defer cancel()
	return json.NewEncoder(out).Encode(Run(ctx, p))
}
