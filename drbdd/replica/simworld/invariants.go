package simworld

import "example.org/classicha.git/drbdd/replica/internal/invariants"

// Every core checks its own invariants in a program that links the simulator. A broken one is a violation of the rule "panic".
func init() { invariants.Enabled = true }
