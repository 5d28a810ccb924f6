package check

import (
	"fmt"
	"time"

	"example.org/classicha.git/heartbeatd/internal/seal"
)

const (
	// minEncryptionSecret is the same length that drbdd demands for tls yes.
	minEncryptionSecret = 32
	// heartbeatBytes is the size of a status with its share of the acknowledgements and reports.
	heartbeatBytes = 300
	bitsPerByte    = 10 // on a serial line, with the start and stop bits
)

// encryption warns about a secret that can be guessed, and about a serial line that is too slow for sealed frames.
func (k *checker) encryption() {
	ext, keys := k.c.Ext, k.c.Keys
	if !ext.Encrypt.On() || keys == nil {
		return
	}
	if len(keys.ByNum[keys.Current].Secret) < minEncryptionSecret {
		k.warn(ext.EncryptPos(), fmt.Sprintf("encrypt: the secret in authkeys has fewer than %d characters, so it may be guessed from a recorded packet", minEncryptionSecret),
			"make a new one with hb_keygen")
	}
	for _, m := range k.c.HA.Media {
		if m.Kind != "serial" || m.Baud <= 0 {
			continue
		}
		if takes := time.Duration(seal.LineSize(heartbeatBytes)*bitsPerByte) * time.Second / time.Duration(m.Baud); takes > k.c.HA.Keepalive {
			k.warn(m.Pos, fmt.Sprintf("serial: an encrypted heartbeat takes about %s at %d baud, which is longer than keepalive", takes.Round(time.Millisecond), m.Baud),
				"raise baud or keepalive on all nodes")
		}
	}
}
