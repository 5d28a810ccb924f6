package supervise

import (
	"testing"
	"time"

	"example.org/classicha.git/heartbeatd/cluster/model"
)

func FuzzParseFails(f *testing.F) {
	f.Add("0.0:moved:1:0:2:6553f100:no reply|1.0:failed:1:0:2:0:x|0.x:::::")
	l := model.NewLayout([]string{"a", "b"}, 0, []model.Group{{Key: "g", Resources: []string{"db"}}}, nil)
	f.Fuzz(func(t *testing.T, field string) {
		list := New(l, time.Minute, nil, nil, nil).parseFails(1, field)
		if len(list) > model.MaxTroubles {
			t.Errorf("%q has %d entries", field, len(list))
		}
		for _, c := range list {
			if c.Node != "b" || c.Resource != "db" || c.FailCount < 0 {
				t.Errorf("%q has the entry %+v", field, c)
			}
		}
	})
}
