package peer

import (
	"crypto/hkdf"
	"crypto/sha256"
	"time"

	"example.org/classicha.git/drbdd/peer/tlskeys"
)

// This file has the TLS that two drbdd agree on without tls yes (section 19.1). Its keys prove nothing, so that no
// difference between the hosts' files can make it fail. cram-hmac-alg then authenticates the encrypted connection.

// offeredFailures is how many such handshakes may fail in a row before an attempt uses clear text. A proxy on the way
// may pass the offer but not TLS, and the mirror must still connect.
const offeredFailures = 3

// tlsKeys reads the files each time, so that a renewed certificate needs no restart.
func (c *Config) tlsKeys() (*tlskeys.Keys, error) {
	if c.TLS == nil {
		return tlskeys.Anonymous()
	}
	return c.TLS.Load(time.Now())
}

// boundSecret returns the key for cram-hmac-alg in a session. It depends on the session's channel binding (RFC 9266),
// so a host between the two, which has a session with each, cannot relay their responses.
func boundSecret(secret string, data *tlsHandshake) (string, error) {
	binding, err := data.state.ExportKeyingMaterial("EXPORTER-Channel-Binding", nil, sha256.Size)
	if err != nil {
		return "", err
	}
	key, err := hkdf.Key(sha256.New, []byte(secret), binding, "drbdd tls authentication 1", sha256.Size)
	return string(key), err
}

// offersTLS decides for the next attempt.
func (c *Connector) offersTLS() bool {
	if c.tlsFailures < offeredFailures {
		return c.cfg.OfferTLS && c.cfg.TLS == nil
	}
	c.tlsFailures = 0
	c.cfg.Log(Warn, "TLS keeps failing, so the next attempt uses clear text; set tls yes in drbd.conf to forbid that, or tls no to skip TLS")
	return false
}
