package hbmonview

import (
	"fmt"
	"strings"
	"testing"
)

func TestEncryptedMirrorIsMarked(t *testing.T) {
	for _, encrypted := range []bool{false, true} {
		v := mirrored()
		v.Mirrors[0].Encrypted = encrypted
		if text := fmt.Sprint(mirrors(v, Options{Width: 80})); strings.Contains(text, "Connected, encrypted") != encrypted {
			t.Errorf("encrypted is %v: %s", encrypted, text)
		}
	}
}
