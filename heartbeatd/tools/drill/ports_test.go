package drill

import (
	"testing"

	"example.org/classicha.git/heartbeatd/cluster"
)

func TestOnlyAServiceThatMayStillOpenAPortIsAwaited(t *testing.T) {
	tcp := func(ports ...uint16) (list []cluster.SocketView) {
		for _, port := range ports {
			list = append(list, cluster.SocketView{Port: port, Protocol: "tcp"})
		}
		return list
	}
	for name, c := range map[string]struct {
		have   []cluster.SocketView
		chosen bool
	}{
		"none yet": {nil, false}, "one of two": {tcp(80), false}, "both": {tcp(80, 443), true}, "one has moved": {tcp(80, 8443), true},
	} {
		if got := hasChosenPorts(c.have, tcp(80, 443)); got != c.chosen {
			t.Errorf("%s: got %v", name, got)
		}
	}
}
