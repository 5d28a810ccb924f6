package cluster

import (
	"time"

	"example.org/classicha.git/heartbeatd/cluster/model"
	"example.org/classicha.git/heartbeatd/wire/message"
)

var t0 = time.Unix(1700000000, 0)

// testConfig is the configuration for tests of the simulation that need a single node.
func testConfig(nodes ...string) model.Config {
	return model.Config{Node: nodes[0], UUID: [16]byte{1}, Generation: 7, Nodes: nodes, Links: []string{"eth0"},
		Keepalive: time.Second, Deadtime: 3 * time.Second, Warntime: 2 * time.Second, Initdead: 12 * time.Second,
		Deadping: 3 * time.Second, MaxRexmitDelay: 250 * time.Millisecond, HopFudge: 1, LogBadPack: true,
		AutoFailback: model.FailbackOn,
		Groups:       []model.Group{{Home: nodes[0], Key: "LabRsc::a"}, {Home: nodes[len(nodes)-1], Key: "LabRsc::b"}},
		Keys:         &message.Keys{Current: 1, ByNum: map[int]message.Key{1: {Method: message.SHA1, Secret: []byte("labsecret")}}},
	}
}
