package tlskeys

import (
	"errors"
	"fmt"
	"io/fs"
	"strings"
	"time"

	"example.org/classicha.git/internal/infile"
)

// Config says where the keys of a connection come from.
type Config struct {
	// Name and PeerName are the hosts' names in drbd.conf. A section with several names has them separated by commas.
	Name, PeerName string
	Secret         string
	// Files are those of drbdd.cf. If they are set, nothing else is used.
	Files Files
	// Root is the prefix of all paths; it is empty except in tests.
	Root string
}

// Files are the PEM files of a host.
type Files struct {
	Certificate, Key, Trust string
	Revoked                 string // a certificate revocation list; only tlshd's configuration can name one
}

// Check refuses an incomplete set of the settings of drbdd.cf.
func (f Files) Check() error {
	if f != (Files{}) && (f.Certificate == "" || f.Key == "" || f.Trust == "") {
		return errors.New("tls-certificate, tls-key and tls-trust belong together; set all three in drbdd.cf, or none")
	}
	return nil
}

// Role is a host's part in one handshake. Either host can have either role.
type Role int

// The roles.
const (
	Client Role = iota
	Server
)

// tlshdFiles are the places of tlshd's configuration, in the order in which it tries them.
var tlshdFiles = []string{"/etc/tlshd.conf", "/etc/tlshd/config"}

// UsesSecret reports whether the host offers derived keys. Two hosts that both offer them use them.
func (c Config) UsesSecret() bool { return c.Files == Files{} && CheckSecret(c.Secret) == nil }

// CertificateFiles returns the files for each role: those of drbdd.cf, else those of tlshd. It returns nil if
// no certificates are configured.
func (c Config) CertificateFiles() (map[Role]Files, error) {
	if c.Files != (Files{}) {
		return map[Role]Files{Client: c.Files, Server: c.Files}, c.Files.Check()
	}
	for _, name := range tlshdFiles {
		text, err := infile.Read(c.Root+name, infile.Config)
		if errors.Is(err, fs.ErrNotExist) {
			continue
		}
		if err != nil {
			return nil, fmt.Errorf("cannot read tlshd's configuration: %w", err)
		}
		return parseTlshd(name, string(text))
	}
	return nil, nil
}

// parseTlshd reads tlshd.conf(5), which has [sections], NAME=VALUE lines and # comments.
func parseTlshd(name, text string) (map[Role]Files, error) {
	values, section := map[string]string{}, ""
	for line := range strings.Lines(text) {
		line = strings.TrimSpace(line)
		if key, value, _ := strings.Cut(line, "="); strings.HasPrefix(line, "[") {
			section = line
		} else {
			values[section+strings.TrimSpace(key)] = strings.TrimSpace(value)
		}
	}
	of := func(section string) Files {
		value := func(key string) string { return values["[authenticate."+section+"]x509."+key] }
		return Files{Certificate: value("certificate"), Key: value("private_key"), Trust: value("truststore"), Revoked: value("crl")}
	}
	client, server := of("client"), of("server")
	if client.Certificate == "" && server.Certificate == "" {
		return nil, nil
	}
	// Without a trust store tlshd accepts every public certificate authority. That is too many for access to a disk.
	if client == (Files{}) || server == (Files{}) || client.Check() != nil || server.Check() != nil {
		return nil, fmt.Errorf("%s is incomplete; set x509.certificate, x509.private_key and x509.truststore in both [authenticate.client] and [authenticate.server]", name)
	}
	return map[Role]Files{Client: client, Server: server}, nil
}

// Keys are what a host can offer its peer. At least one kind is present.
type Keys struct {
	Derived   *Identity
	Certified map[Role]*Identity
	// Unusable says why tlshd's certificates are not offered beside the derived keys.
	Unusable error
}

// Load derives the keys and reads the certificates, which must be valid at the given time.
func (c Config) Load(now time.Time) (*Keys, error) {
	var k Keys
	k.Certified, k.Unusable = c.certified(now)
	switch {
	case k.Certified != nil && !c.UsesSecret():
		return &k, nil
	case k.Unusable != nil && !c.UsesSecret():
		return nil, k.Unusable
	}
	var err error
	if k.Derived, err = c.FromSecret(); err != nil {
		return nil, err
	}
	return &k, nil
}

func (c Config) certified(now time.Time) (map[Role]*Identity, error) {
	files, err := c.CertificateFiles()
	if err != nil || files == nil {
		return nil, err
	}
	identities := map[Role]*Identity{}
	for _, role := range []Role{Client, Server} {
		if identities[role], err = c.fromFiles(files[role], role, now); err != nil {
			return nil, err
		}
	}
	return identities, nil
}
