package rehearse

import (
	"fmt"
	"os"
	"strings"
	"testing"
	"time"

	"example.org/classicha.git/heartbeatd/cluster/model"
	"example.org/classicha.git/heartbeatd/cluster/quorum"
	"example.org/classicha.git/tests/kit/seeds"
)

// TestWhenAllIsMended lets two things happen to a pair with a witness, and mends everything. The simulation of package
// cluster draws faults by the dozen; here the world is as quiet as real ones are, and whoever has the right to serve does. No group
// ever runs twice, no machine is reset that could have stopped, and in the end everything runs once. HB_ALL=1 tries
// all pairs of events.
func TestWhenAllIsMended(t *testing.T) {
	events := []string{"serv-a dies", "serv-a stops", "serv-b stops", "all links cut", "witness dies", "serv-b dies", "serv-a hangs", "serv-a standby", "serv-b hangs"}
	if os.Getenv("HB_ALL") == "" {
		events = events[:seeds.Size("HB", 2, 5)]
	}
	for _, failback := range []model.Failback{model.FailbackOff, model.FailbackOn} {
		for _, first := range events {
			for _, second := range events {
				for _, apart := range []string{"", "wait 2s"} {
					if first == second || apart != "" && len(events) <= 5 {
						continue
					}
					s := pairSetting()
					s.Config.AutoFailback = failback
					s.Config.Groups = append(s.Config.Groups, model.Group{Home: "serv-b", Key: "10.0.0.2", Resources: []string{"10.0.0.2"}})
					s.Config.Quorum = model.Quorum{Policy: quorum.Stop, Time: 10 * time.Second, Witness: "gw:694"}
					s.Watchdog = 6 * time.Second
					story := []string{first, apart, second, "all links mended", "witness returns", "serv-a wakes", "serv-b wakes", "serv-a boots", "serv-b boots"}
					w := New(s)
					e, err := w.Parse(story)
					if err != nil {
						t.Fatal(err)
					}
					w.Play(e)
					var out strings.Builder
					_ = w.Print(&out)
					if w.Verdict() != 0 || strings.Contains(out.String(), "resets itself") || strings.Contains(out.String(), "does not come to rest") {
						t.Errorf("%s, auto_failback %s: verdict %d\n%s", fmt.Sprint(story), failback, w.Verdict(), out.String())
					}
				}
			}
		}
	}
}
