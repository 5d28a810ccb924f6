package addrscript

import (
	"bytes"
	"cmp"
	"io/fs"
	"os"
	"path/filepath"

	"example.org/classicha.git/etc"
	"example.org/classicha.git/heartbeatd/catalog/ipaddr"
	resourced "example.org/classicha.git/resource.d"
)

// environment is what a script gets from its caller.
type environment func(name string) string

// or is the value of a variable, or what the scripts take when there is none.
func (e environment) or(name, fallback string) string {
	return cmp.Or(e(name), fallback)
}

func (e environment) bin() string { return e.or("HA_BIN", "/usr/libexec/heartbeat") }
func (e environment) tmp() string { return e.or("HA_RSCTMP", "/run/resource-agents") }

// ours tells whether a script, and all that it would read and call, is as we have installed it.
// The files are read each time: that takes less than a tenth of a millisecond.
func ours(script string, env environment) bool {
	name := filepath.Base(script)
	if _, known := ipaddr.Scripts[name]; !known || env("HA_LOGTAG") != "" {
		return false
	}
	functions := env.or("HA_FUNCS", env.or("HA_DIR", "/etc/ha.d")+"/shellfuncs")
	if !same(script, resourced.Scripts, name) || !same(filepath.Dir(script)+"/hafuncs", resourced.Scripts, "hafuncs") ||
		!same(functions, etc.Heartbeat, "ha.d/shellfuncs") {
		return false
	}
	for _, program := range []string{"send_arp", "send_ua", "hb_whohas"} {
		to, err := filepath.EvalSymlinks(env.bin() + "/" + program)
		if err != nil || filepath.Base(to) != "heartbeatd" {
			return false // somebody's own
		}
	}
	return true
}

// same compares a file with the one that we carry.
func same(path string, carried fs.ReadFileFS, name string) bool {
	want, err := carried.ReadFile(name)
	if err != nil {
		return false
	}
	if fi, err := os.Stat(path); err != nil || fi.Size() != int64(len(want)) || !fi.Mode().IsRegular() {
		return false
	}
	got, err := os.ReadFile(path)
	return err == nil && bytes.Equal(got, want)
}
