package daemon

import (
	"testing"

	"example.org/classicha.git/heartbeatd/config"
)

func TestAMissingDeviceIsNotFatalAtARestartInPlace(t *testing.T) {
	for _, line := range []string{
		"bcast gone0", "ucast gone0 192.0.2.2", "ucast6 gone0 2001:db8::2", "mcast gone0 225.0.0.1 694 1 0",
		"mcast6 gone0 ff02::694 694 1 0", "serial /dev/ttyGone0",
	} {
		n := newTestNode(t, nil, "node1", line)
		_, found := loadFor(n.paths.Conf, options{restart: true})
		if lines, ok := config.StartLog(found); !ok {
			t.Errorf("%s: the daemon would end and leave its groups running: %v", line, lines)
		}
	}
}
