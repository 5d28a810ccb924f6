//go:build linux

package main

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"example.org/classicha.git/drbdd/control"
	"example.org/classicha.git/tests/kit/testkit"
)

const (
	// deadTime passes between the cut and the promotion, and does not count. It is shorter than DRBD's default ping-int.
	deadTime = 2 * time.Second
	// pingLead is how long before the end of the dead time heartbeatd has drbdd ping a silent peer, with the default ping-timeout.
	pingLead = 700 * time.Millisecond
)

// No heartbeatd runs here; tests/bench/pair measures both daemons together. The first job sends heartbeatd's request
// for a ping. The second shows what remains under a cluster manager that does not.
var (
	failoverStage        = failoverWith("failover", "failover with ext4, after heartbeatd's request for a ping", true)
	unaidedFailoverStage = failoverWith("failover-unaided", "failover with ext4, without a request for a ping", false)
)

func failoverWith(name, title string, ping bool) stage {
	return stage{
		part: "failover", title: "After a cut cable and the dead time: " + title, size: 256 * mib, needs: []string{"mkfs.ext4"},
		maxRounds: 3, mirrorsOnly: true, singleUse: true,
		prepare: makeFileSystem,
		jobs: []job{{
			name: name, title: title, unit: "ms", yardstick: "the mount alone", run: func(p *pair) sample { return failover(p, ping) },
		}},
	}
}

// failover cuts the cable under a mounted file system, and measures the time until the peer has written to it.
func failover(p *pair, ping bool) sample {
	repo, err := testkit.Repo()
	p.Must(err)
	written := p.smallFiles("before", time.Second/2)
	p.do(p.A, "ip", "link", "set", link, "down")
	p.sleep(deadTime - pingLead)
	if ping {
		_, err := control.Call(p.ctx, p.B.Socket(), control.Request{Cmd: "probe", Minor: -1})
		p.Must(err)
	}
	p.sleep(pingLead)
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
