package cluster

import (
	"time"

	"example.org/classicha.git/heartbeatd/internal/arbiter"
	"example.org/classicha.git/heartbeatd/message"
)

// policy decides who runs the groups. The node calls it with facts about the peers
// and with resource messages; it answers with messages and jobs.
type policy interface {
	commUp()                                                   // we are active
	proved(p *peer)                                            // p answered us: what it says from now on is of the present
	becameActive(p *peer)                                      // p says st=active
	restarted(p *peer)                                         // p runs with a higher generation
	returned(p *peer)                                          // p was declared dead, but is alive in the same run
	takeOver(p *peer)                                          // p is dead and fenced, or need not be
	waitReset(p *peer)                                         // p is dead, and another node resets it
	notReset(p *peer)                                          // p was taken for reset, and lives
	wasReset(p *peer, gen uint64)                              // its run gen was reset, and p is up again in another run
	mayHold(p *peer) bool                                      // p, if it is not really dead, may run something
	mayRun(p *peer, group int) bool                            // p may run the group now, so the gate must not start it here
	permits(group int) bool                                    // the configuration allows the group on this node
	mayAsk() bool                                              // a standby request may be sent now
	left(p *peer)                                              // p released everything and stops
	starting(p *peer, m *message.Message)                      // also our own
	resource(p *peer, m *message.Message)                      // also our own
	ask(p *peer, m *message.Message)                           // ask_resources, also our own
	takeoverRequest(p *peer, m *message.Message)               // hb_takeover run on p
	fencedBy(p *peer, m *message.Message)                      // stonith message, also our own
	message(p *peer, t string, m *message.Message) (mine bool) // any other type
	whose(group int) (w whose, owner string)                   // who may start it now
	keeps(group int) bool                                      // it has run here, and we restarted in place
	tookOver(group int) bool                                   // this node has it because its owner seemed dead
	startAgain(g int) (done bool)                              // the cause of its failed start has passed
	startedByHand(failed []int)                                // somebody had groups of ours started
	couldLeave(group int) bool                                 // another node may have a group that runs here, now
	leave(group int)                                           // it shall; those of together go with it
	together(group int) []int
	givable(class Class) (holds, now bool) // whether this node holds groups of the class, and can hand them over now
	returns(group int) bool                // it goes home by itself
	offered(group int) bool                // no other node is asked to take it, should it not start here
	moving() bool                          // a hand-over is under way
	rest()                                 // maintenance begins
	resume()                               // it is over: what does not run of ours is started
	asFound()                              // it is over before communication is up: only what runs is ours
	aside(p *peer)                         // p is dead, and this node takes nothing from it
	stop()                                 // graceful stop: release everything, then n.released
	idle() bool                            // nothing is in motion: a reload may happen
	saved() Saved
	timers()
	next() time.Time
	view(v *View)
	recoverer(p *peer) bool        // this node is the one that fences p
	patience(p *peer) arbiter.Rank // and waits so many delays before it does (duel.go)
}

// base has the answers of a policy that does not care.
type base struct{}

func (base) commUp()                                                   {}
func (base) proved(p *peer)                                            {}
func (base) becameActive(p *peer)                                      {}
func (base) restarted(p *peer)                                         {}
func (base) returned(p *peer)                                          {}
func (base) takeOver(p *peer)                                          {}
func (base) waitReset(p *peer)                                         {}
func (base) notReset(p *peer)                                          {}
func (base) wasReset(p *peer, gen uint64)                              {}
func (base) mayRun(*peer, int) bool                                    { return true }
func (base) permits(int) bool                                          { return true }
func (base) mayAsk() bool                                              { return true }
func (base) left(p *peer)                                              {}
func (base) starting(p *peer, m *message.Message)                      {}
func (base) resource(p *peer, m *message.Message)                      {}
func (base) ask(p *peer, m *message.Message)                           {}
func (base) takeoverRequest(p *peer, m *message.Message)               {}
func (base) fencedBy(p *peer, m *message.Message)                      {}
func (base) message(p *peer, t string, m *message.Message) (mine bool) { return false }
func (base) whose(int) (whose, string)                                 { return unsettled, "" }
func (base) tookOver(int) bool                                         { return false }
func (base) keeps(int) bool                                            { return true }
func (base) startedByHand([]int)                                       {}
func (base) couldLeave(int) bool                                       { return false }
func (base) leave(int)                                                 {}
func (base) together(g int) []int                                      { return []int{g} }
func (base) givable(Class) (holds, now bool)                           { return false, false }
func (base) returns(int) bool                                          { return false }
func (base) offered(int) bool                                          { return false }
func (base) moving() bool                                              { return false }
func (base) rest()                                                     {}
func (base) resume()                                                   {}
func (base) asFound()                                                  {}
func (base) aside(*peer)                                               {}
func (base) idle() bool                                                { return true }
func (base) saved() Saved                                              { return Saved{} }
func (base) timers()                                                   {}
func (base) next() (t time.Time)                                       { return t }
func (base) recoverer(p *peer) bool                                    { return true }
func (base) patience(p *peer) arbiter.Rank                             { return 0 }

// unmanaged is the policy of -M: this daemon starts and stops nothing.
type unmanaged struct {
	base
	n *Node
}

func (u *unmanaged) stop()                { u.n.released(nil) }
func (u *unmanaged) view(v *View)         { v.Holds, v.Stable, v.ResState = "none", true, "unmanaged" }
func (u *unmanaged) mayHold(*peer) bool   { return false }
func (u *unmanaged) recoverer(*peer) bool { return false }

func (u *unmanaged) starting(p *peer, m *message.Message) {
	if p != u.n.self {
		u.n.send(message.New("t", "resource", "rsc_hold", "none", "rtype", "full", "isstable", "1"))
	}
}

// newReport begins the message in which a node of ours says what it holds.
func newReport(held Class, stable bool, info string) *message.Message {
	m := message.New("t", "resource", "rsc_hold", held.String(), "rtype", "full", "isstable", "0")
	if stable {
		m.Set("isstable", "1")
	}
	if info != "" {
		m.Set("info", info)
	}
	m.Set(extension, "1")
	return m
}

// classAt is what group g is to p: local or foreign.
func (n *Node) classAt(p *peer, g int) Class {
	if n.cfg.Groups[g].Home == p.name {
		return HoldLocal
	}
	return HoldForeign
}
