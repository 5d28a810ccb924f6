// Package cluster is the core of heartbeatd: it decides which nodes are alive, and which of them runs each group.
//
// It is pure. Node.Step takes one event and the time, and returns actions. The daemon and the simulations carry them out.
//
// This package has the events, the actions, the View, and the sequences: what happens in which order when a packet arrives, a job
// ends or the daemon stops. Package model has the types that they share.
// State and rules are in three layers under internal/, which cannot see Node:
//
//	state/     what this node knows: nodes, groups, reports, votes, mirrors
//	safety/    gate: may this group start?  failover: when do we fence?  selfstop: when does this node stop itself?
//	policy/    where groups should run
//
// Each imports only the layers above it in this list, and wiring.go connects them. The packages under internal/mechanism/ are
// mechanisms, such as monitors and alerts, which reach the node through facts and outlet.
package cluster
