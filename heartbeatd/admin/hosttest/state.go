package hosttest

import (
	"fmt"
	"strings"

	"example.org/classicha.git/heartbeatd/config"
)

// State describes the world without what differs between two runs of a verb: its records, and the numbers of writes.
func (w *World) State() string {
	var b strings.Builder
	for _, n := range w.sorted() {
		line := func(format string, args ...any) { fmt.Fprintf(&b, n.Name+": "+format+"\n", args...) }
		line("off=%t mounts=%v at boot: heartbeat=%t drbd=%t drbdd=%t", n.Off, n.Mounts, !n.Disabled[heartbeatUnit], !n.Disabled[drbdUnit], !n.Disabled[drbddUnit])
		for _, name := range sortedKeys(n.Files) {
			if !strings.HasPrefix(name, config.StateDir+"/") {
				line("%s %q", name, n.Files[name])
			}
		}
		if n.Daemon != nil {
			line("heartbeat %q failures=%q", n.Daemon.Loaded, n.Daemon.failures)
		}
		line("unadjusted=%q", n.Unadjusted())
		for _, name := range sortedKeys(n.Units) {
			line("%s %+v", name, *n.Units[name])
		}
		for _, name := range sortedKeys(n.Mirrors) {
			line("%+v", *n.Mirrors[name])
		}
		for _, name := range sortedKeys(n.Disks) {
			d := n.Disks[name]
			line("%s size=%d filesystem=%t metadata=%t", name, d.Size, d.FS != nil, d.Generations != nil)
		}
		for _, name := range sortedKeys(n.Dirs) {
			line("%s stale=%t", name, n.Dirs[name].Stale)
		}
	}
	return b.String()
}
