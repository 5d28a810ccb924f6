package design

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"example.org/classicha.git/heartbeatd/admin/storage"
	"example.org/classicha.git/heartbeatd/cluster/arbiter"
	"example.org/classicha.git/heartbeatd/config"
)

// Setting is one line that a cluster should have.
type Setting struct {
	Key
	Value  string
	Reason string // This says what the line does. It is the comment in the file.
	Cost   string // This says what happens with the cluster's present value.
}

// Line returns the line for ha.cf or haext.cf.
func (s Setting) Line() string {
	if slices.Contains([]string{"witness", "watchdog", "respawn"}, s.Name) { // hb init has never commented on these.
		return s.Statement(s.Value)
	}
	return fmt.Sprintf("%-27s # %s", s.Statement(s.Value), s.Reason)
}

// Settings are the lines that a cluster should have.
type Settings []Setting

// Get returns a setting. Its Value is empty if the cluster does not need it.
func (list Settings) Get(k Key) Setting {
	if i := slices.IndexFunc(list, func(s Setting) bool { return s.Key == k }); i >= 0 {
		return list[i]
	}
	return Setting{Key: k}
}

// Time returns the last word of a value as a time.
func (s Setting) Time() time.Duration {
	return duration(s.Value[strings.LastIndexByte(s.Value, ' ')+1:])
}

// These values are the same in every cluster that has them.
const (
	Watchdog = "/dev/watchdog"

	dopd     = "hacluster " + config.BinDir + "/dopd"
	outdater = "drbd-peer-outdater"
	suspend  = "resource-and-stonith"
	bootWait = "3"
)

// Settings returns the lines that the cluster should have. The operator's value of a setting does not change that
// setting, but it changes those that depend on it.
func (c Cluster) Settings() Settings {
	b := c.builder()
	b.timings()
	b.groups()
	b.fenceDevices()
	b.witness()
	b.withoutWitness()
	b.mirrors()
	b.shortenStopTime()
	b.drbdd()
	b.checks()
	for _, line := range c.SyncDirs {
		b.set(syncKey(line), line.Value(), line.Reason(), "a crash loses the last writes of a service that answers before it syncs; synchronous writes prevent that, and slow large uploads and logs")
	}
	return b.list
}

type builder struct {
	Cluster
	votes      bool // The witness is used.
	waits      bool // There is no other proof, so a failover waits for the operator.
	arbitrated bool // A wrong verdict on the peer cannot create a second owner.
	effective  Values
	list       Settings
}

func (c Cluster) builder() *builder {
	policy, chosen := c.Own[noQuorumKey]
	votes := c.Witness != "" && (!chosen || policy != "" && policy != "ignore")
	waits := c.NeedsOperator() && !c.NoFreeze && (!chosen || policy == "freeze")
	return &builder{Cluster: c, votes: votes, waits: waits, arbitrated: votes || waits || len(c.Devices) > 0, effective: c.Own.clone()}
}

// NeedsOperator reports whether only the operator could prove that a silent peer no longer writes to a mirror.
func (c Cluster) NeedsOperator() bool {
	return c.Nodes == 2 && len(c.Mirrors) > 0 && c.Witness == "" && len(c.Devices) == 0 && !c.Legacy
}

// set returns the value that is in effect, which may be the operator's.
func (b *builder) set(k Key, value, reason, cost string) string {
	b.list = append(b.list, Setting{k, value, reason, cost})
	if !b.Own.has(k) {
		b.effective[k] = value
	}
	return b.effective[k]
}

func seconds(d time.Duration) int { return int((d + time.Second - 1) / time.Second) }

func (b *builder) groups() {
	b.set(Directive("monitor"), "all", "restart a failed resource; fail over if that does not help, or if the client link is lost",
		"if a resource without a monitor fails, the cluster neither restarts nor moves it")
	b.set(Directive("proofs"), "yes", "OK needs proof of reachable ports, working storage and a ready standby",
		"the status can be OK while a port is blocked, a file system is frozen, or the standby lacks a program")
	b.set(Directive("drill"), "all auto=yes", "the standby starts each group in a sandbox, after changes and daily",
		"the status can be OK although a service would not start on the standby")
	if b.Nodes <= 2 && !b.Legacy {
		b.set(Directive("failover"), "per-group", "a failed group moves alone; the other groups stay where they are",
			"a failed group takes the other groups of its preferred node along")
	}
	if b.Clients {
		b.set(Directive("reset_clients"), "always", "after a failover, waiting clients get a TCP reset and can reconnect",
			"after a failover, clients that wait for an answer hang until their own timeout")
		b.set(Directive("hold_clients"), "yes", "in a switchover, new connections wait until the service is ready",
			"in a switchover, new connections are refused")
	}
}

func (b *builder) fenceDevices() {
	if len(b.Devices) == 0 {
		return
	}
	cost := "the nodes may fence each other at the same time"
	if b.Present.time("stonith_delay") > 5*time.Second {
		cost = "a node that hangs is fenced later than necessary"
	}
	b.set(Directive("stonith_delay"), "5s", "the standby waits before fencing, so the active node wins a fencing race", cost)
	b.set(Directive("stonith_check"), "1m", "how often each fence device is tested", "a broken fence device may go unnoticed until it is needed")
	b.set(Directive("stonith_sequence"), "status-off-on", "a network outage starts no race, and a failover does not wait for the power-on",
		"if the network fails and returns, the nodes may power each other off, and a failover waits for the power-on")
}

func (b *builder) witness() {
	if b.Witness == "" {
		return
	}
	s := b.noQuorum(StopSeconds(b.effective.time("deadtime")))
	policy := b.set(s.Key, s.Value, s.Reason, s.Cost)
	b.set(witnessKey, b.Witness, "the tie-breaker", "nothing decides between two nodes that have lost contact")
	if !b.votes {
		return
	}
	b.watchdog()
	if len(b.Mirrors) > 0 && strings.HasPrefix(policy, "stop") {
		b.set(Directive("no_quorum_pause"), "yes", "pause the services during a network outage, instead of rebooting", "if the whole network fails, the active node reboots")
	}
}

func (b *builder) watchdog() {
	b.set(Directive("watchdog"), Watchdog, "reboot a node that hangs", "a node that hangs may still run its services after the peer has taken over")
}

// withoutWitness keeps silence from being taken for proof.
func (b *builder) withoutWitness() {
	switch {
	case b.NeedsOperator() && !b.NoFreeze:
		b.set(noQuorumKey, "freeze", waitsForOperator, "if the nodes lose contact, both write to their own copies of a mirror")
	case b.Nodes > 2 && !b.Legacy:
		policy := b.set(noQuorumKey, fmt.Sprintf("stop %ds", StopSeconds(b.effective.time("deadtime"))),
			"a node that has lost the majority stops its services in this time", "a node that is cut off may keep its services, while the majority starts them too")
		if strings.HasPrefix(policy, "stop") {
			b.watchdog()
		}
	}
}

const staleCopyCost = "if the replication link fails, writes do not wait until dopd has recorded that the standby's copy is stale"

func (b *builder) mirrors() {
	if len(b.Mirrors) == 0 {
		return
	}
	hasDopd := b.set(Directive("respawn"), dopd, "dopd answers DRBD's fence-peer handler", staleCopyCost) != ""
	tracks := b.arbitrated && b.Nodes <= 2
	if tracks {
		tracks = b.set(Directive("track_copies"), "yes", "the active node can continue without the standby's disk and drbdd",
			"if the standby's disk or drbdd hangs, writes on the active node stay suspended") == "yes"
	}
	anySuspends := false
	for _, mirror := range b.Mirrors {
		suspends := b.fencing(mirror, hasDopd)
		anySuspends = anySuspends || suspends
		b.bootWaits(mirror, tracks && suspends)
		b.timeouts(mirror)
	}
	if b.Witness == "" && len(b.Devices) > 0 && tracks && anySuspends && b.Timings != Slow && !b.Virtual && !slices.ContainsFunc(b.Devices, arbiter.MayFenceGuest) {
		ha := &config.HA{Deadtime: b.effective.time("deadtime"), Keepalive: b.effective.time("keepalive")}
		if b.isFast() { // A standby may wait for three times stonith_delay, which does not shrink.
			ha.Keepalive, ha.Deadtime = duration(twoLinksTimings[0]), duration(twoLinksTimings[2])
		}
		lease := config.AdvisedLease(ha, &config.Ext{StonithDelay: b.effective.time("stonith_delay")})
		cost := "if the standby loses power together with its fence device, writes on the active node stay suspended"
		if b.Present.time("failover_lease") > 0 {
			cost = "the lease does not fit the timings, so writes resume late or a slow fence device prevents the failover"
		}
		b.set(Directive("failover_lease"), fmt.Sprintf("%ds", lease/time.Second), "the standby must fence in this time; then the active node continues even if it cannot fence", cost)
	}
}

func (b *builder) drbdd() {
	if len(b.Mirrors) == 0 || b.NoDrbdd {
		return
	}
	b.set(evictKey, storage.DefaultEviction, "continue without a hung disk or link", "if either disk hangs or is very slow, or the replication link is very slow, writes wait for it")
	for _, mirror := range b.Mirrors {
		b.set(scrubKey(mirror), storage.DefaultScrub, "check and repair both disks", "a bad sector is found only when it is read, and by then the other copy may be bad too")
	}
}

// fencing reports whether the mirror suspends its writes until dopd answers. If the peer has failed, dopd can answer only
// after deadtime, stonith_delay and the fence operation. An earlier timeout would leave writes suspended.
func (b *builder) fencing(mirror string, hasDopd bool) (suspends bool) {
	const fenceTime, least = 15 * time.Second, 30 * time.Second
	wait := max(b.effective.time("deadtime")+b.effective.time("stonith_delay")+fenceTime, least)
	k, cost := Option(mirror, "fence-peer"), staleCopyCost
	if strings.Contains(b.Present[k], outdater) {
		cost = "writes stay suspended if the handler gives up before the peer is fenced"
	}
	handler := b.set(k, fmt.Sprintf("%s/%s -t %d", config.BinDir, outdater, wait/time.Second), "ask dopd when replication breaks", cost)
	if !hasDopd || !strings.Contains(handler, outdater) {
		return false
	}
	k, policy, cost := Option(mirror, "fencing"), "resource-only", staleCopyCost
	if b.arbitrated {
		policy = suspend
	} else if b.Present[k] == suspend {
		cost = "writes are suspended when replication breaks, although nothing can fence the peer"
	}
	return b.set(k, policy, "when replication breaks, dopd outdates or fences the peer", cost) == suspend
}

const (
	waitsAtBoot = "at boot, wait for the peer, which may have newer data"
	asksAtBoot  = "at boot, heartbeat checks whether this copy is current"

	stopsWithoutVote = "a node that has lost its peer and the witness's vote stops its services in this time"
	waitsForOperator = "the standby cannot tell a dead peer from a broken link, so it waits for hb takeover --off"
)

// bootWaits are short only if heartbeat keeps a stale copy from being promoted. It must then start, to request the vote
// or to power the peer on.
func (b *builder) bootWaits(mirror string, knows bool) {
	values, reason := []string{"0", "120", "120"}, waitsAtBoot
	if knows {
		values, reason = []string{bootWait, bootWait, bootWait}, asksAtBoot
	}
	for i, name := range BootWaits {
		k, cost := Option(mirror, name), "if only one node returns from a power cut of both, it waits for its peer"
		if have, want := duration(b.Present[k]), duration(values[i]); have > 0 && (want == 0 || have < want) {
			cost = "a node that boots alone does not wait for its peer, and may serve old data"
		} else if !knows {
			cost = "a node that reboots while its peer is down waits for that peer"
		}
		b.set(k, values[i], reason, cost)
		if !knows {
			reason = "but not for long if the peer was already missing"
		}
	}
}

// timeouts keeps DRBD's timeout within the range in which a commit may wait for a retransmission.
func (b *builder) timeouts(mirror string) {
	tenths := 10 * min(max(seconds(b.effective.time("deadtime")/2), 3), 30)
	if b.isFast() {
		tenths = 15 // TCP repeats a lost segment three times in 1.4 s.
	}
	k, cost := Option(mirror, "timeout"), "a short loss of packets disconnects the mirror"
	if have, _ := strconv.Atoi(k.inEffect(b.Present[k])); have >= tenths {
		cost = "if the standby or the replication link fails, writes wait longer than necessary"
	}
	b.set(k, strconv.Itoa(tenths), "in tenths of a second; see also evict-after in drbdd.cf(5)", cost)
	b.set(Option(mirror, "ping-int"), strconv.Itoa(tenths/10+1), "a silent peer is dropped after this many seconds", cost)
	b.set(Option(mirror, "connect-int"), strconv.Itoa(tenths/10+1), "seconds between attempts to connect", cost)
	if b.Timings == Slow {
		b.set(Option(mirror, "ping-timeout"), "30", "in tenths of a second", "a short pause of the peer disconnects the mirror")
	}
}
