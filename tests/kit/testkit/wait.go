// Package testkit is what the tests of all packages share: waiting for a condition, the built programs, and the
// requirements of the test tiers. Only tests and test tools import it.
package testkit

import (
	"fmt"
	"time"
)

// Timeout bounds a wait that succeeds unless the test fails. It is long, so that a busy machine fails no test.
const Timeout = time.Minute

// TB is the part of testing.TB that this package needs. Demos and benchmarks implement it too.
type TB interface {
	Helper()
	Fatalf(format string, args ...any)
}

// Eventually waits until condition is true, and fails the test after Timeout.
func Eventually(t TB, what string, condition func() bool) {
	t.Helper()
	if err := Wait(Timeout, what, condition); err != nil {
		t.Fatalf("%v", err)
	}
}

// Wait waits until condition is true. After the timeout it returns an error that names what was expected.
func Wait(timeout time.Duration, what string, condition func() bool) error {
	if !Poll(timeout, condition) {
		return fmt.Errorf("not within %v: %s", timeout, what)
	}
	return nil
}

// Poll reports whether condition became true within the timeout.
//
// The last check begins after the timeout, so a test process that was paused does not fail on an old result. A condition
// that is slow, for example because it starts a program, is checked less often to leave the CPU to the product.
func Poll(timeout time.Duration, condition func() bool) bool {
	deadline := time.Now().Add(timeout)
	for pause := time.Millisecond; ; pause = min(2*pause, 10*time.Millisecond) {
		began := time.Now()
		if condition() {
			return true
		}
		if began.After(deadline) {
			return false
		}
		time.Sleep(max(pause, min(2*time.Since(began), 100*time.Millisecond)))
	}
}
