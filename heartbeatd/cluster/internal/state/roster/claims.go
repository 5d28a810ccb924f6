package roster

import (
	"time"

	"example.org/classicha.git/heartbeatd/cluster/model"
)

// GroupClaims is what a peer has reported about each group.
type GroupClaims struct {
	Held, Took, Away, Failed, Claims []bool
	Others                           []bool    // it has the group in its haresources, and does not hold it
	Offers                           []string  // to which node the group is reserved
	FencedAt                         time.Time // when another node reported fencing it, before this node declared it dead
}

// Claims is what a peer has reported about its resources. The policy reads the reports, and decides how much of
// them stays valid when the peer's state changes.
type Claims struct {
	Known    bool // The current incarnation has sent a report, and no partition has ended since.
	Stable   bool // The peer has reported that none of its resources are in transition.
	Holds    model.Class
	Took     model.Class // A heartbeatd peer holds these classes because it has declared this node dead.
	Failed   []string    // These are the keys of the groups that a heartbeatd peer could not start.
	MayHold  bool        // The peer may run something although it reports nothing, because it is releasing it.
	EverHeld bool
	Groups   GroupClaims
}

// Forget discards everything that the peer has reported.
func (r *Claims) Forget() { *r = Claims{} }

// HoldsNothing reports whether the peer neither holds a class nor may still be releasing one.
func (r *Claims) HoldsNothing() bool { return r.Holds == model.HoldNone && !r.MayHold }

// Reported takes the claims that a policy has read from a report.
func (r *Claims) Reported(next Claims) { *r = next }

// These methods keep a part of the claims when the peer's state changes. Whatever is unknown may be held, so only a
// report, a graceful stop or a failover makes Known or Stable true.

func (r *Claims) InTransition() { r.Stable = false }
func (r *Claims) Expire()       { r.Known, r.Stable = false, false }
func (r *Claims) Starting()     { r.Known, r.Stable, r.Holds = false, false, model.HoldNone }
func (r *Claims) ReturnedWithClasses() {
	r.Known, r.Stable, r.Holds, r.MayHold = false, false, model.HoldNone, true
}
func (r *Claims) ReturnedWithGroups() {
	r.Known, r.Stable, r.Groups.FencedAt = false, false, time.Time{}
}
func (r *Claims) RestartedWithClasses()           { *r = Claims{MayHold: !r.HoldsNothing()} }
func (r *Claims) RestartedWithGroups()            { *r = Claims{Groups: GroupClaims{Held: r.Groups.Held}} }
func (r *Claims) PolicyChanged()                  { *r = Claims{MayHold: true} }
func (r *Claims) ClassesTakenOver()               { *r = Claims{Stable: true} }
func (r *Claims) ReleasedAllClasses()             { *r = Claims{Known: true, Stable: true} }
func (r *Claims) ReleasedAllGroups()              { *r = Claims{Known: true} }
func (r *Claims) Released(c model.Class)          { r.Holds &^= c }
func (r *Claims) Acquired(c model.Class)          { r.Holds, r.MayHold, r.EverHeld = r.Holds|c, true, true }
func (r *Claims) NoteFencedByOther(now time.Time) { r.Groups.FencedAt = now }

// StillHolds is for a Heartbeat 3.0.6 peer that has not noticed a partition, and so does not report again.
func (r *Claims) StillHolds(c model.Class) {
	r.Known, r.Stable, r.Holds, r.MayHold = true, true, c, c != model.HoldNone
}
