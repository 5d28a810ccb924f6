package pair

import (
	"testing"

	"example.org/classicha.git/tests/drbd/rig"
	labpair "example.org/classicha.git/tests/lab/pair"
)

func TestMain(m *testing.M) { rig.Main(withImages{m}) }

// withImages removes the installed tree of TestSickHosts after the run.
type withImages struct{ m *testing.M }

func (w withImages) Run() int {
	defer labpair.Cleanup()
	return w.m.Run()
}
