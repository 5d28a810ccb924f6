package record

import (
	"testing"
)

// A round trip cannot show this, because the reader would repeat the same nonces as the writer.
func TestAKeyNeverRepeatsANonce(t *testing.T) {
	var k keys
	seen := map[string]bool{}
	for i := range 1 << 17 {
		nonce := string(k.next(0))
		if seen[nonce] {
			t.Fatalf("record %d repeats a nonce", i)
		}
		seen[nonce] = true
	}
}
