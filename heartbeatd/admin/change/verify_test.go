package change

import (
	"testing"
	"time"

	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/cluster/model"
	"example.org/classicha.git/heartbeatd/status/health"
	"example.org/classicha.git/heartbeatd/status/stopnote"
)

func TestItsOwnInterruptionDoesNotFailAChange(t *testing.T) {
	for kind, fails := range map[string]bool{stopnote.Kind: false, model.KindMirrorNoData: true} {
		j := verdict{record: &record{}, since: map[string]time.Duration{}}
		problems := []cluster.Problem{{Kind: kind, Severity: health.Critical, Text: "redis is down"}}
		_, _ = j.observe(problems, 0)
		if waiting, err := j.observe(problems, time.Minute); (err != nil) != fails || waiting != "" {
			t.Errorf("%s: got %q and %v", kind, waiting, err)
		}
	}
}
