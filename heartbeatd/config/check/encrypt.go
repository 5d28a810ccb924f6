package check

import (
	"fmt"
	"time"
)

// minEncryptionSecret is the same length that drbdd demands for tls yes.
const minEncryptionSecret = 32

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
		if takes := m.EncryptedHeartbeatTime(); takes > k.c.HA.Keepalive {
			k.warn(m.Pos, fmt.Sprintf("serial: an encrypted heartbeat takes about %s at %d baud, which is longer than keepalive", takes.Round(time.Millisecond), m.Baud),
				"raise baud or keepalive on all nodes")
		}
	}
}
