package simworld_test

import (
	"io"
	"strings"
	"sync/atomic"
	"testing"

	"example.org/classicha.git/drbdd/replica"
	"example.org/classicha.git/drbdd/replica/simworld"
)

// TestEviction has daemons that record disk failures and evict slow copies.
func TestEviction(t *testing.T) {
	var runs atomic.Int64
	lines := map[string]*atomic.Int64{"evicting the peer": {}, "evicting the disk": {}, "it failed earlier": {}}
	count := func(a replica.Action) replica.Action {
		if line, ok := a.(replica.Log); ok {
			for text, n := range lines {
				if strings.Contains(line.Text, text) {
					n.Add(1)
				}
			}
		}
		return a
	}
	simulate(t, func(seed uint64, f simworld.Factory, verbose io.Writer) (simworld.Stats, error) {
		runs.Add(1)
		return simworld.RunEviction(seed, func(cfg replica.Config, dice uint64) simworld.Core { return editedCore{f(cfg, dice), count} }, verbose)
	})
	for text, n := range lines {
		if t.Logf("%d log lines have %q", n.Load(), text); n.Load() == 0 && runs.Load() >= 500 {
			t.Errorf("no run has logged %q", text)
		}
	}
}
