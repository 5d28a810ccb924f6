// Package pergroup places each group on its own. It is the policy of three or more nodes, and of two with "failover
// per-group".
//
// A node starts a group only after every live heartbeatd peer has granted its claim, and grants a group to one claimant at a
// time. Otherwise several survivors would take the groups of a dead node.
package pergroup

import (
	"slices"
	"time"

	"example.org/classicha.git/heartbeatd/cluster/internal/mechanism/carrier"
	"example.org/classicha.git/heartbeatd/cluster/internal/mechanism/clone"
	"example.org/classicha.git/heartbeatd/cluster/internal/mechanism/eventlog"
	"example.org/classicha.git/heartbeatd/cluster/internal/mechanism/supervise"
	"example.org/classicha.git/heartbeatd/cluster/internal/policy"
	"example.org/classicha.git/heartbeatd/cluster/internal/policy/fitness"
	"example.org/classicha.git/heartbeatd/cluster/internal/safety/failover"
	"example.org/classicha.git/heartbeatd/cluster/internal/safety/gate"
	"example.org/classicha.git/heartbeatd/cluster/internal/settings"
	"example.org/classicha.git/heartbeatd/cluster/internal/state/groups"
	"example.org/classicha.git/heartbeatd/cluster/internal/state/lifecycle"
	"example.org/classicha.git/heartbeatd/cluster/internal/state/roster"
	"example.org/classicha.git/heartbeatd/cluster/internal/state/storage"
	"example.org/classicha.git/heartbeatd/cluster/internal/state/votes"
	"example.org/classicha.git/heartbeatd/cluster/model"
	"example.org/classicha.git/heartbeatd/wire/message"
	"example.org/classicha.git/internal/random"
)

// Outlet is what this package can request of the node.
type Outlet interface {
	AnnounceGroups(groups []int)
	Released(stuck []int)
	Send(m *message.Message)
}

// Policy tracks the owner of each group. Heartbeat 3.0.6 has no equivalent: there, every survivor takes a dead node's
// groups. A start needs this exchange:
//
//	unowned group, we are its first candidate --hbd_claim--> all
//	all --hbd_grant yes/no--> claimant; all yes: start it and report; one no: try later
//
// A node grants a group to one claimant at a time, and not while it knows, or cannot
// exclude, another owner; so two nodes that have a living node in common never both
// start it. Reports (type resource) carry the lists, with rsc_hold as the original's
// summary. auto_failback legacy counts as on.
type Policy struct {
	policy.Defaults

	cfg      *settings.Config
	clock    *model.Clock
	log      *eventlog.Log
	life     *lifecycle.State
	roster   *roster.Roster
	groups   *groups.Table
	votes    *votes.Tally
	storage  *storage.State
	failover *failover.Controller
	gate     *gate.Gate
	fitness  *fitness.Judge
	carriers *carrier.Tracker
	clones   *clone.Detector
	dice     *random.Source
	services *supervise.Supervisor
	out      Outlet

	names []string // names of the groups in messages: preferred node/key
	index map[string]int

	state    policy.Phase
	startsAt time.Time // when startup stops waiting for the peers' reports
	evalAt   time.Time
	placed   []group
	claimID  uint64
	askAt    time.Time // earliest time of the next request for reports
	reportAt time.Time // The results of the jobs that have ended are reported then.

	sentState  policy.Phase // The last report had this state
	sentFences [2]string    // and this fenceReport.
}

type Deps struct {
	Conf     *settings.Config
	Clock    *model.Clock
	Log      *eventlog.Log
	Life     *lifecycle.State
	Roster   *roster.Roster
	Groups   *groups.Table
	Votes    *votes.Tally
	Storage  *storage.State
	Failover *failover.Controller
	Gate     *gate.Gate
	Fitness  *fitness.Judge
	Carriers *carrier.Tracker
	Clones   *clone.Detector
	Dice     *random.Source
	Services *supervise.Supervisor
	Out      Outlet
}

// New returns the initial state.
func New(d Deps) *Policy {
	k := &Policy{cfg: d.Conf, clock: d.Clock, log: d.Log, life: d.Life, roster: d.Roster, groups: d.Groups, votes: d.Votes,
		storage: d.Storage, failover: d.Failover, gate: d.Gate, fitness: d.Fitness, carriers: d.Carriers, clones: d.Clones, dice: d.Dice,
		services: d.Services, out: d.Out,
		index: map[string]int{}, placed: make([]group, len(d.Conf.Groups))}
	k.nameGroups()
	return k
}

// group is the placement state of one group.
type group struct {
	held    bool // held by this node, from the last grant until its scripts have stopped
	took    bool // its owner was declared dead
	away    bool // released on purpose, so other nodes have priority
	lost    bool // its owner was declared dead and nobody has it yet
	pinned  bool // of two nodes: the peer gave it up on purpose, so it does not fail back
	busy    bool // a job for it is queued or runs
	offered *roster.Peer
	offerAt time.Time

	claim   uint64 // number of our pending claim, 0 none
	waiting map[*roster.Peer]bool
	claimAt time.Time
	retryAt time.Time

	sent groupReport // The peers have been sent this.

	grantee *roster.Peer // to whom we granted it

	last    *roster.Peer // who had it last, as far as we know, this node included
	lastGen uint64       // the generation of last at that time
	lastEnd time.Time    // when that incarnation was lost, or zero
}

const (
	evalEvery    = time.Second
	settleTime   = 10 * time.Second
	retryDelay   = 200 * time.Millisecond
	reportDelay  = 100 * time.Millisecond
	offerTimeout = 10 * time.Second
)

// heldAtRest reports whether this node holds the group, and is neither starting nor stopping it.
func (g *group) heldAtRest() bool { return g.held && !g.busy }

func (k *Policy) nameGroups() {
	seen := map[string]int{}
	for i, g := range k.cfg.Groups {
		name := g.Home + "/" + g.Key
		for seen[name]++; seen[name] > 1; seen[name]++ {
			name += "+"
		}
		k.names = append(k.names, name)
		k.index[name] = i
	}
}

// Restore continues with what the previous incarnation held.
func (k *Policy) Restore(saved model.Saved) {
	for i, g := range k.cfg.Groups {
		if saved.Runs(i, g.Key) || saved.Lines != nil && saved.Lines[i].Stopped {
			k.placed[i].held, k.placed[i].took = true, saved.Found
			k.noteOwner(k.roster.Self, i)
		}
		k.placed[i].away = slices.Contains(saved.Away, g.Key)
		k.placed[i].pinned = slices.Contains(saved.Pinned, g.Key)
		if slices.Contains(saved.Idle, g.Key) {
			k.placed[i].held = true // This is only a claim: another node may have had the group since.
		}
	}
}

func (k *Policy) Joined() {
	k.state = policy.Starting
	k.out.Send(message.New("t", "starting", model.FieldHeartbeatd, "1"))
	k.report("")
	k.startsAt = k.clock.Now.Add(settleTime)
	k.evalAt = k.clock.Now.Add(retryDelay)
}

func (k *Policy) has(p *roster.Peer, i int) bool {
	return p.Claims.Groups.Held != nil && p.Claims.Groups.Held[i]
}

// hasOrClaims reports whether the last report of p lists group i as held or as claimed.
func (k *Policy) hasOrClaims(p *roster.Peer, i int) bool {
	return k.has(p, i) || (p.Claims.Groups.Claims != nil && p.Claims.Groups.Claims[i])
}

// lacks reports whether the haresources of p is known not to have group i.
func (k *Policy) lacks(p *roster.Peer, i int) bool {
	return p.Claims.Groups.Others != nil && !p.Claims.Groups.Others[i] && !k.has(p, i)
}

// peerWithout returns a live peer whose haresources lacks group i, or nil. Such a peer would not grant a switchover.
func (k *Policy) peerWithout(i int) *roster.Peer {
	for _, p := range k.roster.Others {
		if p.Stays() && k.lacks(p, i) {
			return p
		}
	}
	return nil
}

func (k *Policy) soon() {
	if k.evalAt.IsZero() || k.evalAt.After(k.clock.Now) {
		k.evalAt = k.clock.Now
	}
}

// settle resolves the conflicts about groups that p holds too (policy.GivesWay). If tell is set, the winner repeats its claim,
// but at most once a second, because the loser answers with its own until its scripts have ended.
func (k *Policy) settle(p *roster.Peer, tell bool) {
	if k.state != policy.Stable || !p.Negotiates() {
		return
	}
	var kept []int
	for i := range k.placed {
		g := &k.placed[i]
		if !g.heldAtRest() || !k.has(p, i) {
			continue
		}
		switch lose := k.losesTo(p, i); {
		case lose && k.life.InMaintenance():
			g.held, g.took = false, false
		case lose && p.InMaintenance():
			k.log.Critf("both %s and %s run group %s: %s stops it, because %s is in maintenance mode", k.cfg.Node, p.Name, k.cfg.Groups[i].Label(), k.cfg.Node, p.Name)
			k.storage.GiveWay(i)
			k.release([]int{i}, nil)
		case k.life.InMaintenance(), p.InMaintenance():
		case lose && k.groups.Here[i].State == model.GroupStuck: // The stop has already failed.
		case lose:
			k.log.Critf("both %s and %s run group %s: %s stops it", k.cfg.Node, p.Name, k.cfg.Groups[i].Label(), k.cfg.Node)
			k.storage.GiveWay(i)
			k.release([]int{i}, nil)
		case tell:
			k.log.Rarely("both own a group", "both "+k.names[i], model.Crit, "both %s and %s run group %s: %s keeps it", k.cfg.Node, p.Name, k.cfg.Groups[i].Label(), k.cfg.Node)
			kept = append(kept, i)
		}
	}
	if len(kept) > 0 && !k.clock.Now.Before(p.NextClaimAt) {
		p.ClaimRepeated(k.clock.Now)
		k.out.AnnounceGroups(kept)
		k.report("")
	}
}

func (k *Policy) PeerReturned(p *roster.Peer) {
	p.Claims.ReturnedWithGroups()
	k.report("partition")
	k.soon()
}

func (k *Policy) PeerProved(p *roster.Peer) {
	if k.state != policy.Init && k.state != policy.Shutdown {
		k.report("partition")
	}
}

func (k *Policy) PeerRestarted(p *roster.Peer) {
	if k.pair() != nil {
		p.NoteRestart(k.clock.Now) // If the restart was unclean, classic takes over and resolves it.
	}
	for i := range k.placed {
		if g := &k.placed[i]; g.waiting[p] { // The new incarnation will not answer.
			k.dropClaim(g)
		}
		if g := &k.placed[i]; g.last == p && g.lastEnd.IsZero() {
			g.lastEnd = k.clock.Now.Add(-k.cfg.Deadtime)
		}
	}
	p.Claims.RestartedWithGroups()
	k.soon()
}

// MayHold is true unless p has shut down cleanly. Even if p held nothing when contact was lost, it may since have taken over
// from the nodes that it considers dead.
func (k *Policy) MayHold(p *roster.Peer) bool { return !p.ShutDown() }

func (k *Policy) TakeOver(p *roster.Peer) {
	p.Unclean.End()
	for i := range k.placed {
		g := &k.placed[i]
		if k.has(p, i) {
			g.lost = true
		}
		if g.last == p && g.lastEnd.IsZero() {
			g.lastEnd = p.LastStatus
		}
		if g.grantee == p {
			g.grantee = nil
			g.lost = true
		}
		if g.offered == p {
			g.offered = nil
		}
	}
	p.Claims.Forget()
	k.stopAwaiting(p)
	k.soon()
}

func (k *Policy) PeerLeft(p *roster.Peer) {
	p.Claims.ReleasedAllGroups()
	for i := range k.placed {
		g := &k.placed[i]
		if g.grantee == p {
			g.grantee = nil
		}
		if g.offered == p {
			g.offered = nil
		}
	}
	k.stopAwaiting(p)
	k.soon()
}

// losesTo reports whether this node must give up group i, which p holds too.
func (k *Policy) losesTo(p *roster.Peer, i int) bool {
	own, peers := k.storage.Clients(i)
	return policy.GivesWay(
		policy.Claim{Clients: own, Maintenance: k.life.InMaintenance(), Runs: k.groups.Here[i].State != model.GroupStopped, Outvotes: k.votes.Outvotes(p), Took: k.placed[i].took, Rank: k.rank(k.roster.Self, i)},
		policy.Claim{Clients: peers, Maintenance: p.InMaintenance(), Runs: k.roster.MayRunOn(p, i), Took: p.Claims.Groups.Took[i], Rank: k.rank(p, i)})
}

// groupReport is all that a report contains about one group.
type groupReport struct {
	held, took, away, failed, claimed bool
	offered                           *roster.Peer
}
