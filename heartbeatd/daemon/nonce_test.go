package daemon

import (
	"testing"

	"example.org/classicha.git/heartbeatd/internal/seal"
	"example.org/classicha.git/heartbeatd/message"
)

// With the same key and content, two datagrams are equal exactly if their nonces are. All nodes share the key, so a
// second daemon must not repeat the nonces of the first one either.
func TestEncryptionNeverRepeatsANonce(t *testing.T) {
	seen := map[string]bool{}
	for daemon := range 2 {
		var d Daemon
		d.keyring.Store(seal.NewKeyring(&message.Keys{Current: 1, ByNum: map[int]message.Key{1: {Method: message.SHA1, Secret: []byte("secret")}}}))
		for i := range 1000 {
			datagram := string(d.encrypt([]byte("frame")))
			if seen[datagram] {
				t.Fatalf("datagram %d of daemon %d repeats a nonce", i, daemon)
			}
			seen[datagram] = true
		}
	}
}
