package watchdog

import (
	"testing"
	"time"

	"example.org/classicha.git/heartbeatd/config"
)

func TestAProtectedFailoverGivesTheWatchdogFourSeconds(t *testing.T) {
	ha, _ := config.ParseHA(config.HACfName, []byte("stonith_host * null hostlist=a\n"), config.Env{})
	for _, c := range []struct {
		ext      string
		deadtime time.Duration
		want     int
	}{{"", time.Second, 2}, {"no_quorum stop 5s", time.Second, 4}, {"stonith_sequence status-off-on", time.Second, 4}, {"no_quorum stop 5s", 10 * time.Second, 11}} {
		ext, _ := config.ParseExt(config.ExtName, []byte(c.ext))
		ha.Deadtime = c.deadtime
		if got := Timeout(Deadtime(&config.Config{HA: ha, Ext: ext})); got != c.want {
			t.Errorf("%+v: got %d s", c, got)
		}
	}
}
