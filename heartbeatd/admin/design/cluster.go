// Package design derives the settings of a cluster from what it has: nodes, links, fence devices, a witness, mirrors
// and groups. The result does not depend on the order in which these were added. The package is pure.
//
//	Answers of hb init --> Cluster --> Settings --> new files
//	files --> Of --> Cluster --> Diff or Tune --> Difference --> edited files, or the advice of hb check
//
// A value that no release of hb init would have written belongs to the operator. It is kept, and the settings that
// depend on it follow it.
package design

import (
	"cmp"
	"maps"
	"path"
	"slices"
	"strings"
	"time"

	drbd "example.org/classicha.git/drbdd/config"
	"example.org/classicha.git/heartbeatd/config"
)

// Cluster is what a cluster has.
type Cluster struct {
	Nodes   int
	Links   int      // This is the number of interfaces and serial ports that carry heartbeats.
	Devices []string // These are the types of the fence devices of all nodes.
	Witness string   // This is the value of the witness line.
	Mirrors []string // These are the DRBD resources that fail over with a group.
	Clients bool     // The cluster has a virtual IP or several groups.
	Legacy  bool     // It has auto_failback legacy.
	Timings Timings
	// NoFreeze says that two nodes without proof take over on silence: their files have always done so, or one runs 0.6.0,
	// which refuses no_quorum freeze without a witness.
	NoFreeze bool
	NoDrbdd  bool // The mirrors may run on the kernel's DRBD, so drbdd.cf gets no settings.
	Virtual  bool // This node is a virtual machine. A pause would stop its clock, and so extend its lease.
	// Pausable says that all groups are known to be pausable, and that the watchdogs are fast enough. Files cannot show that.
	Pausable bool

	SyncDirs []config.SyncDir // The groups need these lines, and haext.cf has none for their directories.

	NewChecks []NewCheck
	Checks    []NewCheck // These are current, and their options are those of hb init.

	Present Values // This is what the files say.
	Own     Values // These are the operator's values. An empty one means that the operator wants no such line.
}

// Key identifies a setting.
type Key struct {
	File     string // This is config.HACfName, config.ExtName, DRBDConf or DrbddCF.
	Mirror   string
	Section  drbd.Section // Only DRBDConf has sections.
	Name     string
	Resource string // Only the monitor line of a NewCheck has one, and sync_writes has its directory here.
}

// These files have settings besides those of heartbeat. DRBDConf includes the files that it includes.
const (
	DRBDConf = "drbd.conf"
	DrbddCF  = "drbdd.cf"
)

// Values has the value of each setting as it is written, without the keyword.
type Values map[Key]string

// Directive returns the key of a directive of ha.cf or haext.cf.
func Directive(name string) Key {
	if _, ext := config.Lookup(name); ext {
		return Key{File: config.ExtName, Name: name}
	}
	return Key{File: config.HACfName, Name: name}
}

// Option returns the key of an option in drbd.conf.
func Option(mirror, name string) Key {
	return Key{File: DRBDConf, Mirror: mirror, Section: sections[name], Name: name}
}

var sections = map[string]drbd.Section{
	"timeout": drbd.SectionNet, "ping-int": drbd.SectionNet, "connect-int": drbd.SectionNet, "ping-timeout": drbd.SectionNet,
	"wfc-timeout": drbd.SectionStartup, "degr-wfc-timeout": drbd.SectionStartup, "outdated-wfc-timeout": drbd.SectionStartup,
	"fencing": drbd.SectionDisk, "fence-peer": drbd.SectionHandlers,
}

// The parsers compare the members of each family, so a family is changed or kept as a whole.
var (
	timingNames  = []string{"keepalive", "warntime", "deadtime"}
	timeoutNames = []string{"timeout", "ping-int", "connect-int"}
)

// BootWaits are the options that limit how long a mirror waits for its peer at boot.
var BootWaits = []string{"wfc-timeout", "degr-wfc-timeout", "outdated-wfc-timeout"}

// family returns the keys that go with k, including k.
func (k Key) family() (keys []Key) {
	for _, names := range [][]string{timingNames, timeoutNames} {
		if slices.Contains(names, k.Name) {
			for _, k.Name = range names {
				keys = append(keys, k)
			}
			return keys
		}
	}
	return []Key{k}
}

// Statement returns a value as the file has it, without a semicolon or a comment.
func (k Key) Statement(value string) string {
	switch {
	case k.File == DrbddCF && k.Mirror != "":
		return k.Name + " " + k.Mirror + " " + value
	case k.Section == drbd.SectionHandlers:
		return k.Name + ` "` + value + `"`
	}
	return k.Name + " " + value
}

// inEffect replaces an empty value by the default of the program that reads it.
func (k Key) inEffect(value string) string {
	switch {
	case value != "":
		return value
	case k.File == DRBDConf:
		return drbd.Lookup(k.Section, k.Name).Default
	case k.File == DrbddCF:
		return "0"
	}
	d, _ := config.Lookup(k.Name)
	return d.Default
}

// same reports whether two values have the same effect.
func (k Key) same(a, b string) bool {
	return slices.EqualFunc(strings.Fields(k.inEffect(a)), strings.Fields(k.inEffect(b)), func(a, b string) bool {
		return a == b || k.Section == drbd.SectionHandlers && path.Base(a) == path.Base(b) || k.File != DrbddCF && duration(a) > 0 && duration(a) == duration(b)
	})
}

// duration reads a time of ha.cf or haext.cf. Any other word gives 0.
func duration(word string) time.Duration {
	d, _ := config.Time(word)
	return d
}

// Keep declares the present values of the settings with this name to be the operator's.
func (c Cluster) Keep(name string) Cluster {
	c.Own = c.Own.clone()
	for _, k := range c.keysCalled(name) {
		c.Own[k] = c.Present[k]
	}
	return c
}

// Reset lets a Difference replace the operator's values of the settings with these names.
func (c Cluster) Reset(names ...string) Cluster {
	c.Own = c.Own.clone()
	for _, name := range names {
		if slices.Contains(timingNames, name) {
			c.Timings = Normal
		}
		for _, k := range c.keysCalled(name) {
			delete(c.Own, k)
		}
	}
	return c
}

func (c Cluster) keysCalled(name string) (keys []Key) {
	for _, k := range c.keys() {
		if k.Name == name {
			keys = append(keys, k.family()...)
		}
	}
	return keys
}

// Names returns the sorted names of all settings.
func Names() (names []string) {
	for _, k := range (Cluster{Mirrors: []string{"any"}}).keys() {
		if k != witnessKey {
			names = append(names, k.Name)
		}
	}
	slices.Sort(names)
	return names
}

var (
	witnessKey = Directive("witness")
	evictKey   = Key{File: DrbddCF, Name: "evict-after"}
)

func syncKey(line config.SyncDir) Key {
	return Key{File: config.ExtName, Name: config.SyncWrites, Resource: line.Dir}
}

func scrubKey(mirror string) Key { return Key{File: DrbddCF, Mirror: mirror, Name: "scrub"} }

// keys returns the key of each setting that a cluster with these mirrors can have, in the order in which they are shown.
func (c Cluster) keys() (keys []Key) {
	for name := range strings.FieldsSeq(`keepalive warntime deadtime initdead watchdog respawn monitor proofs drill failover reset_clients hold_clients
		stonith_delay stonith_check stonith_sequence no_quorum witness track_copies no_quorum_pause failover_lease`) {
		keys = append(keys, Directive(name))
	}
	for _, mirror := range c.Mirrors {
		for _, name := range slices.Concat(BootWaits, timeoutNames, []string{"ping-timeout", "fencing", "fence-peer"}) {
			keys = append(keys, Option(mirror, name))
		}
	}
	for _, n := range slices.Concat(c.NewChecks, c.Checks) {
		keys = append(keys, n.key())
	}
	for _, line := range c.SyncDirs {
		keys = append(keys, syncKey(line))
	}
	keys = append(keys, evictKey)
	for _, mirror := range c.Mirrors {
		keys = append(keys, scrubKey(mirror))
	}
	return keys
}

func (v Values) clone() Values {
	next := Values{}
	maps.Copy(next, v)
	return next
}

func (v Values) has(k Key) bool {
	_, ok := v[k]
	return ok
}

// time returns a directive's time, or its default.
func (v Values) time(name string) time.Duration {
	k := Directive(name)
	return cmp.Or(duration(v[k]), duration(k.inEffect("")))
}
