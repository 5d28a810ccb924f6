package replica_test

import (
	"strings"
	"sync"
	"testing"

	"example.org/classicha.git/drbdd/replica/internal/tracetest"
	"example.org/classicha.git/tests/kit/tracehash"
)

var (
	traceFlags  = tracehash.NewFlags()
	hashedTests sync.Map // It has the *tracehash.Runs of each test that has called hashCores.
)

// hashCores compares the trace of all cores of a test, and of each subtest, with testdata/TEST.hashes.
func hashCores(t *testing.T) {
	t.Helper()
	hashedTests.Store(t.Name(), traceFlags.Collect(t))
}

// recorder returns the recorder for a new core. It does nothing unless the test has called hashCores.
func recorder(t *testing.T, daemon int) tracetest.Recorder {
	t.Helper()
	test, _, _ := strings.Cut(t.Name(), "/")
	if runs, ok := hashedTests.Load(test); ok {
		return tracetest.Recorder{Trace: runs.(*tracehash.Runs).Trace(t.Name()), Daemon: daemon}
	}
	return tracetest.Recorder{}
}
