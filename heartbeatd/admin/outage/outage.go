// Package outage measures how long a service does not answer during a drill.
package outage

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"net/url"
	"strconv"
	"strings"
	"sync"
	"time"

	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/heartbeatd/node/sysenv"
)

// askEvery is how often a service is asked in a drill, askWait how long a connection may take.
const askEvery, askWait = 100 * time.Millisecond, time.Second

// Asker makes the question of --url or --tcp. Each has a connection of its own: an old one would hang.
func Asker(option, to string) (func(context.Context) error, error) {
	if option == "tcp" {
		if host, port, err := net.SplitHostPort(to); err != nil || host == "" || port == "" {
			return nil, fmt.Errorf("%q is not a valid port; use a value such as 80 or 192.0.2.10:80", to)
		}
		return Connects(to), nil
	}
	u, err := url.Parse(to)
	if err != nil || u.Scheme != "http" && u.Scheme != "https" || u.Host == "" {
		return nil, fmt.Errorf("%q is not a valid URL; use a value such as http://192.0.2.10/", to)
	}
	return newPage(to, new(net.Dialer).DialContext).ask, nil
}

// Connects returns a probe that opens a TCP connection.
func Connects(to string) func(context.Context) error {
	return func(ctx context.Context) error {
		c, err := (&net.Dialer{Timeout: askWait}).DialContext(ctx, "tcp", to)
		if err != nil {
			return err
		}
		return c.Close()
	}
}

// IsPort reports whether s is a port number.
func IsPort(s string) bool {
	n, err := strconv.ParseUint(s, 10, 16)
	return err == nil && n > 0
}

// AddressOf is the first address that moves with a group. dir has the parameter files.
func AddressOf(g cluster.GroupView, dir string) (netip.Addr, bool) {
	line := g.Home + " " + strings.Join(g.Resources, " ") + "\n"
	h, _ := config.ParseHaresources(config.FileIn(dir, config.HaresourcesName), []byte(line), []string{g.Home}, config.Env{ReadFile: sysenv.Env(dir).ReadFile})
	for _, group := range h.Groups {
		for _, r := range group.Resources {
			if ip := r.Spec().VIP.IP; ip.IsValid() {
				return ip, true
			}
		}
	}
	return netip.Addr{}, false
}

// Prober asks again and again until it is stopped. No question waits for the one before it: an address that nobody has does not
// refuse, and each outage would seem to last askWait.
type Prober struct {
	cancel context.CancelFunc
	ended  sync.WaitGroup

	mu    sync.Mutex
	asked []request
}

// request is one question of a Prober.
type request struct {
	at   time.Time
	done bool
	err  error
}

// NewProber starts to probe.
func NewProber(ctx context.Context, ask func(context.Context) error) *Prober {
	ctx, cancel := context.WithCancel(ctx)
	p := &Prober{cancel: cancel}
	p.ended.Go(func() {
		for tick := time.Tick(askEvery); ctx.Err() == nil; {
			p.ended.Go(func() { p.one(ctx, ask) })
			select {
			case <-tick:
			case <-ctx.Done():
			}
		}
	})
	return p
}

func (p *Prober) one(ctx context.Context, ask func(context.Context) error) {
	p.mu.Lock()
	n := len(p.asked)
	p.asked = append(p.asked, request{at: time.Now()})
	p.mu.Unlock()
	err := ask(ctx)
	p.mu.Lock()
	defer p.mu.Unlock()
	p.asked[n].done, p.asked[n].err = true, err
}

// Stop ends the probes.
func (p *Prober) Stop() {
	p.cancel()
	p.ended.Wait()
}

// tally is what the requests say, up to the first one that is still open.
type tally struct {
	all, bad int
	away     time.Duration // the longest time from a miss to the next request that was answered
	miss     request       // the last one
	last     time.Time
}

func (p *Prober) tally() (t tally) {
	p.mu.Lock()
	defer p.mu.Unlock()
	var gone time.Time
	for _, r := range p.asked {
		switch {
		case !r.done:
			return t
		case errors.Is(r.err, errSkipped):
			continue
		case r.err != nil:
			t.bad, t.miss = t.bad+1, r
			if gone.IsZero() {
				gone = r.at
			}
		case !gone.IsZero():
			t.away, gone = max(t.away, r.at.Sub(gone)), time.Time{}
		}
		t.all, t.last = t.all+1, r.at
	}
	return t
}

// Result waits until the service has answered for a second, or misses a request after limit. event names what has just ended.
func (p *Prober) Result(ctx context.Context, limit time.Duration, event string) (string, error) {
	for began := time.Now(); ; time.Sleep(askEvery) {
		switch t := p.tally(); {
		case ctx.Err() != nil:
			return "", errors.New("interrupted; the " + event + " has finished")
		case t.miss.at.Sub(began) > limit:
			return "", fmt.Errorf("the service still does not answer %s after the %s: %w", limit, event, t.miss.err)
		case t.last.Sub(began) < time.Second || t.last.Sub(t.miss.at) < time.Second:
		case t.bad == 0:
			return fmt.Sprintf("less than %.1f s (none of %d requests failed)", askEvery.Seconds(), t.all), nil
		default:
			return fmt.Sprintf("%.1f s (%d of %d requests failed)", t.away.Seconds(), t.bad, t.all), nil
		}
	}
}
