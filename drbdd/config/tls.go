package config

import (
	"slices"
	"strings"
)

// Options of an encrypted connection.
const (
	OptionTLS         = "tls"
	OptionTLSName     = "tls-name"
	OptionTLSPeerName = "tls-peer-name"
)

// tlsTable has the one word of drbd.conf that DRBD 8.4 does not know. Without it, two drbdd agree on TLS by themselves.
var tlsTable = []OptionDef{
	{Section: SectionNet, Name: OptionTLS, Type: Bool, Applies: Extension, Since: "9.2.6",
		Meaning: "require or refuse TLS 1.3"},
}

// tlsNames are not valid in drbd.conf: drbdadm takes their values from the host sections.
var tlsNames = concat([]OptionDef{
	{Section: SectionNet, Name: OptionTLSName, Type: String, Applies: Extension, Meaning: "this host's name"},
	{Section: SectionNet, Name: OptionTLSPeerName, Type: String, Applies: Extension, Meaning: "the peer's name"},
})

// Extensions returns the options of a section that drbdd's drbdsetup accepts in addition to SetupOptions.
func Extensions(s Section) []*OptionDef {
	if s != SectionNet {
		return nil
	}
	return append(OptionsOf(s, Extension), tlsNames...)
}

// TLSNames returns the names by which the hosts of a resource know each other in TLS, and whether it has tls yes.
// The names are empty if this host or its peer is not known.
func (c *Config) TLSNames(r *Resource) (own, peer string, on bool) {
	if o, ok := Last(c.Merged(r, SectionNet), OptionTLS); !ok || !o.Yes() {
		return "", "", false
	}
	if r.Me == nil || r.Peer == nil {
		return "", "", true
	}
	return r.Me.tlsName(), r.Peer.tlsName(), true
}

// tlsName is the same on both hosts, in whichever order their files list the names of a section.
func (h *Host) tlsName() string {
	if h.Kind == Floating {
		return h.Address.IP
	}
	return strings.Join(slices.Sorted(slices.Values(h.Names)), ",")
}

// withTLS completes the options of a connection.
func (c *Config) withTLS(r *Resource, opts []Option) []Option {
	_, set := Last(opts, OptionTLS)
	opts = slices.DeleteFunc(opts, func(o Option) bool { return o.Name == OptionTLS })
	own, peer, on := c.TLSNames(r)
	if on {
		opts = append(opts, Option{Name: OptionTLS, Value: "yes"})
	} else if set {
		opts = append(opts, Option{Name: OptionTLS, Value: "no"})
	}
	if own != "" {
		opts = append(opts, Option{Name: OptionTLSName, Value: own}, Option{Name: OptionTLSPeerName, Value: peer})
	}
	return opts
}
