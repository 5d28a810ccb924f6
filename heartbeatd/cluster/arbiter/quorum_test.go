package arbiter

import (
	"strings"
	"testing"
	"time"

	"example.org/classicha.git/heartbeatd/cluster/quorum"
)

var (
	present = time.Unix(1000, 0)

	stateBoth      = quorum.Mind{Word: quorum.Both}
	stateAlone     = quorum.Mind{Word: quorum.Alone}
	stateOut       = quorum.Mind{Word: quorum.Out}
	stateNoWitness = quorum.Mind{Word: quorum.Both, Level: quorum.Nobody}
)

func inSeconds(s float64) time.Time { return present.Add(time.Duration(s * float64(time.Second))) }

func quorumIn(state quorum.Mind) Quorum {
	return Quorum{Enforced: true, Witness: true, State: state}
}

// variant is a row of a decision table: a change of the evidence, and the verdict that must follow.
type variant[E any, V comparable] struct {
	name   string
	change func(*E)
	want   V
}

func checkVariants[V comparable, E interface{ Decide() Decision[V] }](t *testing.T, base E, rows []variant[E, V]) {
	t.Helper()
	for _, row := range rows {
		e := base
		row.change(&e)
		if got := e.Decide(); got.Verdict != row.want {
			t.Errorf("%s: got %+v, want the verdict %v", row.name, got, row.want)
		}
	}
}

func TestFailoverDecide(t *testing.T) {
	type e = Failover
	base := e{Loss: Loss{Quorum: quorumIn(stateAlone), Now: present, StoppedBy: inSeconds(1)}, MayHold: true}
	checkVariants(t, base, []variant[e, FailoverVerdict]{
		{"the stop time runs", func(*e) {}, AwaitQuorum},
		{"the stop time is over", func(f *e) { f.StoppedBy = present }, TakeStopped},
		{"it is over, without the vote", func(f *e) { f.StoppedBy, f.State = present, stateBoth }, AwaitQuorum},
		{"it is over during a fence operation", func(f *e) { f.StoppedBy, f.FenceDevice, f.Fence = present, true, Fencing }, TakeStopped},
		{"a fence device", func(f *e) { f.FenceDevice = true }, FenceFirst},
		{"a fence device, without the vote", func(f *e) { f.FenceDevice, f.State = true, stateBoth }, AwaitQuorum},
		{"a fence device instead of the witness", func(f *e) { f.FenceDevice, f.State, f.Joined = true, stateNoWitness, true }, FenceFirst},
		{"the same, and already off", func(f *e) { f.FenceDevice, f.State, f.Joined, f.Off = true, stateNoWitness, true, KnownOff }, AwaitQuorum},
		{"a pending operation", func(f *e) { f.FenceDevice, f.Fence = true, Fencing }, AwaitOwnFence},
		{"another node fences", func(f *e) { f.FenceDevice, f.Delegated = true, true }, AwaitFenceResult},
		{"the peer has restarted", func(f *e) { f.FenceDevice, f.Returning = true, true }, AwaitQuorum},
		{"fenced", func(f *e) { f.Fence = Fenced }, TakeFenced},
		{"fenced, but not alone yet", func(f *e) { f.Fence, f.State = Fenced, stateBoth }, AwaitQuorum},
		{"a goodbye", func(f *e) { f.Goodbye = true }, TakeReleased},
		{"a goodbye, but not alone yet", func(f *e) { f.Goodbye, f.State = true, stateBoth }, AwaitQuorum},
		{"an idle peer", func(f *e) { f.MayHold = false }, NothingToTake},
		{"no protection", func(f *e) { f.Enforced = false }, TakeUnprotected},
		{"joining", func(f *e) { f.Mode = Passive }, NoFailover},
		{"stopping", func(f *e) { f.Mode = Stopping }, NoFailover},
		{"wait_for_peer", func(f *e) { f.Awaited = true }, AwaitPeer},
		{"an unmanaged peer", func(f *e) { f.Unmanaged, f.StoppedBy = true, present }, LeaveUnmanaged},
		{"maintenance", func(f *e) { f.Mode, f.StoppedBy = Maintenance, present }, InMaintenance},
		{"maintenance beside a third node", func(f *e) { f.Mode, f.Grants = Maintenance, true }, AwaitQuorum},
		{"the same after the stop time", func(f *e) { f.Mode, f.Grants, f.StoppedBy = Maintenance, true, present }, LetOthersTake},
	})
	for want, change := range map[string]func(*e){
		"has not expired":  func(*e) {},
		"has not promised": func(f *e) { f.StoppedBy = time.Time{} },
		"has no quorum":    func(f *e) { f.State = stateNoWitness },
	} {
		f := base
		change(&f)
		if got := f.Decide().Reason; !strings.Contains(string(got), want) {
			t.Errorf("got the reason %q, want %q", got, want)
		}
	}
}

func TestVoteDecide(t *testing.T) {
	type e = Vote
	base := e{Candidate: Candidate{Active: true}, Now: present, Keepalive: time.Second, Deadtime: 3 * time.Second, State: stateBoth, DeadAt: present}
	checkVariants(t, base, []variant[e, VoteVerdict]{
		{"the active node", func(*e) {}, RequestVote},
		{"in maintenance mode", func(v *e) { v.Maintenance = true }, RequestVote},
		{"without data", func(v *e) { v.Futile = true }, WatchWitness},
		{"without clients", func(v *e) { v.CutOff, v.Now = true, inSeconds(3) }, AwaitTurn},
		{"without clients, before it must stop", func(v *e) { v.CutOff, v.StopAt = true, inSeconds(1) }, RequestVote},
		{"without clients, beside a standby that has just started", func(v *e) { v.CutOff, v.StopAt, v.PeerTurnEnd = true, inSeconds(1), inSeconds(2) }, AwaitTurn},
		{"with clients, beside a standby that has just started", func(v *e) { v.PeerTurnEnd = inSeconds(2) }, RequestVote},
		{"without clients, before it pauses", func(v *e) { v.CutOff, v.StopAt, v.Pauses = true, inSeconds(1), true }, AwaitTurn},
		{"it receives nothing", func(v *e) { v.Deaf = true }, SeekWitness},
		{"both are active", func(v *e) { v.Rivalry = RivalUntilStop }, RequestVote},
		{"both are active during an outage", func(v *e) { v.Rivalry, v.Silent = RivalUntilStop, true }, SeekWitness},
		{"both are paused after an outage", func(v *e) { v.Rivalry, v.BackAt, v.StopAt = RivalWhilePaused, present, present }, AwaitTurn},
		{"the peer has not returned", func(v *e) { v.Rivalry, v.BackAt = RivalWhilePaused, inSeconds(-3) }, RequestVote},
		{"both would have to stop", func(v *e) { v.Rivalry, v.BackAt, v.StopAt = RivalUntilStop, present, inSeconds(1) }, RequestVote},
		{"the standby", func(v *e) { v.Active = false }, AwaitTurn},
		{"the standby's turn", func(v *e) { v.Active, v.Now = false, inSeconds(2) }, RequestVote},
		{"a standby that has just started", func(v *e) { v.Active, v.Now, v.PeerLag = false, inSeconds(3), 2*time.Second }, AwaitTurn},
		{"the standby in maintenance mode", func(v *e) { v.Active, v.Now, v.Maintenance = false, inSeconds(2), true }, WatchWitness},
		{"the standby during an outage", func(v *e) { v.Active, v.Silent = false, true }, SeekWitness},
		{"the standby after an outage", func(v *e) { v.Active, v.Now, v.BackAt = false, inSeconds(9), inSeconds(7) }, AwaitTurn},
		{"the standby after a goodbye", func(v *e) { v.Active, v.Left = false, true }, RequestVote},
		{"a live peer", func(v *e) { v.DeadAt = time.Time{} }, WatchWitness},
		{"a late peer", func(v *e) { v.DeadAt, v.LastCall = time.Time{}, present }, RequestVote},
		{"a late peer, without data", func(v *e) { v.DeadAt, v.LastCall, v.Futile = time.Time{}, present, true }, WatchWitness},
		{"a peer that does not bar itself", func(v *e) { v.DeadAt, v.Blocked = time.Time{}, true }, RequestVote},
		{"the peer is back", func(v *e) { v.DeadAt, v.Agreed, v.Holds = time.Time{}, true, true }, ReturnVote},
		{"alone", func(v *e) { v.State = stateAlone }, RenewVote},
		{"out", func(v *e) { v.State = stateOut }, WatchWitness},
		{"the witness is not in use", func(v *e) { v.State = stateNoWitness }, WatchWitness},
	})
}

func TestBallotDecide(t *testing.T) {
	type e = Ballot
	checkVariants(t, e{Vote: Vote{Now: present, State: stateBoth, DeadAt: present}, Taken: true}, []variant[e, BallotVerdict]{
		{"the peer was first", func(*e) {}, VoteLost},
		{"this node was first", func(b *e) { b.Holds = true }, VoteWon},
		{"the witness cannot vote", func(b *e) { b.Taken = false }, Undecided},
		{"the peer has returned", func(b *e) { b.Holds, b.DeadAt = true, time.Time{} }, Undecided},
		{"this node has resigned", func(b *e) { b.Holds, b.State = true, stateOut }, Undecided},
		{"a renewal", func(b *e) { b.Holds, b.State = true, stateAlone }, VoteConfirmed},
		{"the fenced peer had the vote", func(b *e) { b.State = stateAlone }, Undecided},
		{"the witness has voted twice", func(b *e) { b.State, b.Held = stateAlone, true }, VoteRevoked},
	})
}

func TestAgreementDecide(t *testing.T) {
	type e = Agreement
	checkVariants(t, e{State: stateAlone, Peer: stateOut, InContact: true, Confirmed: true, WitnessUsable: true}, []variant[e, quorum.Mind]{
		{"the peer is back", func(*e) {}, stateBoth},
		{"no contact", func(a *e) { a.InContact = false }, stateAlone},
		{"no confirmation", func(a *e) { a.Confirmed = false }, stateAlone},
		{"no confirmation when the witness returns", func(a *e) { a.State, a.Peer, a.First, a.Confirmed = stateNoWitness, stateNoWitness, true, false }, stateNoWitness},
		{"the peer overrates its copy", func(a *e) { a.PeerOverratesCopy = true }, stateAlone},
		{"the peer has continued alone", func(a *e) { a.State, a.Peer = stateBoth, stateAlone }, stateOut},
		{"a fenced peer", func(a *e) { a.InContact, a.State, a.Off = false, stateBoth, KnownOff }, stateAlone},
		{"a fenced peer that was alone", func(a *e) { a.InContact, a.State, a.Off = false, stateOut, KnownOff }, stateOut},
		{"a peer that has reset itself", func(a *e) { a.InContact, a.State, a.Peer, a.PeerReset = false, stateBoth, stateBoth, true }, stateBoth},
		{"the same without the witness", func(a *e) { a.InContact, a.State, a.Peer, a.PeerReset = false, stateNoWitness, stateNoWitness, true }, stateNoWitness.Won()},
		{"the sole owner still needs the vote", func(a *e) { a.InContact, a.State, a.SoleOwner = false, stateBoth, true }, stateBoth},
		{"the sole owner without the witness", func(a *e) { a.InContact, a.State, a.SoleOwner = false, stateNoWitness, true }, stateNoWitness.Won()},
		{"the operator overrides that", func(a *e) { a.InContact, a.State, a.Off = false, stateOut, DeclaredOff }, stateAlone},
	})
}

func TestGoodbyeDecide(t *testing.T) {
	type e = Goodbye
	checkVariants(t, e{State: stateBoth}, []variant[e, GoodbyeVerdict]{
		{"the write runs", func(g *e) { g.WitnessAnswers = true }, AwaitDisk},
		{"it has ended", func(g *e) { g.Stored = true }, SendGoodbye},
		{"it hangs", func(g *e) { g.DiskSlow = true }, AwaitDisk},
		{"the witness can replace it", func(g *e) { g.DiskSlow, g.WitnessAnswers = true, true }, SendGoodbye},
		{"out is not on disk", func(g *e) { g.Overdue, g.State = true, stateOut }, LeaveSilently},
	})
}

func TestStopDecide(t *testing.T) {
	type e = Stop
	base := e{Quorum: quorumIn(stateBoth), Now: present, Begin: inSeconds(-1), Limit: inSeconds(2), Keepalive: time.Second, Pausable: PausableNow, Confirmed: true}
	checkVariants(t, base, []variant[e, StopVerdict]{
		{"cut off", func(*e) {}, PauseGroups},
		{"not yet", func(s *e) { s.Begin = inSeconds(1) }, NoChange},
		{"with the vote", func(s *e) { s.State, s.Limit = stateAlone, present }, NoChange},
		{"the peer cannot take over", func(s *e) { s.PeerBarred = true }, ExtendStopTime},
		{"it has the vote all the same", func(s *e) { s.PeerBarred, s.State = true, stateOut }, StopGroups},
		{"a job may still end", func(s *e) { s.Pausable, s.Begin = PausableAfterJob, inSeconds(-0.5) }, NoChange},
		{"it takes too long", func(s *e) { s.Pausable = PausableAfterJob }, StopGroups},
		{"no pause is possible", func(s *e) { s.Pausable = NotPausable }, StopGroups},
		{"the state is not confirmed", func(s *e) { s.Confirmed = false }, StopGroups},
		{"the vote is lost", func(s *e) { s.Begin, s.State, s.PeerDead = inSeconds(1), stateOut, true }, StopGroups},
		{"the stop runs", func(s *e) { s.Stopping = true }, NoChange},
		{"the pause takes too long", func(s *e) { s.Pause, s.Limit = Pausing, inSeconds(0.9) }, ResetMachine},
		{"paused", func(s *e) { s.Pause, s.Limit = Paused, present }, NoChange},
		{"paused, with the vote", func(s *e) { s.Pause, s.State = Paused, stateAlone }, ResumeGroups},
		{"paused, and the peer is back", func(s *e) { s.Pause, s.Agreed, s.Begin = Paused, true, inSeconds(1) }, ResumeGroups},
		{"paused, and the peer has won", func(s *e) { s.Pause, s.PeerAlone = Paused, true }, ResetMachine},
		{"paused with a connected mirror", func(s *e) { s.Pause, s.Blocking = Paused, true }, ResetMachine},
		{"overtaken", func(s *e) { s.Pause, s.State = Overtaken, stateAlone }, ResetMachine},
	})
}
