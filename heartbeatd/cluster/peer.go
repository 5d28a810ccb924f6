package cluster

import (
	"time"

	"example.org/classicha.git/heartbeatd/cluster/internal/transport"
)

// peer is a member as this node sees it, itself included.
type peer struct {
	transport.Peer // its generation, its sequence numbers, and whether it has answered the replay challenge

	name  string
	index int // place in ha.cf
	ping  bool

	uuid    [16]byte
	hasUUID bool
	ours    bool // runs this program: it marks its messages

	status      Status
	announced   bool   // its status was told to scripts and clients
	heard       bool   // something verified came from it in this run
	declared    bool   // we declared it dead
	declaredGen uint64 // its generation then
	statusSeq   uint64 // number of its newest status
	formerSeq   uint64 // and of the one before
	ipfailSeq   uint64
	lastStatus  time.Time
	restartedAt time.Time // when it was seen to begin a new run
	activeAt    time.Time // since when it is active, without the time in maintenance
	stillAt     time.Time // that began then
	heardAt     time.Time // when something came that was not there before, a status or not
	suspected   time.Time // lastStatus at the last Suspect
	wasReset    bool      // since it was declared dead
	resetAt     time.Time
	resetGen    uint64        // the run that this was for; 0: we never heard it
	dt          time.Duration // its announced deadtime; 0 before its first status
	graceUntil  time.Time     // after a pause of our own: not declared dead before
	graces      int           // pauses of our own since its last status
	links       []link

	vote       vote
	remembered Promise   // on the disk
	told       time.Time // that a group is ours and not p's: not again before

	picture    peerPicture
	serves     bool      // something runs there, as it told last
	beganAt    time.Time // since when
	shotAt     time.Time // when this node last began to reset it
	stoppedAt  time.Time // when that ended
	knowsMaint bool      // it tells whether it is in maintenance
	refused    refusal
	fencing    fenceTarget
	claimants  claimants

	res  peerResources
	prev endedRun // the run before this one, if we knew it
}

type endedRun struct {
	gen  uint64
	ours bool
}

// peerResources is what a peer said of its resources.
type peerResources struct {
	known     bool // a report came since it started
	holds     Class
	took      Class    // ours only: classes it holds because it declared us dead
	failed    []string // ours only: keys of groups that could not be started there
	stable    bool
	mayHold   bool // it may run something although it reports none: it is releasing
	everHeld  bool
	left      bool   // shutdone: it released everything and stops
	recovered bool   // dead, and nothing of it can run any more: fenced, or it need not be
	leaving   bool   // info=shutdown: it is releasing everything
	seq       uint64 // number of the newest report: older ones that arrive later say nothing
	many      manyView

	lost    Class     // what an earlier run may have left running without knowing it (doubt.go)
	lostGen uint64    // the last run that may have
	lostAt  time.Time // when the new run must have said what it holds
}

type link struct {
	name string
	up   bool
	last time.Time
	linkHealth
}

// alive: it is a member as far as we know.
func (p *peer) alive() bool { return p.heard && p.status != StatusDead }

// declaredDead: it was dead, and has not been heard since.
func (p *peer) declaredDead() bool { return p.status == StatusDead && p.declared }

func (p *peer) active() bool { return p.heard && p.status == StatusActive }

func (p *peer) link(name string) *link {
	for i := range p.links {
		if p.links[i].name == name {
			return &p.links[i]
		}
	}
	return nil
}

// wasHeard reports whether a verified message has come from p since this daemon started.
func (p *peer) wasHeard() bool { return p.heard }

// shutDown reports whether p has released all its groups and announced that its daemon exits.
func (p *peer) shutDown() bool { return p.res.left }

// hasReported reports whether the current incarnation of p has reported which groups it holds.
func (p *peer) hasReported() bool { return p.res.known }
