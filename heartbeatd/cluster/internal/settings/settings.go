// Package settings has the configuration as the components of the core read it.
package settings

import (
	"net/netip"
	"strings"
	"time"

	"example.org/classicha.git/heartbeatd/cluster/internal/mechanism/copies"
	"example.org/classicha.git/heartbeatd/cluster/internal/mechanism/silence"
	"example.org/classicha.git/heartbeatd/cluster/internal/model"
	"example.org/classicha.git/heartbeatd/cluster/internal/mutation"
	"example.org/classicha.git/heartbeatd/cluster/quorum"
	"example.org/classicha.git/heartbeatd/wire/message"
	"example.org/classicha.git/heartbeatd/wire/seal"
	"example.org/classicha.git/internal/redact"
)

// Config has the fields of cluster.Config that are needed after the start. That type documents them.
type Config struct {
	Node       string
	UUID       [16]byte
	Generation uint64
	Host       string
	Pid        int
	InPlace    bool

	Nodes, Links []string
	Ping         []PingNode
	Ways         []silence.Way
	Groups       []model.Group
	Monitors     []model.Monitor
	Settings     []string
	Secrets      *redact.Set

	Keepalive, Deadtime, Warntime, Initdead, Deadping time.Duration
	HopFudge, CompressAbove                           int
	Netstring, LogBadPack                             bool
	Encrypt                                           seal.Mode

	AutoFailback                                          model.Failback
	FailbackDelay, WaitForPeer                            time.Duration
	GroupsAtOnce                                          int
	PerGroup, FindStrays, FailedStay, NoResources, Alerts bool

	Fencing, FenceInSteps, PauseWithoutQuorum, TrackCopies  bool
	ManualFailover, FollowUses, QuorumImplied               bool
	FenceDelay, FixedWatchdog, FailoverLease, FallbackLease time.Duration
	Copies                                                  copies.Records

	// Only these fields change while the daemon runs. Do not keep a copy of one.
	Keys                       *message.Keys
	Quorum                     Quorum
	NextQuorum                 *Quorum
	PeerAddrs                  []netip.Addr
	Ipfail, ReadsAnnouncements bool

	Layout  *model.Layout
	LabelOf func(key string) string // It returns what messages call the group with that key.
	Broken  mutation.Rule           // Only tests set it, and only Mutated reads it.
}

// PingNode is a host that only answers ICMP echo requests.
type PingNode struct{ Name, Kind string }

// Quorum has the lines no_quorum and witness of haext.cf, and the state that was on disk at the start.
type Quorum struct {
	Policy     quorum.Policy
	Time, Poll time.Duration
	Witness    string
	Mind       quorum.Mind
}

// Mutated reports whether a test has disabled a rule. Without the build tag "mutations" it is the constant false, so
// the compiler leaves the faulty branches out of a release.
func (c *Config) Mutated(rule mutation.Rule) bool { return mutation.Enabled && c.Broken == rule }

// WaitForever stands for "wait_for_peer forever". It exceeds every other duration.
const WaitForever = 50 * 365 * 24 * time.Hour

func (c *Config) GroupLabels(groups []int) string {
	var labels []string
	for _, g := range groups {
		labels = append(labels, c.Groups[g].Label())
	}
	return strings.Join(labels, ", ")
}

func (c *Config) KeysOf(groups []int) (keys []string) {
	for _, g := range groups {
		keys = append(keys, c.Groups[g].Key)
	}
	return keys
}

// GroupsOf returns the groups whose preferred node is home.
func (c *Config) GroupsOf(home string) (own []int) {
	for i, g := range c.Groups {
		if g.Home == home {
			own = append(own, i)
		}
	}
	return own
}

func (c *Config) GroupsNotOf(home string) (foreign []int) {
	for i, g := range c.Groups {
		if g.Home != home {
			foreign = append(foreign, i)
		}
	}
	return foreign
}

// These are the only changes of a Config while the node runs.

func (c *Config) ReplaceKeys(keys *message.Keys)  { c.Keys = keys }
func (c *Config) ReplacePeerAddrs(a []netip.Addr) { c.PeerAddrs = a }
func (c *Config) TakeNextQuorum()                 { c.Quorum, c.NextQuorum = *c.NextQuorum, nil }
func (c *Config) DisableIpfail()                  { c.Ipfail = false }
func (c *Config) AnnouncementsRead()              { c.ReadsAnnouncements = false }
