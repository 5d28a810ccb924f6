package options

import (
	"maps"
	"slices"

	"example.org/classicha.git/drbdd/config"
	"example.org/classicha.git/drbdd/replica"
)

// once are options of connect that are no part of a configuration: they are
// neither shown nor kept when options are set again.
var once = map[string]bool{"discard-my-data": true, "tentative": true}

// Net are the core's options of a connection; what m does not name has its
// default. Names of the section net without a field are checked only.
func Net(m map[string]string) (replica.NetOptions, error) {
	o := replica.DefaultNetOptions()
	return o, fill(&o, config.SectionNet, m, netFields)
}

// SocketOptions are those options of a connection that the core does not know.
func SocketOptions(m map[string]string) (Socket, error) {
	o := Socket{Cork: true}
	return o, fill(&o, config.SectionNet, m, socketFields)
}

// Disk are the core's options of a disk.
func Disk(m map[string]string) (replica.DiskOptions, error) {
	o := replica.DefaultDiskOptions()
	o.RepairErrors = m["on-io-error"] == ""
	return o, fill(&o, config.SectionDisk, m, diskFields)
}

// Resource are the core's options of a resource.
func Resource(m map[string]string) (replica.ResourceOptions, error) {
	var o replica.ResourceOptions
	return o, fill(&o, config.SectionOptions, m, resourceFields)
}

func fill[T any](o *T, s config.Section, m map[string]string, fields map[string]field[T]) error {
	for _, name := range slices.Sorted(maps.Keys(m)) {
		v, err := checked(s, name, m[name])
		if err != nil {
			return err
		}
		if f, ok := fields[name]; ok {
			f(o, v)
		}
	}
	return nil
}

func checked(s config.Section, name, value string) (string, error) {
	if s == config.SectionNet && once[name] {
		return Bool(name, value)
	}
	if s == config.SectionDisk && name == "on-io-error" && value == "panic" {
		return value, nil // a word of 0.7; drbdsetup 8.4 does not let it through
	}
	d := config.Lookup(s, name)
	if d == nil {
		return "", refuse("Option --%s: unknown in section %s", name, s)
	}
	return Value(d, value)
}

func defaultOf(s config.Section, name string) string {
	if d := config.Lookup(s, name); d != nil {
		return Default(d)
	}
	return "no" // discard-my-data, tentative
}

// setAtAttach reports whether only attach sets an option, so that disk-options --set-defaults leaves it alone.
func setAtAttach(s config.Section, name string) bool {
	d := config.Lookup(s, name)
	return d != nil && d.Applies == config.AtAttach
}

// Merge is the options that were set before, changed by a command: with defaults
// those that the command does not name go back to their default. What equals its
// default is left out, and so is what holds for one connect only. on-io-error
// always stays, because setting it disables the repair of bad sectors.
func Merge(s config.Section, before, change map[string]string, defaults bool) map[string]string {
	m := map[string]string{}
	for name, v := range before {
		if !defaults || setAtAttach(s, name) {
			m[name] = v
		}
	}
	maps.Copy(m, change)
	maps.DeleteFunc(m, func(name, v string) bool {
		return s == config.SectionNet && once[name] || v == defaultOf(s, name) && name != "on-io-error"
	})
	return m
}
