package config

import "slices"

// newWord is a construct of DRBD 9 (drbd-config 9). All take one value.
type newWord struct {
	// Harmless is set if the word changes nothing for a resource with one peer
	// and the 8.4 protocol, whatever its value; Values are those that change
	// nothing otherwise.
	Harmless bool
	Values   []string
	// Instead is the way out with any other value. That is refused, unless Ignored says that the data is as safe
	// without it.
	Instead string
	Ignored bool
}

func (w newWord) harmless(value string) bool { return w.Harmless || slices.Contains(w.Values, value) }

// drbd9 lists the words of DRBD 9 by section. What makes a block
// (connection-mesh, connection) is in parse_nine.go.
var drbd9 = map[Section]map[string]newWord{
	SectionOptions: {
		"auto-promote":                  {Values: []string{"no"}, Ignored: true, Instead: "run drbdadm primary before the device is opened"},
		"auto-promote-timeout":          {Harmless: true},
		"peer-ack-window":               {Harmless: true},
		"peer-ack-delay":                {Harmless: true},
		"twopc-timeout":                 {Harmless: true},
		"twopc-retry-timeout":           {Harmless: true},
		"max-io-depth":                  {Harmless: true},
		"drbd8-api-compatibility":       {Harmless: true},
		"quorum":                        {Values: []string{"off"}, Instead: "write quorum off; and protect the data with fencing resource-and-stonith and a fence-peer handler"},
		"quorum-minimum-redundancy":     {Values: []string{"off"}},
		"on-no-quorum":                  {Harmless: true}, // a quorum itself is refused
		"on-suspended-primary-outdated": {Values: []string{"disconnect"}},
	},
	SectionNet: {
		"transport":             {Values: []string{"tcp", ""}, Instead: "write transport tcp; on both hosts"},
		"load-balance-paths":    {Values: []string{"no"}, Instead: "remove it on both hosts, and bond the interfaces instead"},
		"allow-remote-read":     {Values: []string{"yes", ""}},
		"tls-keyring":           {Harmless: true},
		"tls-privkey":           {Harmless: true},
		"tls-certificate":       {Harmless: true},
		"rdma-ctrl-rcvbuf-size": {Harmless: true},
		"rdma-ctrl-sndbuf-size": {Harmless: true},
		"_name":                 {Harmless: true},
	},
	SectionDisk: {
		"bitmap":                     {Values: []string{"yes", ""}},
		"block-size":                 {Values: []string{"512"}, Instead: "remove it if the data on the device works with the sector size of the backing disks"},
		"discard-granularity":        {Ignored: true},
		"resync-without-replication": {Harmless: true},
		"peer-tiebreaker":            {Harmless: true},
	},
	SectionHandlers: {
		"quorum-lost":  {Harmless: true},
		"disconnected": {Ignored: true, Instead: "use drbdsetup events2 to detect a lost connection"},
	},
	SectionHost: {
		"node-id": {Harmless: true},
	},
	SectionResource: {
		"template-file": {Instead: "copy the sections of that file into the resource or into common"},
	},
}

// moduleVersion begins the words that ask for a version of the kernel module;
// they may stand anywhere.
const moduleVersion = "require-drbd-module-version-"

func lookup9(s Section, name string) (newWord, bool) {
	if len(name) > len(moduleVersion) && name[:len(moduleVersion)] == moduleVersion {
		return newWord{Instead: "remove it: drbdd reports itself as DRBD 8.4"}, true
	}
	w, ok := drbd9[s][name]
	return w, ok
}
