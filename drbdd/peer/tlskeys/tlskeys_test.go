package tlskeys_test

import (
	"crypto/ed25519"
	"crypto/x509"
	"encoding/hex"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"example.org/classicha.git/drbdd/peer/tlskeys"
	"example.org/classicha.git/drbdd/peer/tlskeys/keystest"
)

func expect(t *testing.T, what string, err error, want string) {
	t.Helper()
	if (err == nil) != (want == "") || err != nil && !strings.Contains(err.Error(), want) {
		t.Errorf("%s: got %v, want %q", what, err, want)
	}
}

func TestWeakSecretsAreRefused(t *testing.T) {
	for secret, want := range map[string]string{
		"": "needs a shared-secret", keystest.Secret[:31]: "openssl rand", strings.Repeat("abc", 20): "guessed offline", keystest.Secret: "",
	} {
		err := tlskeys.CheckSecret(secret)
		expect(t, secret, err, want)
		if secret != "" && strings.Contains(fmt.Sprint(err), secret) {
			t.Errorf("the error shows the secret: %v", err)
		}
	}
}

// The seed is that of: openssl kdf -keylen 32 -kdfopt digest:SHA256 -kdfopt key:SECRET -kdfopt 'salt:drbdd tls host key 1' -kdfopt info:serv-a HKDF
func TestDerivedKeyStaysTheSame(t *testing.T) {
	id, err := tlskeys.Config{Name: "serv-a", PeerName: "serv-b", Secret: keystest.Secret}.FromSecret()
	if err != nil {
		t.Fatal(err)
	}
	const want = "dd119e2602a67b6822079f6e18c5c7910904b2b1de10be5c1ad9fd3665ab100d"
	if got := hex.EncodeToString(id.Certificate.PrivateKey.(ed25519.PrivateKey).Seed()); got != want {
		t.Errorf("the seed is %s, want %s; other releases could not connect", got, want)
	}
}

func chain(t *testing.T, id *tlskeys.Identity) []*x509.Certificate {
	t.Helper()
	cert, err := x509.ParseCertificate(id.Certificate.Certificate[0])
	if err != nil {
		t.Fatal(err)
	}
	return []*x509.Certificate{cert}
}

func TestOwnDerivedKeyIsNotAccepted(t *testing.T) {
	c := tlskeys.Config{Name: "a", PeerName: "b", Secret: keystest.Secret}
	id, err := c.FromSecret()
	if err != nil {
		t.Fatal(err)
	}
	expect(t, "reflected", id.Verify(chain(t, id)), `calls itself "a"`)
	c.PeerName = "a"
	_, err = c.FromSecret()
	expect(t, "equal names", err, "a different name")
}

func TestOwnFilesAreChecked(t *testing.T) {
	ca := keystest.NewAuthority(t)
	open, swapped, missing, notPEM := ca.Issue("a"), ca.Issue("a"), ca.Issue("a"), ca.Issue("a")
	if err := os.Chmod(open.Key, 0o640); err != nil {
		t.Fatal(err)
	}
	swapped.Key, missing.Trust, notPEM.Trust = missing.Key, missing.Trust+".none", notPEM.Key
	for want, files := range map[string]tlskeys.Files{
		"":                      ca.Issue("a", func(c *x509.Certificate) { c.DNSNames = nil }),
		"expired on":            ca.Issue("a", keystest.ExpiresIn(-time.Hour)),
		"check the clock":       ca.Issue("a", func(c *x509.Certificate) { c.NotBefore = time.Now().Add(time.Hour) }),
		`is for "c"`:            ca.Issue("c"),
		"clientAuth":            ca.Issue("a", func(c *x509.Certificate) { c.ExtKeyUsage = []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth} }),
		"chmod 600 " + open.Key: open,
		"does not match":        swapped,
		"no such file":          missing,
		"no valid certificate":  notPEM,
		"set all three":         {Key: open.Key},
	} {
		// A good secret is no way around certificates that drbdd.cf asks for.
		_, err := tlskeys.Config{Name: "a,other", PeerName: "b", Secret: keystest.Secret, Files: files}.Load(time.Now())
		expect(t, "Load", err, want)
	}
}

func TestPeerCertificateIsChecked(t *testing.T) {
	ca := keystest.NewAuthority(t)
	load := func(name string, files tlskeys.Files, now time.Time) *tlskeys.Identity {
		keys, err := tlskeys.Config{Name: name, PeerName: "b", Files: files}.Load(now)
		if err != nil {
			t.Fatal(err)
		}
		return keys.Certified[tlskeys.Server]
	}
	own, revoked := ca.Issue("a"), ca.Issue("b")
	own.Revoked = ca.RevokeLast()
	earlier := time.Now().Add(-2 * time.Hour)
	for want, peer := range map[string]*tlskeys.Identity{
		"":            load("b", ca.Issue("b"), earlier),
		"expired on":  load("b", ca.Issue("b", keystest.ExpiresIn(-time.Hour)), earlier),
		`is for "c"`:  load("c", ca.Issue("c"), earlier),
		"not trusted": load("b", keystest.NewAuthority(t).Issue("b"), earlier),
		"revoked":     load("b", revoked, earlier),
	} {
		expect(t, "Verify", load("a", own, time.Now()).Verify(chain(t, peer)), want)
	}
}

func tlshdRoot(t *testing.T, text string) string {
	t.Helper()
	root := t.TempDir()
	if err := os.MkdirAll(root+"/etc/tlshd", 0o755); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(root+"/etc/tlshd/config", []byte(text), 0o644); err != nil {
		t.Fatal(err)
	}
	return root
}

const tlshdSection = "x509.truststore= /Trust\nx509.certificate = /Certificate\n#x509.crl= <pathname>\nx509.private_key=/Key\n"

func TestSourcesOfKeys(t *testing.T) {
	files := keystest.NewAuthority(t).Issue("a")
	complete := "[debug]\nloglevel=0\n[authenticate.client]\n" + tlshdSection + "[authenticate.server]\n" + tlshdSection
	for _, c := range []struct {
		name, tlshd, secret string
		derived, certified  bool
		want                string
	}{
		{"tlshd and a weak secret", complete, "weak", false, true, ""},
		{"tlshd and a good secret", complete, keystest.Secret, true, true, ""},
		{"tlshd as installed", "[authenticate.client]\n#x509.certificate= <pathname>\n", "weak", false, false, "guessed offline"},
		{"tlshd for an NFS client, and a good secret", "[authenticate.client]\n" + tlshdSection, keystest.Secret, true, false, ""},
		{"tlshd without a trust store", strings.ReplaceAll(complete, "x509.truststore", "#"), "", false, false, "incomplete"},
	} {
		root := tlshdRoot(t, c.tlshd)
		for name, file := range map[string]string{"Trust": files.Trust, "Certificate": files.Certificate, "Key": files.Key} {
			if err := os.Symlink(file, filepath.Join(root, name)); err != nil {
				t.Fatal(err)
			}
		}
		keys, err := tlskeys.Config{Name: "a", PeerName: "b", Secret: c.secret, Root: root}.Load(time.Now())
		expect(t, c.name, err, c.want)
		if err == nil && (c.derived != (keys.Derived != nil) || c.certified != (keys.Certified != nil)) {
			t.Errorf("%s: got %+v", c.name, keys)
		}
	}
}

func FuzzTlshdConfiguration(f *testing.F) {
	f.Add("[authenticate.client]\n" + tlshdSection + "[authenticate.server]\n" + tlshdSection)
	f.Fuzz(func(t *testing.T, text string) {
		files, _ := tlskeys.Config{Root: tlshdRoot(t, text)}.CertificateFiles()
		for _, f := range files {
			if f.Certificate == "" || f.Key == "" || f.Trust == "" {
				t.Errorf("incomplete files were accepted: %+v", f)
			}
		}
	})
}

func TestAnotherTrustedCertificateDoesNotHideTheIssuersExpiry(t *testing.T) {
	c := tlskeys.Config{Files: keystest.NewAuthority(t).Issue("a")}
	want := c.Expiries()
	issuer, err1 := os.ReadFile(c.Files.Trust)
	other, err2 := os.ReadFile(keystest.NewAuthority(t).Issue("other", keystest.ExpiresIn(100000*time.Hour)).Certificate)
	expect(t, "the trust store", errors.Join(err1, err2, os.WriteFile(c.Files.Trust, append(issuer, other...), 0o600)), "")
	if got := c.Expiries(); !slices.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}
