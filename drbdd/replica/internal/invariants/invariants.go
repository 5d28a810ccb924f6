// Package invariants has the switch for the self-checks of the replication core (drbdd/replica/check.go). It is a
// package of its own so that the simulator can turn them on, and a program cannot.
package invariants

// Enabled makes each new replica.Resource check its invariants. Set it only in an init function.
var Enabled bool
