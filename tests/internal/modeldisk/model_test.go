package modeldisk

import (
	"testing"
	"time"
)

const us = time.Microsecond

func TestServiceTimes(t *testing.T) {
	type step struct {
		op            string
		bytes         int
		arrives, ends time.Duration
	}
	for name, steps := range map[string][]step{
		"a small request takes 1/Ops and the latency": {{"read", 4096, 0, 150 * us}},
		"a large request is limited by the bandwidth": {{"write", 1e6, 0, 2600 * us}},
		"latencies overlap":                           {{"write", 4096, 0, 150 * us}, {"read", 4096, 0, 200 * us}, {"read", 4096, 0, 250 * us}},
		"an idle disk saves no time for later":        {{"read", 4096, 0, 150 * us}, {"read", 4096, 9000 * us, 9150 * us}},
		"a write waits for a flush":                   {{"write", 4096, 0, 150 * us}, {"flush", 0, 0, 1050 * us}, {"write", 4096, 60 * us, 1200 * us}},
		"a flush after reads is free":                 {{"read", 4096, 0, 150 * us}, {"flush", 0, 200 * us, 200 * us}},
		"a second flush is free":                      {{"write", 0, 0, 150 * us}, {"flush", 0, 200 * us, 1200 * us}, {"flush", 0, 300 * us, 1200 * us}},
	} {
		c, start := channel{Model: SSD}, time.Unix(1000, 0)
		for i, s := range steps {
			var end time.Time
			switch now := start.Add(s.arrives); s.op {
			case "read":
				end = c.read(now, s.bytes)
			case "write":
				end = c.write(now, s.bytes)
			case "flush":
				end = c.flush(now)
			}
			if got := end.Sub(start); got != s.ends {
				t.Errorf("%s: step %d (%s) ends after %v, want %v", name, i+1, s.op, got, s.ends)
			}
		}
	}
}
