package verbs

import (
	"context"
	"testing"
	"time"

	"example.org/classicha.git/heartbeatd/admin/host"
	"example.org/classicha.git/heartbeatd/admin/hosttest"
)

// The unit may begin an attempt just before the verb that has armed it ends.
func TestAVerbWaitsOnlyForAResumeThatHasNothingToFinish(t *testing.T) {
	const resume = host.ResumeUnit + ": hb apply"
	for _, c := range []struct {
		title, unit string
		holds       time.Duration
		refusal     string
	}{
		{resume, "", 3 * time.Second, ""},
		{resume, "", time.Minute, "let it finish"},
		{resume, "apply --resume", 3 * time.Second, "let it finish"},
		{"hb apply", "", 3 * time.Second, "repeat your command"},
	} {
		for _, node := range []string{"a", "b"} {
			inBubble(t, upgradable, func(t *testing.T, w *hosttest.World) {
				if c.unit != "" {
					w.Nodes[node].Files[hosttest.ResumeFile] = c.unit
				}
				_ = w.Run(node, hosttest.Fault{}, func(ctx context.Context, network host.Network) error {
					release, _, err := network.Local().Lock(ctx, c.title)
					if err != nil {
						t.Fatal(err)
					}
					end := time.Now().Add(c.holds)
					w.After = func(string) {
						if time.Now().After(end) {
							release()
							w.After = nil
						}
					}
					if c.refusal == "" {
						hb(t, w, "a", "move db -y")
					} else {
						refused(t, w, "a", "move db -y", c.refusal)
					}
					return nil
				})
			})
		}
	}
}
