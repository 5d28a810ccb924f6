package audit

import (
	"errors"
	"io/fs"
	"strings"
	"time"

	"example.org/classicha.git/drbdd/peer/tlskeys"
	"example.org/classicha.git/heartbeatd/config"
)

// checkTLS reports the mirrors with tls yes that cannot connect, or soon will not.
func (a *audit) checkTLS(now time.Time) {
	for _, m := range a.mirrors {
		if m.TLS == nil {
			continue
		}
		c := tlskeys.Config{Name: m.TLS.Name, PeerName: m.TLS.PeerName, Secret: m.TLS.Secret, Files: a.tlsFiles(), Root: a.Root}
		if _, err := c.Load(now); errors.Is(err, fs.ErrPermission) {
			a.add(config.Info, m.by.Pos, rootHint(err), "cannot check the TLS keys of the DRBD resource %s on %s: %v", m.Name, a.Name, err)
			continue
		} else if err != nil {
			problem, remedy, _ := strings.Cut(err.Error(), "; ")
			a.add(config.Fail, m.by.Pos, remedy, "the DRBD resource %s cannot connect on %s: %s", m.Name, a.Name, problem)
			continue
		}
		for _, e := range c.Expiries() {
			if e.At.Sub(now) < tlskeys.ExpiryWarning {
				a.add(config.Warn, m.by.Pos, "renew it; drbdd reads the new file when it next connects",
					"the TLS certificate in %s on %s is valid only until %s, and the DRBD resource %s cannot reconnect with it after that",
					e.File, a.Name, e.At.UTC().Format(time.DateOnly), m.Name)
			}
		}
	}
}

// tlsFiles returns the files that drbdd.cf names.
func (a *audit) tlsFiles() (f tlskeys.Files) {
	places := map[string]*string{"tls-certificate": &f.Certificate, "tls-key": &f.Key, "tls-trust": &f.Trust}
	for _, s := range a.drbddSettings() {
		if place := places[s.name]; place != nil {
			*place = s.value
		}
	}
	return f
}
