package daemon

import (
	"cmp"
	"context"
	"maps"
	"time"

	"example.org/classicha.git/drbdd/config"
	"example.org/classicha.git/drbdd/control"
	"example.org/classicha.git/drbdd/peer/tlskeys"
	"example.org/classicha.git/drbdd/replica"
	"example.org/classicha.git/drbdd/wire"
)

// tlsConfig returns the keys that the options of a connection ask for, or nil without tls yes. A drbdsetup that is
// called by hand may give no names; the addresses then stand in for them.
func (s *Server) tlsConfig(words map[string]string, local, remote string) *tlskeys.Config {
	if words[config.OptionTLS] != "yes" {
		return nil
	}
	name := func(option, address string) string {
		a, _ := parseAddr(address) // connect has checked it
		return cmp.Or(words[option], a.Addr().String())
	}
	c := &tlskeys.Config{
		Name: name(config.OptionTLSName, local), PeerName: name(config.OptionTLSPeerName, remote), Secret: words["shared-secret"], Files: s.set.tlsFiles(),
	}
	if c.Files != (tlskeys.Files{}) {
		c.Secret = "" // Changing it does not concern TLS.
	}
	return c
}

func (set Settings) tlsFiles() tlskeys.Files {
	return tlskeys.Files{Certificate: set.TLSCertificate, Key: set.TLSKey, Trust: set.TLSTrust}
}

// checkTLS examines the keys for connect. It refuses only what needs other options. A problem with a certificate is
// a note, and the connection keeps trying: a clock that is wrong at boot must not leave the resource StandAlone.
func checkTLS(c *tlskeys.Config) (notes []string, refusal error) {
	if c == nil {
		return nil, nil
	}
	_, err := c.Load(time.Now())
	if err == nil {
		return nil, nil
	}
	if files, unreadable := c.CertificateFiles(); files == nil && unreadable == nil {
		return nil, err
	}
	return []string{"the peer cannot be connected until this is fixed: " + err.Error()}, nil
}

func sameTLS(a, b *tlskeys.Config) bool { return a == b || a != nil && b != nil && *a == *b }

// reconnectLimit is longer than any timeout after which a disconnect gives up a silent peer.
const reconnectLimit = 5 * time.Minute

// changeTLS is net-options when the keys change. It reconnects, so that no data is sent in clear text or with an old
// secret after the command has succeeded. Whatever can be refused is refused while the connection is still there.
func (s *Server) changeTLS(ctx context.Context, r *resource, words map[string]string, o replica.NetOptions) control.Answer {
	r.mu.Lock()
	old, view, local, remote := r.net, r.view, r.local, r.remote
	r.mu.Unlock()
	if view.Role == wire.Primary && view.Peer == wire.Primary {
		return control.Answer{Usage: "changing tls or its shared-secret interrupts the connection, which would cause a split brain " +
			"while both nodes are Primary; run drbdadm secondary " + r.name + " on one node first"}
	}
	if c := s.tlsConfig(words, local, remote); c != nil {
		if _, err := c.Load(time.Now()); err != nil {
			return control.Answer{Usage: err.Error()}
		}
	}
	if a := result(r.command(ctx, replica.NetOptionsCmd{Options: o})); !succeeded(a) {
		return a
	}
	r.setNet(withKeysOf(old, words))
	// A tool that gives up waiting must not leave the resource StandAlone.
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), reconnectLimit)
	defer cancel()
	if a := result(r.command(ctx, replica.Disconnect{})); !succeeded(a) {
		a.Info = append(a.Info, "tls and shared-secret are unchanged, because the connection cannot be interrupted now")
		return a
	}
	s.logf(replica.Info, "drbd "+r.name, "reconnecting, because tls or its keys have changed")
	r.setNet(words)
	o.DiscardMyData = view.Net != nil && view.Net.Options.DiscardMyData
	return result(r.command(ctx, replica.Connect{Options: o}))
}

func (r *resource) setNet(words map[string]string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.net = words
}

// withKeysOf returns the options words with the TLS options of old.
func withKeysOf(old, words map[string]string) map[string]string {
	words = maps.Clone(words)
	for _, name := range []string{config.OptionTLS, config.OptionTLSName, config.OptionTLSPeerName, "shared-secret"} {
		if words[name] = old[name]; old[name] == "" {
			delete(words, name)
		}
	}
	return words
}

// encryption describes the present session. It is called in the loop.
func (r *resource) encryption() control.Encryption {
	if r.sess == nil {
		return control.Encryption{}
	}
	return control.Encryption(r.sess.Encryption)
}
