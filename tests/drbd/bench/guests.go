//go:build linux

package main

import (
	"context"
	_ "embed"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"example.org/classicha.git/tests/drbd/rig"
	"example.org/classicha.git/tests/kernel/vm"
	"example.org/classicha.git/tests/lab"
)

const (
	guestDisk  = 64 << 20
	guestLimit = 10 * time.Minute
	slowOps    = 250 // a second, of a slow disk
)

// fronts are the ways to a device in a guest; kernel is the kernel's own DRBD.
var fronts = []string{"fuse", "ublk", "nbd", "kernel"}

// setting is one table: each front has a resource for it, with a disk in each guest.
type setting struct {
	title    string
	mirrored bool
	ops      int    // that a disk does in a second; 0: no limit
	base     string // the front that the others are compared with
	longer   int    // factor for the time of a job
}

// guestParts are the parts that need virtual machines.
var guestParts = map[string][]setting{
	"guests": {
		{title: "alone", base: "fuse", longer: 1},
		{title: "protocol C", mirrored: true, base: "fuse", longer: 1},
	},
	"slow-disks": {
		{title: fmt.Sprintf("protocol C, disks with %d operations a second", slowOps), mirrored: true, ops: slowOps, base: "kernel", longer: 2},
	},
}

//go:embed guest.sh
var guestScript string

// guests are two virtual machines with the kernel of Debian 13. The first one is Primary.
type guests struct {
	*rig.Script
	plan
	settings []setting
	drbdd    string
	machines [2]*vm.Machine
}

// minor is the number of the resource, and of its disks.
func minor(setting, front int) int { return setting*len(fronts) + front }

func inGuests(s *rig.Script, p plan, settings []setting) {
	for _, why := range []string{vm.Missing(), vm.MissingShared(), rig.Missing("nbd-client")} {
		if why != "" {
			s.Fatalf("%s", why)
		}
	}
	g := &guests{Script: s, plan: p, settings: settings}
	g.build()
	defer g.both(func(n int) error { g.machines[n].Kill(); return nil })
	g.both(g.boot)
	g.measure()
}

func (g *guests) must(err error) {
	if err != nil {
		g.Fatalf("%v", err)
	}
}

// both does something with the two machines at once.
func (g *guests) both(f func(n int) error) {
	var errs [2]error
	var wg sync.WaitGroup
	for n := range g.machines {
		wg.Go(func() { errs[n] = f(n) })
	}
	wg.Wait()
	g.must(errors.Join(errs[:]...))
}

// build makes drbdd and the machines.
func (g *guests) build() {
	ctx, cancel := context.WithTimeout(context.Background(), guestLimit)
	defer cancel()
	dir, remove, err := lab.Scratch("guests-")
	g.must(err)
	g.Cleanup(remove)
	if g.drbdd = os.Getenv(rig.ProgramEnv); g.drbdd == "" {
		g.drbdd = filepath.Join(dir, "drbdd")
		cmd := exec.CommandContext(ctx, "go", "build", "-o", g.drbdd, "example.org/classicha.git/drbdd")
		cmd.Env, cmd.Stderr = append(os.Environ(), "CGO_ENABLED=0"), os.Stderr
		g.must(cmd.Run())
	}
	image, err := vm.BuildSharedOn(ctx, vm.Trixie, dir, g.Logf, "virtio_blk", "nbd", "drbd")
	g.must(err)
	fmt.Printf("guests: %s, %s, 1 processor each\n", image.Kernel.Package, image.Accel)
	network, err := vm.NewNetwork()
	g.must(err)
	g.Cleanup(network.Close)
	for n := range g.machines {
		g.machines[n] = vm.NewMachine(image, network, n+1, dir)
		for i, s := range g.settings {
			for f := range fronts {
				path := filepath.Join(dir, fmt.Sprintf("disk%d-%d", n, minor(i, f)))
				g.must(errors.Join(os.WriteFile(path, nil, 0o600), os.Truncate(path, guestDisk)))
				g.machines[n].AddScratchDisk(path, s.ops)
			}
		}
	}
}

// boot starts a machine and its resources.
func (g *guests) boot(n int) error {
	if err := g.machines[n].Boot(); err != nil {
		return err
	}
	var up, primary []string
	for i, s := range g.settings {
		for f, front := range fronts {
			m := minor(i, f)
			ends := fmt.Sprintf("%s %d ipv4:%s:%d ipv4:%s:%[4]d", front, m, vm.Addr(1+n), 7788+m, vm.Addr(2-n))
			up = append(up, fmt.Sprintf("up %s %d %s", front, m, vm.Device(m)), "connect "+ends)
			if n != 0 {
				continue
			}
			primary = append(primary, fmt.Sprintf("level %s %d", front, m))
			if !s.mirrored { // only now: the kernel's DRBD cuts requests into 4 KiB until it has seen a peer
				primary = append(primary, "disconnect "+ends)
			}
			primary = append(primary, fmt.Sprintf("primary %s %d", front, m))
		}
	}
	_, err := g.run(n, slices.Concat(up, primary)...)
	return err
}

// run runs lines of shell, which may use the functions of guest.sh.
func (g *guests) run(n int, lines ...string) (string, error) {
	r, err := g.machines[n].Run(guestLimit, "DRBDD="+g.drbdd, "sh", "-c", guestScript+strings.Join(lines, "\n"))
	if err == nil && r.Code != 0 {
		err = fmt.Errorf("guest %d: exit code %d:\n%s", n+1, r.Code, r.Out)
	}
	return r.Out, err
}

// measure prints a table for each setting.
func (g *guests) measure() {
	for i, s := range g.settings {
		p, got := g.plan, results{}
		p.on, p.size, p.each = fronts, guestDisk, p.each*time.Duration(s.longer)
		for round := range p.rounds {
			progress(fmt.Sprintf("round %d of %d: %s", round+1, p.rounds, s.title))
			g.round(p, i, got)
		}
		for f, front := range fronts {
			if s.mirrored { // one that lost its peer would look fast
				_, err := g.run(0, fmt.Sprintf("mirrors %s %d", front, minor(i, f)))
				g.must(err)
			}
		}
		fmt.Printf("\n%s: I/Os a second (or MB/s), medians of %d rounds of %v (smallest–largest); ratio to %s\n", s.title, p.rounds, p.each, s.base)
		got.table(fronts, s.base, false).print()
	}
}

// round runs each job on each front, all in one fio: under emulation its start takes seconds.
func (g *guests) round(p plan, setting int, got results) {
	args := []string{"fio", "--output-format=json", "--thread"}
	for _, j := range jobs {
		for f := range fronts {
			args = append(append(args, j.section(p, fmt.Sprint("/dev/bench", minor(setting, f)))...), "--stonewall")
		}
	}
	out, err := g.run(0, strings.Join(args, " "))
	g.must(err)
	reports, err := parseFio(out, len(jobs)*len(fronts))
	g.must(err)
	for i, r := range reports {
		j := jobs[i/len(fronts)]
		got.add(fronts[i%len(fronts)], j, j.result(r, 0))
	}
}
