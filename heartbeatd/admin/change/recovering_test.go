package change

import (
	"testing"
	"time"

	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/cluster/model"
	"example.org/classicha.git/heartbeatd/status/health"
)

func TestARecoveryTakesNoChangeBack(t *testing.T) {
	j := verdict{record: &record{}, since: map[string]time.Duration{}}
	problems := []cluster.Problem{{Kind: "group_slow", Subject: "db", Severity: health.Critical, Text: "slow"},
		{Kind: model.KindRecovering, Subject: "db", Severity: health.Busy, Text: "loading"}}
	for _, now := range []time.Duration{0, 10 * time.Minute} {
		if waiting, err := j.observe(problems, now); waiting == "" || err != nil {
			t.Errorf("after %v: got %q, %v", now, waiting, err)
		}
	}
}
