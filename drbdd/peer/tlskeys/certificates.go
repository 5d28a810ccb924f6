package tlskeys

import (
	"bytes"
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"time"

	"example.org/classicha.git/internal/infile"
	"example.org/classicha.git/internal/wording"
)

// usages are the extended key usages that a certificate needs in each role, if it lists any.
var usages = map[Role]x509.ExtKeyUsage{Client: x509.ExtKeyUsageClientAuth, Server: x509.ExtKeyUsageServerAuth}

func (c Config) read(what, name string) ([]byte, error) {
	data, err := infile.Read(c.Root+name, infile.Config)
	if err != nil {
		return nil, fmt.Errorf("cannot read the TLS %s %s: %w", what, name, wording.Pathless(err))
	}
	return data, nil
}

// readCertificates returns all certificates of a PEM file; there is at least one.
func (c Config) readCertificates(what, name string) (list []*x509.Certificate, err error) {
	data, err := c.read(what, name)
	if err != nil {
		return nil, err
	}
	for block, rest := pem.Decode(data); block != nil; block, rest = pem.Decode(rest) {
		if cert, err := x509.ParseCertificate(block.Bytes); block.Type == "CERTIFICATE" && err == nil {
			list = append(list, cert)
		}
	}
	if list == nil {
		return nil, fmt.Errorf("the TLS %s %s contains no valid certificate; use a file in PEM format", what, name)
	}
	return list, nil
}

func (c Config) readKeyPair(f Files) (tls.Certificate, error) {
	if info, err := os.Stat(c.Root + f.Key); err == nil && info.Mode().Perm()&0o077 != 0 {
		return tls.Certificate{}, fmt.Errorf("other users have access to the TLS key %s (mode %04o); run chmod 600 %[1]s", f.Key, info.Mode().Perm())
	}
	cert, err := c.read("certificate", f.Certificate)
	if err != nil {
		return tls.Certificate{}, err
	}
	key, err := c.read("key", f.Key)
	if err != nil {
		return tls.Certificate{}, err
	}
	pair, err := tls.X509KeyPair(cert, key)
	if err != nil {
		return pair, fmt.Errorf("cannot use the TLS certificate %s with the key %s: %w; both must be in PEM format, and the key must have no passphrase", f.Certificate, f.Key, err)
	}
	return pair, nil
}

// fromFiles also checks the host's own certificate, so that a fault is reported on the host where it can be fixed.
func (c Config) fromFiles(f Files, role Role, now time.Time) (*Identity, error) {
	own, err := c.readCertificates("certificate", f.Certificate)
	if err != nil {
		return nil, err
	}
	if problem := unfit(own[0], c.Name, role, now); problem != "" {
		return nil, fmt.Errorf("this host's TLS certificate %s %s; replace it", f.Certificate, problem)
	}
	pair, err := c.readKeyPair(f)
	if err != nil {
		return nil, err
	}
	v := verifier{files: f, name: c.PeerName, role: Server - role, now: now}
	if v.trusted, err = c.readCertificates("trust store", f.Trust); err != nil {
		return nil, err
	}
	if v.revoked, err = c.readRevoked(f.Revoked); err != nil {
		return nil, err
	}
	return &Identity{Certificate: pair, Verify: v.verify}, nil
}

func (c Config) readRevoked(name string) (lists []*x509.RevocationList, err error) {
	if name == "" {
		return nil, nil
	}
	data, err := c.read("revocation list", name)
	if err != nil {
		return nil, err
	}
	for block, rest := pem.Decode(data); block != nil; block, rest = pem.Decode(rest) {
		list, err := x509.ParseRevocationList(block.Bytes)
		if err != nil {
			return nil, fmt.Errorf("the TLS revocation list %s is not valid: %w", name, err)
		}
		lists = append(lists, list)
	}
	if lists == nil {
		return nil, fmt.Errorf("the TLS revocation list %s is empty or not in PEM format", name)
	}
	return lists, nil
}

// unfit says why a certificate cannot belong to a host with one of the names, or returns "".
func unfit(cert *x509.Certificate, names string, role Role, now time.Time) string {
	// Like tlshd, accept the common name of a certificate that has no DNS names.
	has := func(name string) bool {
		return cert.VerifyHostname(name) == nil || len(cert.DNSNames) == 0 && strings.EqualFold(cert.Subject.CommonName, name)
	}
	switch {
	case now.After(cert.NotAfter):
		return "expired on " + date(cert.NotAfter)
	case now.Before(cert.NotBefore):
		return "is not valid before " + date(cert.NotBefore) + " (check the clock)"
	case !slices.ContainsFunc(strings.Split(names, ","), has):
		issued := cert.DNSNames
		if len(issued) == 0 {
			issued = []string{cert.Subject.CommonName}
		}
		return fmt.Sprintf("is for %q, but the host's name in drbd.conf is %q", strings.Join(issued, ","), names)
	case len(cert.ExtKeyUsage) > 0 && !slices.Contains(cert.ExtKeyUsage, usages[role]) && !slices.Contains(cert.ExtKeyUsage, x509.ExtKeyUsageAny):
		return "does not have both of the extended key usages serverAuth and clientAuth"
	}
	return ""
}

func date(t time.Time) string { return t.UTC().Format("2006-01-02 15:04 UTC") }

// verifier checks the certificate of the peer.
type verifier struct {
	files   Files
	name    string
	role    Role
	now     time.Time
	trusted []*x509.Certificate
	revoked []*x509.RevocationList
}

func pool(list []*x509.Certificate) *x509.CertPool {
	p := x509.NewCertPool()
	for _, cert := range list {
		p.AddCert(cert)
	}
	return p
}

func (v verifier) verify(chain []*x509.Certificate) error {
	if problem := unfit(chain[0], v.name, v.role, v.now); problem != "" {
		return fmt.Errorf("the peer's TLS certificate %s; replace it on the peer", problem)
	}
	paths, err := chain[0].Verify(x509.VerifyOptions{
		Roots: pool(v.trusted), Intermediates: pool(chain[1:]), CurrentTime: v.now, KeyUsages: []x509.ExtKeyUsage{usages[v.role]},
	})
	// The library's text has the current time in it, so it would be logged again at every attempt.
	if invalid, ok := errors.AsType[x509.CertificateInvalidError](err); ok && invalid.Reason == x509.Expired {
		err = fmt.Errorf("the certificate of its issuer is valid only from %s to %s", date(invalid.Cert.NotBefore), date(invalid.Cert.NotAfter))
	}
	if err != nil {
		return fmt.Errorf("the peer's TLS certificate is not trusted (%w); put the current certificate of %q into %s", err, chain[0].Issuer.String(), v.files.Trust)
	}
	if slices.ContainsFunc(paths[0], v.isRevoked) {
		return fmt.Errorf("the peer's TLS certificate is revoked by %s; replace it on the peer", v.files.Revoked)
	}
	return nil
}

func (v verifier) isRevoked(cert *x509.Certificate) bool {
	sameSerial := func(e x509.RevocationListEntry) bool { return e.SerialNumber.Cmp(cert.SerialNumber) == 0 }
	return slices.ContainsFunc(v.revoked, func(list *x509.RevocationList) bool {
		return bytes.Equal(list.RawIssuer, cert.RawIssuer) && slices.ContainsFunc(list.RevokedCertificateEntries, sameSerial)
	})
}

// ExpiryWarning is how long before its end a certificate is reported.
const ExpiryWarning = 30 * 24 * time.Hour

// Expiry is the date after which a file is of no use.
type Expiry struct {
	File string
	At   time.Time
}

// Expiries returns when the host's certificates and trust stores expire. A certificate file expires with the first
// certificate of its chain, and a trust store with that chain's issuer, or else with its last certificate.
// Files that cannot be read are left out.
func (c Config) Expiries() (list []Expiry) {
	files, _ := c.CertificateFiles() // Load reports the error.
	byDate := func(a, b *x509.Certificate) int { return a.NotAfter.Compare(b.NotAfter) }
	for _, role := range []Role{Client, Server} {
		f, ok := files[role]
		if !ok || role == Server && f == files[Client] {
			continue
		}
		chain, err := c.readCertificates("certificate", f.Certificate)
		if err == nil {
			list = append(list, Expiry{f.Certificate, slices.MinFunc(chain, byDate).NotAfter})
		}
		if trusted, err := c.readCertificates("trust store", f.Trust); err == nil {
			list = append(list, Expiry{f.Trust, slices.MaxFunc(issuersOrAll(trusted, chain), byDate).NotAfter})
		}
	}
	return list
}

// issuersOrAll returns the trusted certificates that have signed the chain, or all of them if there is no such authority.
func issuersOrAll(trusted, chain []*x509.Certificate) []*x509.Certificate {
	issuers := slices.DeleteFunc(slices.Clone(trusted), func(ca *x509.Certificate) bool {
		return !slices.ContainsFunc(chain, func(c *x509.Certificate) bool {
			return !bytes.Equal(c.RawIssuer, c.RawSubject) && bytes.Equal(c.RawIssuer, ca.RawSubject) && c.CheckSignatureFrom(ca) == nil
		})
	})
	if len(issuers) == 0 {
		return trusted
	}
	return issuers
}
