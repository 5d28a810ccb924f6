package world

import (
	"time"

	"example.org/classicha.git/drbdd/replica"
	"example.org/classicha.git/heartbeatd/cluster/model"
	"example.org/classicha.git/tests/kit/tracehash"
)

// Config is what the two machines and their world are like.
type Config struct {
	Seed     uint64 // of the small things: how long a script takes, what a power cut leaves
	Protocol byte
	Fencing  replica.Fencing // of drbd.conf
	Rate     uint32          // of a resync, KiB/s; 0: drawn
	Failback model.Failback
	PerGroup bool // failover per-group
	Groups   int  // each with a resource of its own
	Serial   bool
	Direct   bool // Heartbeats also use the replication cable.
	Shared   bool // the replication uses the cable of eth
	Signed   bool // authkeys: sha1, else crc

	Stonith     bool
	StonithFail float64 // how often the device fails
	StonithLate float64 // how often it answers late

	Classic  bool          // The settings are those of the classic files, and the rules of classic.go apply.
	Setup    string        // One of Setups, or Plain, gives the cluster the settings of hb init.
	BMCTime  time.Duration // A BMC answers within this time.
	Witness  bool
	StopTime [2]time.Duration // If it is not 0, it replaces a node's stop time of no_quorum.
	// Beats replaces the keepalive and the deadtime of a node, as while its peer has yet to reload.
	Beats    [2]struct{ Keepalive, Deadtime time.Duration }
	Progress Progress
	Timed    bool // Outages are measured, so every write is durable and nothing is slow without a fault.

	Keepalive, Deadtime, Initdead time.Duration
	WFC, DegrWFC                  time.Duration // wfc-timeout, degr-wfc-timeout; 0 is no limit
	HandlerTime                   time.Duration // drbd-peer-outdater -t

	Slow   float64 // how often a script is slow
	Fail   float64 // how often a start fails for no reason
	Hang   float64 // how often a script hangs
	Loss   float64 // of packets
	Chaos  time.Duration
	Think  time.Duration // of the client
	Faults []Fault

	Mutation Mutation
	Trace    *tracehash.Trace // It gets the steps of heartbeatd, and may be nil.
}

// strict: nothing can make two histories of the data. Both sides have to be fenced before
// anybody goes on alone.
func (c *Config) strict() bool {
	return (c.Stonith || c.Witness || c.Setup == Plain) && c.Fencing == replica.ResourceAndStonith
}

// defaults are what a file in testdata need not say.
func defaults() Config {
	return Config{
		Seed: 1, Protocol: 'C', Fencing: replica.DontCare, Failback: model.FailbackOff, Groups: 1, Serial: true,
		Keepalive: 500 * time.Millisecond, Deadtime: 2250 * time.Millisecond, Initdead: 5 * time.Second,
		WFC: 4 * time.Second, DegrWFC: 3 * time.Second, HandlerTime: 10 * time.Second,
		Chaos: 30 * time.Second, Think: 200 * time.Millisecond,
	}
}
