package daemon

import (
	"cmp"
	"sync"
	"sync/atomic"
	"time"

	"example.org/classicha.git/drbdd/control"
	"example.org/classicha.git/drbdd/peer/tlskeys"
)

const (
	certificatesEvery = 10 * time.Second
	certificatesWait  = 50 * time.Millisecond // A status does not wait longer for files on a disk that hangs.
)

// certificateCheck examines the TLS files of a resource for its status. A connection outlives them, so a fault would
// otherwise show only at the next handshake.
type certificateCheck struct {
	mu     sync.Mutex // It is held while the files are read, and guards at.
	at     time.Time
	result atomic.Pointer[control.Certificates]
}

// certificates returns the state of the files that a resource needs for its next connection.
func (r *resource) certificates(present control.Encryption) control.Certificates {
	r.mu.Lock()
	c := r.s.tlsConfig(r.net, r.local, r.remote)
	r.mu.Unlock()
	if c == nil || c.UsesSecret() && present.Keys != "certificates" {
		return control.Certificates{}
	}
	c.Secret = "" // The peer does not accept derived keys.
	return r.certificateCheck.status(*c, time.Now())
}

func (k *certificateCheck) status(c tlskeys.Config, now time.Time) control.Certificates {
	if k.mu.TryLock() {
		done := make(chan struct{})
		go func() {
			defer close(done)
			defer k.mu.Unlock()
			if now.Sub(k.at) >= certificatesEvery {
				k.at = now
				k.result.Store(new(examineCertificates(c, now)))
			}
		}()
		select {
		case <-done:
		case <-time.After(certificatesWait):
		}
	}
	return *cmp.Or(k.result.Load(), &control.Certificates{})
}

func examineCertificates(c tlskeys.Config, now time.Time) (state control.Certificates) {
	for _, e := range c.Expiries() {
		if state.File == "" || e.At.Before(state.Expires) {
			state.File, state.Expires = e.File, e.At
		}
	}
	if _, err := c.Load(now); err != nil {
		state.Problem = err.Error()
	} else if now.After(state.Expires) {
		state.Problem = "a TLS certificate in " + state.File + " has expired; replace it"
	}
	return state
}
