//go:build linux

package main

import (
	"strings"
	"time"

	"example.org/classicha.git/tests/drbd/rig"
	"example.org/classicha.git/tests/lab"
	"example.org/classicha.git/tests/lab/records"
)

const (
	up    = 60 * time.Second
	ready = "Connected Primary/Secondary UpToDate/UpToDate"
)

// disks: section 4.3, the first sync and a file system.
func (p *pair) disks() {
	p.out.chapter("The disks")
	for _, n := range p.nodes() {
		p.do(n, "drbdadm -- --force create-md user")
		n.Start()
		p.do(n, "drbdadm up user")
	}
	p.a.Expect("Connected Secondary/Secondary Inconsistent/Inconsistent", up)
	p.do(p.a, "drbdsetup /dev/drbd0 primary --do-what-I-say")
	p.a.Expect(ready, up)
	p.out.output(p.do(p.a, "drbdadm proc"))
	p.do(p.a, "mkfs.ext3 -q -E nodiscard /dev/drbd0 && mkdir -p "+mount1+" && mount -t ext3 /dev/drbd0 "+mount1+
		" && install -d -o redis "+mount1+"/redis && umount "+mount1)
	p.do(p.a, "drbdadm secondary user")
}

// service: heartbeat brings it up.
func (p *pair) service() {
	p.out.chapter("The service")
	for _, n := range p.nodes() {
		n.Do("mkdir", "-p", mount1, mount2)
		p.heartbeat(n)
	}
	p.rec = &records.Writer{Lab: p.r.Lab, Addr: vip + ":6379", Every: 3 * time.Millisecond, Served: p.served}
	p.rec.Start()
	p.Cleanup(p.rec.Stop) // before the machines go, also if something goes wrong
	p.acknowledged(1, up)
	// For its first five seconds a node asks for two seconds more of patience (heartbeat-wire 11).
	time.Sleep(6 * time.Second)
	p.out.monitor(p.b.Node)
}

// powerCut: serv-a dies while it writes.
func (p *pair) powerCut() {
	p.out.chapter("serv-a loses power in the middle of a write")
	at := time.Now()
	p.note(p.a, red, "power cut: the machine stops, and its disk loses all unflushed writes")
	p.out.power("serv-a", at, false)
	p.a.Power()
	p.until(up, "the database on serv-b", func() bool { return p.database.from() == "serv-b" })
	p.acknowledged(50, up)
	p.complete("from serv-b")
	pause, first := p.rec.Pause(at)
	p.measure("power cut: write outage", pause)
	if dead, ok := p.b.FindLog(at, "node serv-a: is dead"); ok {
		p.measure("    failure detection (deadtime 2)", dead.Time.Sub(at))
		p.measure("    from then to the first acknowledgement", first.Sub(dead.Time))
		p.steps(p.b, at, "takeover complete")
	}
	time.Sleep(time.Second)
	p.out.output(p.b.Do("drbdadm", "proc"))
}

// comeBack: serv-a returns, gets what changed and takes its service again.
func (p *pair) comeBack() {
	p.out.chapter("serv-a returns: only the changes are resynced, then the service fails back")
	at, before := time.Now(), len(resyncs(p.b.DaemonLog()))
	p.a.Restore()
	p.out.power("serv-a", at, true)
	p.note(p.a, bold, "power on; drbdd and heartbeat start as after a boot")
	p.a.Start()
	p.a.Do("sh", "-c", "drbdadm up user 2>/dev/null")
	p.a.Do("mkdir", "-p", mount1, mount2)
	p.resync(p.b)
	for _, line := range resyncs(p.b.DaemonLog())[before:] {
		p.out.output(line)
	}
	p.measure("from power on to the end of the resync", time.Since(at))
	p.heartbeat(p.a)
	p.until(up, "the database on serv-a again", func() bool { return p.database.from() == "serv-a" })
	p.acknowledged(50, up)
	p.complete("from serv-a")
	pause, _ := p.rec.Pause(at)
	p.measure("failback: write outage", pause)
	time.Sleep(time.Second)
}

// bothServe: a second group whose home is serv-b.
func (p *pair) bothServe() {
	p.out.chapter("Active/active: serv-b runs a second service, which fails over to serv-a")
	p.out.text("  added to haresources:\n      %s", strings.Join(fold(secondGroup, 70), "\n      "))
	p.out.text("  added to drbd.conf:\n      resource site, /dev/drbd1 on /dev/sdb1, port 7789\n")
	for _, n := range p.nodes() {
		p.must(n.SetConf(p.files["drbd.conf"] + secondResource))
	}
	for _, n := range p.nodes() {
		p.do(n, "drbdadm -- --force create-md site && drbdadm up site")
	}
	p.b.ExpectOf(1, "Connected Secondary/Secondary Inconsistent/Inconsistent", up)
	p.do(p.b, "drbdadm -- --overwrite-data-of-peer primary site")
	p.b.ExpectOf(1, ready, up)
	p.do(p.b, "mkfs.ext3 -q -E nodiscard /dev/drbd1 && mount -t ext3 /dev/drbd1 "+mount2+" && mkdir "+mount2+
		"/html && echo '"+sitePage+"' >"+mount2+"/html/index.html && umount "+mount2)
	p.do(p.b, "drbdadm secondary site")
	for _, n := range p.nodes() {
		p.must(n.Conf("haresources", p.files["haresources"]+secondGroup))
	}
	for _, n := range p.nodes() {
		p.do(n, "kill -HUP $(cat /run/heartbeat.pid)")
	}
	page := p.r.Lab.Client(vip2+":80", 20*time.Millisecond, 300*time.Millisecond, p.page.shot)
	defer page.Stop()
	// serv-b has the other groups of its home, and so it starts the new one. During a move another is refused.
	p.until(up, "the page from serv-b", func() bool { return p.page.from() == "serv-b" })
	p.until(up, "the end of its start", func() bool { return strings.HasPrefix(p.b.Run("hb_mon", "-s").Out, "OK") })
	asked := time.Now()
	p.do(p.b, "/usr/share/heartbeat/hb_standby local")
	p.until(up, "the page from serv-a", func() bool { return p.page.from() == "serv-a" })
	// The page comes before the last script has ended, and during one move another is refused.
	_, err := p.b.WaitLog(asked, "Other node completed standby takeover", up)
	p.must(err)
	p.do(p.b, "/usr/share/heartbeat/hb_takeover local")
	p.until(up, "the page from serv-b", func() bool { return p.page.from() == "serv-b" })
	time.Sleep(2 * time.Second)
	p.out.monitor(p.a.Node)

	at := time.Now()
	p.note(p.b, red, "power cut")
	p.out.power("serv-b", at, false)
	p.b.Power()
	p.until(up, "the page from serv-a", func() bool { return p.page.from() == "serv-a" })
	time.Sleep(time.Second)
	p.acknowledged(50, up)
	pause, _ := p.rec.Pause(at)
	p.complete("from serv-a")
	shots := page.Stop()
	p.pages = pages(shots)
	if gone, _, ok := lab.Outage(shots, at); ok {
		p.measure("power cut of serv-b: web server outage", gone)
	}
	p.measure("    meanwhile the database paused (ping-int 10)", pause)
}

// resyncs are the lines of a log that tell of them.
func resyncs(log string) (out []string) {
	for line := range strings.Lines(log) {
		if _, said, _ := strings.Cut(line, " info: block drbd0: "); strings.Contains(said, "will sync") || strings.Contains(said, "Resync done") {
			out = append(out, said)
		}
	}
	return out
}

// resync waits for the end of a resync and shows its progress.
func (p *pair) resync(n *rig.Node) {
	shown := time.Now()
	p.until(up, "the end of the resync", func() bool {
		if time.Since(shown) > time.Second {
			shown = time.Now()
			for line := range strings.Lines(n.Do("drbdadm", "proc")) {
				if line = strings.TrimSpace(line); strings.Contains(line, "sync'ed:") {
					p.note(n, plain, "%s", line)
				}
			}
		}
		return n.State(0) == ready
	})
}
