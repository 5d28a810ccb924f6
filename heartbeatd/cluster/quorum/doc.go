// Package quorum has the rules by which a part of a cluster that has lost the rest may go on.
//
// It is pure: no clock, no disk, no sockets. heartbeatd/cluster asks it on each node, heartbeatd/fencing/witness on the third machine.
//
//   - Three nodes and more: more than half of them (majority.go).
//   - Two nodes and a witness: the witness keeps one baton (witness.go), each node one word on its disk (word.go).
//
// The word of a node, and what makes it another one:
//
//	both  --the other is lost, the baton is mine, or the other says goodbye-->  alone
//	both  --the other is lost and has the baton, or this node says goodbye-->   out
//	alone, out  --they hear each other again-->                                 both
//
// Never do both nodes run the same: the baton has one value, so from both at most one of them gets to alone; the other
// one has stopped when the wait of the first is over (majority.go has the times), and leaves out only by hearing the
// first, which then is alone no longer. explore_test.go goes through all states.
//
// A witness that has lost its state is the subject of recovery.go, a node that cannot write its disk of unwritten.go,
// and two machines with one node name of machines.go.
package quorum
