//go:build linux

package main

import (
	"strings"
	"time"

	"example.org/classicha.git/tests/demo/seed"
	"example.org/classicha.git/tests/drbd/rig"
)

const (
	limit = 60 * time.Second
	ready = "Connected Primary/Secondary UpToDate/UpToDate"
)

func play(s *stage) {
	s.heading("A block device replicated between two nodes")
	s.show(`
serv-a  130.66.201.1 ── eth0 ──┐  each node has /dev/drbd0, backed by /dev/sda1 (160 MiB)
serv-b  130.66.201.2 ── eth0 ──┘  /etc/drbd.conf: an unchanged DRBD 0.7 file from a 2005 article:

    ` + strings.ReplaceAll(strings.TrimSpace(seed.DrbdConf), "\n", "\n    ") + "\n ")
	r := rig.New(s, rig.Options{Conf: seed.DrbdConf, Disks: rig.FileDisks(160 << 20), Settings: []string{"proc-format 0.7"}})
	a, b := r.A, r.B
	s.start = time.Now()

	s.heading("Create the metadata, start drbdd and connect")
	for _, n := range []*rig.Node{a, b} {
		s.say("%s", s.paint("36", n.Name()+"# drbdadm create-md user; drbdd & drbdadm up user"))
		n.Do("drbdadm", "--", "--force", "create-md", "user")
		n.Start()
		notes := n.Do("drbdadm", "up", "user")
		if n == a {
			s.show(notes)
		}
	}
	a.Expect("Connected Secondary/Secondary Inconsistent/Inconsistent", limit)
	s.do(a, "drbdadm proc")

	s.heading("Promote serv-a and run the initial sync")
	s.do(a, "drbdsetup /dev/drbd0 primary --do-what-I-say")
	watchSync(s, a)
	s.do(a, "drbdadm proc")

	s.heading("Create a file system and write a large file; demotion is refused while it is mounted")
	s.do(a, "mkfs.ext3 -q /dev/drbd0 && mkdir -p /run/user0 && mount -t ext3 /dev/drbd0 /run/user0")
	s.do(a, "dd if=/dev/urandom of=/run/user0/large bs=1M count=80 conv=fsync 2>&1 | tail -n 1")
	sum := s.do(a, "md5sum /run/user0/large")
	s.refused(a, "drbdadm secondary user 2>/run/err; code=$?; grep -v drbd.conf: /run/err; exit $code")

	s.heading("Switch over to serv-b")
	s.do(a, "umount /run/user0")
	quiet(s, a, "drbdadm secondary user")
	quiet(s, b, "drbdadm primary user")
	s.do(b, "mkdir -p /run/user0 && mount -t ext3 /dev/drbd0 /run/user0")
	same(s, s.do(b, "md5sum /run/user0/large"), sum)

	s.heading("Kill drbdd on serv-b during a write")
	end := make(chan string, 1)
	go func() {
		end <- b.Run("sh", "-c", "dd if=/dev/urandom of=/run/user0/second bs=64k count=800 oflag=dsync 2>&1 | tail -n 1").Out
	}()
	time.Sleep(300 * time.Millisecond)
	b.Kill()
	s.say("serv-b: drbdd was killed with SIGKILL; starting a new drbdd")
	b.Start()
	s.say("serv-b: the new drbdd has resumed the device; dd only paused, and reports:")
	s.show(<-end)
	b.Expect(ready, limit)
	sum2 := s.do(b, "md5sum /run/user0/second")

	s.heading("Cut the power of serv-b and fail over to serv-a")
	b.Power()
	at := time.Now()
	for a.Run("drbdadm", "primary", "user").Code != 0 {
		if time.Since(at) > limit {
			s.Fatalf("serv-a did not become Primary")
		}
		time.Sleep(200 * time.Millisecond)
	}
	s.say("serv-a is Primary %.1f s after the power cut", time.Since(at).Seconds())
	s.do(a, "mount -t ext3 /dev/drbd0 /run/user0")
	same(s, s.do(a, "md5sum /run/user0/large"), sum)
	same(s, s.do(a, "md5sum /run/user0/second"), sum2)
	s.do(a, "dd if=/dev/urandom of=/run/user0/third bs=1M count=10 conv=fsync 2>&1 | tail -n 1")

	s.heading("Restart serv-b: the resync copies only the changed blocks")
	b.Restore()
	b.Start()
	quiet(s, b, "drbdadm up user")
	a.Expect(ready, limit)
	s.do(a, "drbdadm proc")
	s.do(a, "umount /run/user0")
	quiet(s, a, "drbdadm secondary user")
	size := a.DeviceSize(0)
	a.Expect("Connected Secondary/Secondary UpToDate/UpToDate", limit)
	r.Equal("sda1", size)
	s.say("a block-by-block comparison shows that the two disks are identical")
	s.heading("Done. The demo now removes its nodes, networks, processes and files.")
}

// quiet is do without the notes about the old drbd.conf, which were shown once.
func quiet(s *stage, n *rig.Node, line string) { s.do(n, line+" 2>/dev/null") }

func same(s *stage, got, want string) {
	if got != want {
		s.Fatalf("md5sum is %q, expected %q", got, want)
	}
}

// watchSync shows the progress of the first sync.
func watchSync(s *stage, n *rig.Node) {
	var last time.Time
	for end := time.Now().Add(limit); n.State(0) != ready; time.Sleep(50 * time.Millisecond) {
		if time.Now().After(end) {
			s.Fatalf("the initial sync did not finish: %s", n.State(0))
		}
		for line := range strings.Lines(n.Do("drbdadm", "proc", "--style", "0.7")) {
			if line = strings.TrimSpace(line); strings.Contains(line, "sync'ed:") && time.Since(last) > 400*time.Millisecond {
				s.say("%s", line)
				last = time.Now()
			}
		}
	}
}
