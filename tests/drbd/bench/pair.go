//go:build linux

package main

import (
	"cmp"
	"context"
	"fmt"
	"os/exec"
	"strings"
	"time"

	"example.org/classicha.git/tests/drbd/rig"
)

// The replication link is a cable between the two nodes, without the lab's bridge.
const (
	link = "repl0"
	conf = `resource r0 {
  net { protocol %s; %s }
  disk { %s %s }
  device /dev/drbd0;
  disk %s;
  meta-disk internal;
  on serv-a { address 192.0.2.1:7788; }
  on serv-b { address 192.0.2.2:7788; }
}
`
	primaryInSync   = "Connected Primary/Secondary UpToDate/UpToDate"
	secondaryInSync = "Connected Secondary/Primary UpToDate/UpToDate"
)

// pair is a subject in a stage: two nodes, of which A runs the jobs. The raw disk uses A only.
type pair struct {
	*rig.Rig
	subject
	ctx    context.Context
	script *rig.Script
	stage  stage
	each   time.Duration
	device string // on A
	disks  [2]*disk
	runs   int // of jobs so far
}

func newPair(ctx context.Context, script *rig.Script, p *plan, st stage, s subject) *pair {
	pr := &pair{subject: s, ctx: ctx, script: script, stage: st, each: p.each, device: "/dev/sda1"}
	kind := p.disk
	if st.disk != "" {
		kind = diskKinds[st.disk]
	}
	s.net += st.netOptions
	switch {
	case strings.Contains(s.net, "tls"):
	case st.streaming:
		s.net += encrypted
	default:
		s.net += " tls no;"
	}
	pr.Rig = rig.New(script, rig.Options{
		Program:  s.program,
		Conf:     fmt.Sprintf(conf, cmp.Or(s.protocol, "C"), s.net, st.diskOptions, s.disk, s.backing()),
		Settings: []string{s.setting},
		Disks: func(node int, _ string) (map[string]rig.Disk, error) {
			if pr.single() && node > 0 {
				return map[string]rig.Disk{}, nil
			}
			size := st.size
			if s.file != "" {
				size += size/8 + 64*mib // The file system needs room too.
			}
			d, err := kind.create(size, p.dir)
			if err != nil {
				return nil, err
			}
			script.Cleanup(func() { _ = d.content.Close() })
			pr.disks[node] = d
			disks := map[string]rig.Disk{"sda1": d.Disk}
			if st.store > 0 && node > 0 {
				store, err := kind.create(st.store*5/4, p.dir)
				if err != nil {
					return nil, err
				}
				script.Cleanup(func() { _ = store.content.Close() })
				disks["sdb1"] = store.Disk
			}
			return disks, nil
		},
	})
	pr.stopIfInterrupted()
	pr.Must(pr.disks[0].fill(st.filled))
	if !pr.single() {
		pr.plugCable()
	}
	if !s.raw {
		pr.bringUp()
	}
	if st.prepare != nil {
		st.prepare(pr)
	}
	return pr
}

func (p *pair) single() bool { return p.raw && !p.stage.streaming }

func (p *pair) nodes() []*rig.Node {
	if p.single() {
		return []*rig.Node{p.A}
	}
	return []*rig.Node{p.A, p.B}
}

func namespace(n *rig.Node) string { return strings.TrimSuffix(n.Path(""), "/root") + "/ns/net" }

// plugCable works from outside, because a node cannot see the namespaces of the other node.
func (p *pair) plugCable() {
	if p.stage.delay > 0 {
		p.startDelayLine()
	} else if out, err := exec.CommandContext(p.ctx, "nsenter", "--net="+namespace(p.A),
		"ip", "link", "add", link, "type", "veth", "peer", "name", link, "netns", namespace(p.B)).CombinedOutput(); err != nil {
		p.Fatalf("create the replication link: %v\n%s", err, out)
	}
	for i, n := range p.nodes() {
		n.Do("ip", "address", "add", fmt.Sprintf("192.0.2.%d/24", i+1), "dev", link)
		n.Do("ip", "link", "set", link, "up", "txqueuelen", "10000")
	}
}

// bringUp makes A the Primary without an initial sync.
func (p *pair) bringUp() {
	for _, n := range p.nodes() {
		if p.file != "" { // As hb init does, this leaves the blocks unwritten.
			p.do(n, "sh", "-ec", `mkfs.ext4 -q -b 4096 -E nodiscard,lazy_itable_init=0,lazy_journal_init=0 /dev/sda1
				mount --mkdir /dev/sda1 "${0%/*}"; fallocate -l "$1" "$0"`, p.file, fmt.Sprint(p.stage.size))
		}
		n.Do("mount", "-o", "remount,rw", "/sys") // drbdd sets the queue of its own device there, as on a real node.
		n.Start(p.prepareStore(n)...)
		n.Do(append([]string{"drbdmeta", "--force", "0", "v08", p.backing(), "internal", "create-md"}, p.stage.createMD...)...)
		n.Do("drbdadm", "up", "r0")
	}
	for _, n := range p.nodes() {
		n.Expect("Connected Secondary/Secondary Inconsistent/Inconsistent", time.Minute)
	}
	p.A.Do("drbdsetup", "new-current-uuid", "0", "--clear-bitmap")
	p.expect(p.A, "Connected Secondary/Secondary UpToDate/UpToDate")
	p.A.Do("drbdadm", "primary", "r0")
	p.expect(p.B, secondaryInSync)
	p.device = "/dev/drbd0"
	if p.alone {
		p.A.Do("drbdadm", "disconnect", "r0")
	}
}

// expect waits for a state of a node's volume.
func (p *pair) expect(n *rig.Node, state string) {
	p.Wait(limit, fmt.Sprintf("%s of %s is %s", n.Name(), p.name, state), func() bool {
		p.stopIfInterrupted()
		return n.State(0) == state
	})
}

func (p *pair) sleep(d time.Duration) {
	select {
	case <-time.After(d):
	case <-p.ctx.Done():
	}
	p.stopIfInterrupted()
}

func (p *pair) stopIfInterrupted() { p.Must(p.ctx.Err()) }

// do runs a command on a node, and ends the benchmark if it fails.
func (p *pair) do(n *rig.Node, args ...string) string {
	p.stopIfInterrupted()
	r := n.RunFor(limit, args...)
	if r.Code != 0 {
		p.Fatalf("%s of %s: %s: exit code %d\n%s", n.Name(), p.name, strings.Join(args, " "), r.Code, r.Out)
	}
	return r.Out
}

// measure runs a job once.
func (p *pair) measure(j job) sample {
	p.runs++
	before := p.usage()
	s := j.run(p)
	if s.used == (usage{}) {
		s.used = p.usage().since(before)
	}
	if p.stage.singleUse {
		return s
	}
	if p.mirrored() { // A Primary that has lost its peer would look fast.
		if state := p.A.State(0); state != primaryInSync {
			p.Fatalf("%s is %q after the job %s, want %q", p.name, state, j.name, primaryInSync)
		}
	}
	for _, n := range p.nodes() { // The next job must not pay for what this one left in a cache.
		p.do(n, "sync", p.backing())
	}
	return s
}

// finish checks that the peer was never lost and that both disks are equal.
func (p *pair) finish() {
	if p.stage.finish != nil {
		p.stage.finish(p)
	}
	if !p.mirrored() || p.stage.singleUse {
		return
	}
	size := p.A.DeviceSize(0)
	if size == 0 {
		p.Fatalf("drbdd of %s does not report the size of its device", p.name)
	}
	if n := p.A.Logged("Handshake successful"); n > 1 {
		p.Fatalf("%s has connected %d times, so some writes were not replicated while they were measured", p.name, n)
	}
	p.do(p.A, "drbdadm", "secondary", "r0")
	p.expect(p.B, "Connected Secondary/Secondary UpToDate/UpToDate")
	if p.file != "" {
		if digest := []string{"sh", "-c", `head -c "$1" "$0" | sha256sum`, p.file, fmt.Sprint(size)}; p.do(p.A, digest...) != p.do(p.B, digest...) {
			p.Fatalf("%s: the two files differ", p.name)
		}
	} else if err := compareDisks(p.disks[0], p.disks[1], size); err != nil {
		p.Fatalf("%s: %v", p.name, err)
	}
}
