package audit

import (
	"os"
	"testing"
	"time"

	"example.org/classicha.git/drbdd/peer/tlskeys/keystest"
	"example.org/classicha.git/heartbeatd/config"
)

func TestTLSKeys(t *testing.T) {
	const day = 24 * time.Hour
	ca := keystest.NewAuthority(t)
	for name, c := range map[string]struct {
		secret   string
		validFor time.Duration // of the certificate; 0 for none
		mode     os.FileMode
		want     []string
	}{
		"good secret":  {secret: keystest.Secret},
		"weak secret":  {secret: "short", want: []string{"FAIL openssl rand"}},
		"31 days left": {validFor: 31 * day, mode: 0o600},
		"29 days left": {validFor: 29 * day, mode: 0o600, want: []string{"WARN /crt on serv-a is valid only until"}},
		"expired":      {validFor: -day, mode: 0o600, want: []string{"FAIL expired on"}},
		"readable key": {validFor: 90 * day, mode: 0o644, want: []string{"FAIL chmod 600 /key"}},
	} {
		t.Run(name, func(t *testing.T) {
			s := scenario{haresources: onMirror, files: tree{"/srv/": ""}}
			if c.validFor != 0 {
				files := ca.Issue("serv-a", keystest.ExpiresIn(c.validFor))
				if err := os.Chmod(files.Key, c.mode); err != nil {
					t.Fatal(err)
				}
				s.files = tree{
					"/crt": "-> " + files.Certificate, "/key": "-> " + files.Key, "/ca": "-> " + files.Trust,
					"/etc/drbdd.cf": "tls-certificate /crt # renewed yearly\ntls-key /key\n tls-trust\t/ca\n#tls-key /old\n",
				}
			}
			h, conf := s.host(t)
			mirrors := h.Mirrors()
			mirrors.List[0].TLS = &config.MirrorTLS{Name: "serv-a", PeerName: "serv-b", Secret: c.secret}
			h.Mirrors = func() config.Mirrors { return mirrors }
			expect(t, h.Check(conf), c.want...)
		})
	}
}
