package peer

import (
	"strings"
	"testing"

	"example.org/classicha.git/drbdd/peer/meet"
)

func TestTwoHostsThatOfferTLSUseIt(t *testing.T) {
	for name, c := range map[string]struct {
		change func(a, b *Config)
		keys   string
	}{
		"no secret":    {func(_, _ *Config) {}, "none"},
		"short secret": {func(a, b *Config) { a.CramAlg, b.CramAlg, a.Secret, b.Secret = "sha1", "sha1", "x", "x" }, "cram-hmac-alg"},
		"one declines": {func(a, b *Config) {
			a.CramAlg, b.CramAlg, a.Secret, b.Secret, b.OfferTLS = "sha1", "sha1", "x", "x", false
		}, ""},
	} {
		t.Run(name, func(t *testing.T) {
			a, b := two(t, func(a, b *Config) {
				a.OfferTLS, b.OfferTLS = true, true
				c.change(a, b)
			})
			sa, sb := up(t, a, b)
			if e := sa.Encryption; e.Keys != c.keys || e != sb.Encryption || (e.Cipher == "") != (c.keys == "") {
				t.Errorf("the sessions have %+v and %+v", e, sb.Encryption)
			}
			talk(t, sa, b, packets(sa.Dialect))
			talk(t, sb, a, packets(sb.Dialect))
		})
	}
}

func TestOfferedTLSRefusesAWrongSecret(t *testing.T) {
	a, b := two(t, func(a, b *Config) {
		a.OfferTLS, b.OfferTLS, a.CramAlg, b.CramAlg, a.Secret, b.Secret = true, true, "sha1", "sha1", "one", "two"
	})
	a.dial()
	b.dial()
	a.awaitLog("Authentication of peer failed")
	if a.count("up")+b.count("up") > 0 {
		t.Error("the hosts have connected")
	}
}

func TestAResponseIsValidOnlyInItsSession(t *testing.T) {
	seen := map[string]bool{"secret": true}
	for range 2 {
		cfg := &Config{OfferTLS: true, CramAlg: "sha1", Secret: "secret"}
		ours, theirs := sockets(t)
		other := make(chan meet.Secured)
		go func() { other <- cfg.secure(t.Context(), theirs[0], theirs[1]) }()
		got, peers := cfg.secure(t.Context(), ours[0], ours[1]), <-other
		if !got.OK || got.Secret != peers.Secret || seen[got.Secret] || strings.Contains(got.Text, got.Secret) {
			t.Fatalf("the hosts have %+v and %+v", got, peers)
		}
		seen[got.Secret] = true
	}
}
