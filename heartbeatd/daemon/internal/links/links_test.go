package links

import (
	"net/netip"
	"testing"

	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/heartbeatd/wire/message"
	"example.org/classicha.git/heartbeatd/wire/seal"
)

func TestHasNetwork(t *testing.T) {
	iface := func(name string) (config.Interface, bool) {
		six := []netip.Prefix{netip.MustParsePrefix("fe80::1/64")}
		return map[string]config.Interface{"up": {IPv4: true}, "six": {Addrs: six}, "none": {}}[name], name != "missing"
	}
	for _, c := range []struct {
		media []config.MediaSpec
		want  bool
	}{
		{nil, false},
		{[]config.MediaSpec{{Kind: "bcast", Link: "none"}, {Kind: "ucast", Link: "missing"}, {Kind: "mcast", Link: "six"}}, false},
		{[]config.MediaSpec{{Kind: "bcast", Link: "none"}, {Kind: "ucast", Link: "up"}}, true},
		{[]config.MediaSpec{{Kind: "mcast6", Link: "up"}}, false},
		{[]config.MediaSpec{{Kind: "ucast6", Link: "six"}}, true},
		{[]config.MediaSpec{{Kind: "bcast", Link: "none"}, {Kind: "serial", Link: "/dev/ttyS0"}}, true},
		{[]config.MediaSpec{{Kind: "bcast", Link: "none"}, {Kind: "ping", Link: "up"}}, false}, // no other node is there
	} {
		if got := hasNetwork(c.media, iface); got != c.want {
			t.Errorf("%+v: network %v", c.media, got)
		}
	}
}

// With the same key and content, two datagrams are equal exactly if their nonces are. All nodes share the key, so a
// second daemon must not repeat the nonces of the first one either.
func TestEncryptionNeverRepeatsANonce(t *testing.T) {
	seen := map[string]bool{}
	for daemon := range 2 {
		var s Set
		s.keyring.Store(seal.NewKeyring(&message.Keys{Current: 1, ByNum: map[int]message.Key{1: {Method: message.SHA1, Secret: []byte("secret")}}}))
		for i := range 1000 {
			datagram := string(s.encrypt([]byte("frame")))
			if seen[datagram] {
				t.Fatalf("datagram %d of daemon %d repeats a nonce", i, daemon)
			}
			seen[datagram] = true
		}
	}
}
