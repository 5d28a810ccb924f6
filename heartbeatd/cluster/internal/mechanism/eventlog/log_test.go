package eventlog

import (
	"strconv"
	"testing"

	"example.org/classicha.git/heartbeatd/cluster/model"
)

func TestAFloodOfKeysDoesNotSilenceTheLogForever(t *testing.T) {
	var clock model.Clock
	lines := 0
	log := New(&clock, func(model.Level, string) { lines++ })
	for i := range 2 * maxLimits {
		log.Rarely("bad", strconv.Itoa(i), model.Warn, "bad packet")
	}
	if lines != maxLimits {
		t.Fatalf("the flood wrote %d lines", lines)
	}
	clock.Now = clock.Now.Add(repeatAfter)
	if log.Rarely("bad", "later", model.Warn, "wrong key"); lines != maxLimits+1 {
		t.Error("a new key is not logged after the flood")
	}
}
