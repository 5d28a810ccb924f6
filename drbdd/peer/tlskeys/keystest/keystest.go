// Package keystest makes certificates for tests.
package keystest

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"math/big"
	"os"
	"path/filepath"
	"testing"
	"time"

	"example.org/classicha.git/drbdd/peer/tlskeys"
)

// Secret is strong enough for derived keys.
const Secret = "6b1e0f93c4d27a58e9b03f61d8c5a742"

// Authority is a certificate authority that is valid for a year.
type Authority struct {
	t      testing.TB
	cert   *x509.Certificate
	key    *ecdsa.PrivateKey
	serial int64
}

// NewAuthority makes an Authority.
func NewAuthority(t testing.TB) *Authority {
	a := &Authority{t: t}
	a.cert, a.key = a.sign("test authority", func(c *x509.Certificate) {
		c.DNSNames, c.IsCA, c.BasicConstraintsValid, c.KeyUsage = nil, true, true, x509.KeyUsageCertSign|x509.KeyUsageCRLSign
	})
	return a
}

func (a *Authority) must(err error) {
	a.t.Helper()
	if err != nil {
		a.t.Fatal(err)
	}
}

func (a *Authority) sign(name string, changes ...func(*x509.Certificate)) (*x509.Certificate, *ecdsa.PrivateKey) {
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	a.must(err)
	a.serial++
	template := &x509.Certificate{
		SerialNumber: big.NewInt(a.serial), Subject: pkix.Name{CommonName: name}, DNSNames: []string{name},
		NotBefore: time.Now().Add(-48 * time.Hour), NotAfter: time.Now().AddDate(1, 0, 0),
	}
	for _, change := range changes {
		change(template)
	}
	parent, signer := a.cert, a.key
	if parent == nil {
		parent, signer = template, key
	}
	der, err := x509.CreateCertificate(rand.Reader, template, parent, key.Public(), signer)
	a.must(err)
	cert, err := x509.ParseCertificate(der)
	a.must(err)
	return cert, key
}

func (a *Authority) write(kind string, der []byte) string {
	name := filepath.Join(a.t.TempDir(), "file.pem")
	a.must(os.WriteFile(name, pem.EncodeToMemory(&pem.Block{Type: kind, Bytes: der}), 0o600))
	return name
}

// Issue writes the files of a host that trusts this authority.
func (a *Authority) Issue(name string, changes ...func(*x509.Certificate)) tlskeys.Files {
	cert, key := a.sign(name, changes...)
	der, err := x509.MarshalPKCS8PrivateKey(key)
	a.must(err)
	return tlskeys.Files{Certificate: a.write("CERTIFICATE", cert.Raw), Key: a.write("PRIVATE KEY", der), Trust: a.write("CERTIFICATE", a.cert.Raw)}
}

// RevokeLast writes a list that revokes the certificate that was issued last, and returns its path.
func (a *Authority) RevokeLast() string {
	der, err := x509.CreateRevocationList(rand.Reader, &x509.RevocationList{
		Number: big.NewInt(1), RevokedCertificateEntries: []x509.RevocationListEntry{{SerialNumber: big.NewInt(a.serial), RevocationTime: time.Now()}},
	}, a.cert, a.key)
	a.must(err)
	return a.write("X509 CRL", der)
}

// ExpiresIn is a change for Issue.
func ExpiresIn(d time.Duration) func(*x509.Certificate) {
	return func(c *x509.Certificate) { c.NotAfter = time.Now().Add(d) }
}
