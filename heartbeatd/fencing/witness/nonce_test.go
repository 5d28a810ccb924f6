package witness

import (
	"testing"

	"example.org/classicha.git/heartbeatd/wire/message"
	"example.org/classicha.git/heartbeatd/wire/seal"
)

// With the same key and content, two datagrams are equal exactly if their nonces are.
func TestEncryptionNeverRepeatsANonce(t *testing.T) {
	keyring := seal.NewKeyring(&message.Keys{Current: 1, ByNum: map[int]message.Key{1: {Method: message.SHA1, Secret: []byte("secret")}}})
	seen := map[string]bool{}
	for i := range 2000 {
		datagram := string(encrypt(keyring, "web", []byte("frame")))
		if seen[datagram] {
			t.Fatalf("datagram %d repeats a nonce", i)
		}
		seen[datagram] = true
	}
}
