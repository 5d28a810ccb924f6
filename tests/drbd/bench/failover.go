//go:build linux

package main

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"example.org/classicha.git/tests/drbd/rig"
)

// deadTime passes between the cut and the promotion, and does not count. drbdd's own timeouts are longer.
const deadTime = 2 * time.Second

var failoverStage = stage{
	part: "failover", title: "Failover after a cut cable", size: 256 * mib, needs: []string{"mkfs.ext4"},
	maxRounds: 3, mirrorsOnly: true, singleUse: true,
	prepare: makeFileSystem,
	jobs: []job{{
		name: "failover", title: "failover with ext4 after the dead time", unit: "ms", yardstick: "the mount alone", run: failover,
	}},
}

// failover cuts the cable under a mounted file system, and measures the time until the peer has written to it.
func failover(p *pair) sample {
	repo, err := rig.Repo()
	p.Must(err)
	written := p.smallFiles("before", time.Second/2)
	p.do(p.A, "ip", "link", "set", link, "down")
	p.sleep(deadTime)
	var r failoverResult
	p.inNode(p.B, &r, "failover", filepath.Join(repo, "resource.d/drbddisk"), "r0", "start")
	for i := range written.Files {
		name := fmt.Sprint(mountPoint, "/before/", i)
		if got, err := os.ReadFile(p.B.Path(name)); err != nil || !bytes.Equal(got, fileContent) {
			p.Fatalf("%s: the file %s was synced, but is damaged or missing after the failover (%v)", p.name, name, err)
		}
	}
	p.do(p.B, "umount", mountPoint)
	p.do(p.A, "drbdadm", "disconnect", "--force", "r0") // Otherwise the unmount would wait for the peer.
	unmount(p)
	return sample{
		value: milliseconds(r.Promote + r.Mount + r.Write), yardstick: milliseconds(r.Mount),
		notes: []note{{"promote", milliseconds(r.Promote)}, {"mount", milliseconds(r.Mount)}, {"first fsync", milliseconds(r.Write)}},
	}
}

func milliseconds(d time.Duration) float64 { return d.Seconds() * 1e3 }
