package encryption

import (
	"math/rand/v2"
	"slices"
	"strconv"
	"testing"
	"time"

	"example.org/classicha.git/heartbeatd/cluster/model"
	"example.org/classicha.git/heartbeatd/wire/message"
	"example.org/classicha.git/heartbeatd/wire/seal"
)

const (
	keepalive = time.Second
	deadtime  = 10 * keepalive
	// oldRelease stands for a program that neither announces nor reads encryption.
	oldRelease seal.Mode = "old release"
)

// host is a node of a testCluster. It is also the Facts and the Outlet of its Negotiator.
type host struct {
	*Negotiator
	cluster    *testCluster
	mode       seal.Mode
	gen, seq   uint64
	canDecrypt []string
	known      map[string]uint64
	heard      []time.Time
}

func (h *host) Now() time.Time                    { return h.cluster.now }
func (h *host) Dead(node int) bool                { return h.Now().Sub(h.heard[node]) >= deadtime }
func (h *host) RememberDecrypting(peers []string) { h.canDecrypt = peers }
func (*host) Logf(model.Level, string, ...any)    {}
func (*host) Count(string)                        {}
func (*host) WarnRarely(_, _, _ string)           {}

// testCluster exchanges statuses over a network that loses nothing.
type testCluster struct {
	now   time.Time
	names []string
	hosts []*host
}

func newCluster(modes ...seal.Mode) *testCluster {
	c := &testCluster{now: time.Unix(1e9, 0), names: []string{"a", "b", "c"}[:len(modes)]}
	for i, mode := range modes {
		c.hosts = append(c.hosts, &host{cluster: c, known: map[string]uint64{}})
		c.restart(i, mode)
	}
	return c
}

func (c *testCluster) restart(node int, mode seal.Mode) {
	h := c.hosts[node]
	h.mode, h.gen, h.seq, h.heard = mode, h.gen+1, 0, slices.Repeat([]time.Time{c.now}, len(c.names))
	cfg := Config{Mode: mode, Deadtime: deadtime, Generations: h.known, CanDecrypt: h.canDecrypt}
	h.Negotiator = New(model.NewLayout(c.names, node, nil, nil), cfg, h, h)
	h.Begin()
}

func (c *testCluster) sendStatus(node int) {
	from, status := c.hosts[node], &message.Message{}
	from.seq++
	status.Set("hg", strconv.FormatUint(from.gen, 16))
	from.Announce(status)
	for _, to := range c.hosts {
		if to.mode != oldRelease {
			to.Receive(c.names[node], from.seq, status)
		} else if from.Encrypts() {
			continue
		}
		to.heard[node], to.known[c.names[node]] = c.now, from.gen
	}
}

// run fails the test if a node would declare another one dead, which would be a split brain.
func (c *testCluster) run(t *testing.T, d time.Duration) {
	t.Helper()
	for range d / keepalive {
		c.now = c.now.Add(keepalive)
		for node, name := range c.names {
			if i := slices.IndexFunc(c.hosts, func(h *host) bool { return h.Dead(node) }); i >= 0 {
				t.Fatalf("%s (%s) could not read %s (%s) for deadtime", c.names[i], c.hosts[i].mode, name, c.hosts[node].mode)
			}
			c.sendStatus(node)
		}
	}
}

// Nodes restart with any setting or with an old release, and some come from a backup with an old generation.
func TestNoMixOfSettingsSplitsTheCluster(t *testing.T) {
	modes := []seal.Mode{oldRelease, seal.No, seal.Yes, seal.Require}
	random := rand.New(rand.NewPCG(1, 1))
	for size := 2; size <= 3; size++ {
		c := newCluster(modes[:size]...)
		for range 5000 {
			node := random.IntN(size)
			if random.IntN(5) == 0 {
				c.hosts[node].gen /= 2
			}
			c.restart(node, modes[random.IntN(len(modes))])
			pause := time.Duration(1+random.IntN(25)) * keepalive
			c.run(t, pause)
			allDecrypt := !slices.ContainsFunc(c.hosts, func(h *host) bool { return h.mode == oldRelease })
			for i, h := range c.hosts {
				if want := h.mode.On() && allDecrypt; pause > deadtime && h.Encrypts() != want {
					t.Fatalf("%s with encrypt %s: encryption is %v, want %v", c.names[i], h.mode, h.Encrypts(), want)
				}
			}
		}
	}
}

func TestRestartSendsNoClearText(t *testing.T) {
	c := newCluster(seal.Yes, seal.Yes)
	if c.hosts[0].Encrypts() {
		t.Error("a new node encrypts before its peer has announced support")
	}
	c.run(t, 2*keepalive)
	if c.restart(0, seal.Yes); !c.hosts[0].Encrypts() {
		t.Error("the first status after a restart is in clear text")
	}
}

func TestUndecryptableFramesMatterOnlyWhileAPeerIsDead(t *testing.T) {
	c := newCluster(seal.Yes, seal.Yes)
	c.run(t, 2*keepalive)
	a := c.hosts[0]
	if a.Undecryptable("192.0.2.9", "eth0"); len(a.Troubles()) != 0 {
		t.Errorf("with all peers alive: %+v", a.Troubles())
	}
	c.now = c.now.Add(deadtime)
	if got := a.Troubles(); len(got) != 0 {
		t.Errorf("deadtime after the last frame: %+v", got)
	}
	a.Undecryptable("192.0.2.9", "eth0")
	if got := a.Troubles(); len(got) != 1 || got[0].Kind != "cannot_decrypt" {
		t.Errorf("with a dead peer: %+v", got)
	}
}
