// Package tlskeys provides the keys with which the two hosts of a DRBD resource authenticate each other in TLS: keys that
// are derived from shared-secret, or X.509 certificates. drbdd connects with them, and hb_check examines them.
//
// No error of this package contains a secret or a private key.
package tlskeys

import (
	"crypto/ed25519"
	"crypto/hkdf"
	"crypto/rand"
	"crypto/sha256"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"errors"
	"fmt"
	"math/big"
	"slices"
	"time"
)

// Whoever can connect to a host learns its public key, and can then test guesses of the secret offline.
const (
	minSecretLength     = 32
	minSecretCharacters = 8 // different ones
)

const secretRemedy = `make one with "openssl rand -hex 24", and write it as shared-secret into drbd.conf on both hosts`

// CheckSecret refuses a secret from which no keys may be derived.
func CheckSecret(secret string) error {
	characters := []byte(secret)
	slices.Sort(characters)
	switch {
	case secret == "":
		return errors.New("tls yes needs a shared-secret or certificates; " + secretRemedy)
	case len(secret) < minSecretLength || len(slices.Compact(characters)) < minSecretCharacters:
		return fmt.Errorf("shared-secret could be guessed offline: tls yes needs a random secret of at least %d characters; %s", minSecretLength, secretRemedy)
	}
	return nil
}

// derive returns the key of a host. The salt and the use of the name are part of the protocol.
func derive(secret, host string) (ed25519.PrivateKey, error) {
	seed, err := hkdf.Key(sha256.New, []byte(secret), []byte("drbdd tls host key 1"), host, ed25519.SeedSize)
	if err != nil {
		return nil, err
	}
	return ed25519.NewKeyFromSeed(seed), nil
}

// Identity is how this host proves who it is, and how it recognizes its peer.
type Identity struct {
	Certificate tls.Certificate
	// Verify checks the chain that the peer has presented. It is not empty.
	Verify func(chain []*x509.Certificate) error
}

// FromSecret returns the identity with derived keys. The certificate only carries the name and the public key: its
// dates are not checked, so the clocks do not matter.
func (c Config) FromSecret() (*Identity, error) {
	if err := CheckSecret(c.Secret); err != nil {
		return nil, err
	}
	if c.Name == c.PeerName { // The host would accept its own messages if they were sent back to it.
		return nil, fmt.Errorf("both hosts have the name %q, but tls yes needs a different name for each; correct drbd.conf", c.Name)
	}
	key, err := derive(c.Secret, c.Name)
	if err != nil {
		return nil, err
	}
	return selfSigned(c.Name, key, c.verifyDerived)
}

// Anonymous returns a new key that proves nothing, and accepts any peer.
func Anonymous() (*Keys, error) {
	_, key, err := ed25519.GenerateKey(nil)
	if err != nil {
		return nil, err
	}
	identity, err := selfSigned("drbdd", key, func([]*x509.Certificate) error { return nil })
	return &Keys{Derived: identity}, err
}

func selfSigned(name string, key ed25519.PrivateKey, verify func([]*x509.Certificate) error) (*Identity, error) {
	template := &x509.Certificate{SerialNumber: big.NewInt(1), Subject: pkix.Name{CommonName: name}, NotBefore: time.Unix(0, 0), NotAfter: time.Unix(0, 0)}
	der, err := x509.CreateCertificate(rand.Reader, template, template, key.Public(), key)
	if err != nil {
		return nil, err
	}
	return &Identity{Certificate: tls.Certificate{Certificate: [][]byte{der}, PrivateKey: key}, Verify: verify}, nil
}

func (c Config) verifyDerived(chain []*x509.Certificate) error {
	name := chain[0].Subject.CommonName
	key, err := derive(c.Secret, name)
	if err != nil {
		return err
	}
	if public, ok := chain[0].PublicKey.(ed25519.PublicKey); !ok || !public.Equal(key.Public()) {
		return errors.New("the peer has a different shared-secret; write the same secret into drbd.conf on both hosts, and run drbdadm adjust on both")
	}
	if name != c.PeerName {
		return fmt.Errorf("the peer calls itself %q, but this host's drbd.conf calls it %q; use the same host names on both hosts, and run drbdadm adjust", name, c.PeerName)
	}
	return nil
}
