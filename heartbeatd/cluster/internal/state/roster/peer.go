package roster

import (
	"net/netip"
	"strings"
	"time"

	"example.org/classicha.git/heartbeatd/cluster/internal/mechanism/fencing"
	"example.org/classicha.git/heartbeatd/cluster/internal/mechanism/linkhealth"
	"example.org/classicha.git/heartbeatd/cluster/internal/mechanism/member"
	"example.org/classicha.git/heartbeatd/cluster/internal/mechanism/transport"
	"example.org/classicha.git/heartbeatd/cluster/model"
	"example.org/classicha.git/heartbeatd/wire/message"
)

// FenceTarget is what this node knows about the fencing of one node, and by it.
type FenceTarget struct {
	fencing.Target
	FencedAt  time.Time // when this node fenced it in its current death; zero: it did not
	HeardAt   time.Time // If it is after FencedAt, the first status since then arrived at this time.
	FencedGen uint64    // the incarnation that was fenced; 0: it was never heard
	Targets   []string  // the nodes that it is fencing, according to its last status

	CutOff      bool // This node lost its clients together with that node.
	DeclaredOff bool // The operator has confirmed its current death.
}

// Peer is a member as this node sees it, itself included.
type Peer struct {
	transport.Peer // its generation, its sequence numbers, and whether it has answered the replay challenge
	member.Member  // its life cycle, and the fence operation that is pending against it

	Name  string
	Index int // place in ha.cf
	Ping  bool

	UUID       [16]byte
	HasUUID    bool
	Heartbeatd bool // It runs heartbeatd: its messages have model.FieldHeartbeatd.

	Status        model.Status
	Announced     bool   // Scripts and clients have been notified of its status.
	DeclaredGen   uint64 // its generation when it was last declared dead
	ReportSeq     uint64 // number of its newest report: older ones that arrive later are ignored
	StatusSeq     uint64 // number of its newest status
	FormerSeq     uint64 // number of the status before that
	LastStatus    time.Time
	RestartedAt   time.Time     // when its new incarnation was first seen
	ActiveAt      time.Time     // since when it is active, not counting time in maintenance mode
	maintenanceAt time.Time     // since when maintenance mode has suspended that count
	HeardAt       time.Time     // when its last new packet of any type arrived
	Deadtime      time.Duration // its announced deadtime; 0 before its first status
	GraceUntil    time.Time     // After a suspension of this node, it is not declared dead before this time.
	Graces        int           // suspensions of this node since its last status
	Links         []Link

	LongestSilence time.Duration // See Roster.NoteSilence.

	NextClaimAt time.Time // This node does not repeat a claim of ownership to it before this time.

	Report           Report
	Serves           bool      // Its last report shows a group that may run.
	BeganAt          time.Time // when Serves last became true
	StoppedAt        time.Time // when Serves last became false
	GivesWay         bool      // Its last status says that it resets itself (selfstop.Guard.GiveWay).
	KnowsMaintenance bool      // It reports whether it is in maintenance mode.
	Fencing          FenceTarget

	Pieces       transport.Assembler
	BeforeReload member.State // This is Down or Lost if the previous incarnation had declared it dead.
	SigningKey   int          // Its newest status was signed with the key of this number.

	Stopped  StoppedReport
	Claims   Claims
	Unclean  UncleanRestart
	Previous Incarnation // its previous incarnation, if known
}

type Incarnation struct {
	Gen        uint64
	Heartbeatd bool
}

type Link struct {
	Name   string
	Up     bool
	Last   time.Time
	From   netip.Addr // The last packet came from this address, if that is known.
	Health *linkhealth.Health
}

// UnheardSinceReload reports whether p had this state before the reload, and has not been heard since.
func (p *Peer) UnheardSinceReload(state member.State) bool {
	return p.BeforeReload == state && !p.WasHeard()
}

// FencedHere reports whether this node has fenced the current incarnation of p since it last declared it dead.
func (p *Peer) FencedHere() bool {
	return !p.Fencing.FencedAt.IsZero() && p.Fencing.FencedGen == p.Generation()
}

// FencePending reports whether a fence operation against p runs or waits.
func (p *Peer) FencePending() bool { return p.Fence() != nil }

// FencedByOther reports whether another node has reported fencing p, and no status of p has arrived since.
func (p *Peer) FencedByOther() bool {
	at := p.Claims.Groups.FencedAt
	return !at.IsZero() && !p.LastStatus.After(at)
}

// Alive reports whether p has been heard and is not dead.
func (p *Peer) Alive() bool { return p.WasHeard() && p.Status != model.StatusDead }

// DeclaredDead reports whether p has been declared dead and has not returned since.
func (p *Peer) DeclaredDead() bool { return p.State().Dead() }

func (p *Peer) Active() bool { return p.WasHeard() && p.Status == model.StatusActive }

func (p *Peer) Link(name string) *Link {
	for i := range p.Links {
		if p.Links[i].Name == name {
			return &p.Links[i]
		}
	}
	return nil
}

// ShutDown reports whether p has released all its groups and announced that its daemon exits.
func (p *Peer) ShutDown() bool { return p.State().ShutDown() }

// HasReported reports whether the current incarnation of p has reported which groups it holds.
func (p *Peer) HasReported() bool { return p.Claims.Known }

// Stays reports whether p is alive and has not completed a graceful stop.
func (p *Peer) Stays() bool { return p.Alive() && !p.ShutDown() }

// Leaving reports whether p has begun or completed a graceful stop.
func (p *Peer) Leaving() bool { return p.State().Leaving() }

// RunsNothing reports whether p has stopped gracefully, or is dead and has been fenced or need not be.
func (p *Peer) RunsNothing() bool { return p.State().RunsNothing() }

// Ready reports whether p is active, has reported a stable state, and is not stopping.
func (p *Peer) Ready() bool { return p.Active() && p.Settled() }

// Settled reports whether p has reported a stable state and is not stopping.
func (p *Peer) Settled() bool { return p.ReportsStable() && !p.Leaving() }

// Negotiates reports whether ownership can be agreed with p by heartbeatd's rules: p runs heartbeatd, has reported what
// it holds, and is not stopping.
func (p *Peer) Negotiates() bool { return p.Heartbeatd && p.HasReported() && !p.Leaving() }

// ReportIsMissing reports whether p runs heartbeatd and may hold groups, but has not reported which.
func (p *Peer) ReportIsMissing() bool { return p.Heartbeatd && !p.HasReported() && !p.ShutDown() }

// TakesUnowned reports whether p starts groups that have no owner by itself. Heartbeat 3.0.6 does not, and neither does
// a node in maintenance mode.
func (p *Peer) TakesUnowned() bool { return p.Heartbeatd && !p.InMaintenance() }

// ReportsStable reports whether the current report of p says that none of its resources are in transition.
func (p *Peer) ReportsStable() bool { return p.Claims.Known && p.Claims.Stable }

// HoldsStably reports whether p has reported a stable state in which it holds one of the classes, as seen from this node.
func (p *Peer) HoldsStably(cl model.Class) bool {
	return p.ReportsStable() && p.Claims.Holds.Swap()&cl != 0
}

// Available reports whether p is active and not in maintenance mode, so that it can be given groups.
func (p *Peer) Available() bool { return p.Active() && !p.InMaintenance() }

// Failed reports whether p has been declared dead without having completed a graceful stop.
func (p *Peer) Failed() bool { return p.DeclaredDead() && !p.ShutDown() }

// OwesReport reports whether a report of p may have been lost: it has sent none, or is a heartbeatd node in a transition.
func (p *Peer) OwesReport() bool {
	if !p.HasReported() {
		return true
	}
	return p.Heartbeatd && !p.Claims.Stable && !p.Leaving()
}

// FencesAfterDelay reports whether p, if it is alive behind a partition, fences this node once its stonith_delay is over.
func (p *Peer) FencesAfterDelay() bool {
	return p.Report.DelaysFencing && !p.ShutDown() && !p.InMaintenance()
}

func (p *Peer) NoteKey(keys *message.Keys, info message.Info) {
	if p.SigningKey = info.KeyNum; info.FallbackKey {
		p.SigningKey = keys.Current
	}
}

// AwaitsBoot reports whether this node has powered p on, and has not heard it since.
func (p *Peer) AwaitsBoot() bool { return !p.Ping && p.Fencing.Booting() }

// Unmanaged reports whether the daemon of p was stopped in maintenance mode, and has left its services running.
func (p *Peer) Unmanaged() bool { return p.Report.Maintenance.Left }

// HeardBeside reports whether p was heard on another link well after it was last heard on l. Then l has failed, and not p.
func (p *Peer) HeardBeside(l *Link, margin time.Duration) bool {
	for i := range p.Links {
		if o := &p.Links[i]; o != l && o.Up && o.Last.Sub(l.Last) > margin {
			return true
		}
	}
	return false
}

// InMaintenance reports whether p has reported maintenance mode.
func (p *Peer) InMaintenance() bool { return p.Report.Maintenance.On() }

// Unfenced reports whether p is dead but may still run groups. An unmanaged peer does not count.
func (p *Peer) Unfenced() bool {
	return p.State().Unfenced() && !p.Unmanaged()
}

// ReceiveStopped lets a message that may be a replay prevent a start, but not allow one.
func (p *Peer) ReceiveStopped(m *message.Message) {
	was := p.Stopped
	is := StoppedReport{p.Generation(), model.SeqOf(m), strings.Fields(m.Get(FieldStopped)), strings.Fields(m.Get(FieldParked))}
	if is.generation == was.generation && is.seq < was.seq {
		return
	}
	if p.Proved() || len(was.Lines)+len(was.Parked) == 0 {
		p.Stopped = is
	}
}
