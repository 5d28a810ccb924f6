//go:build linux

package main

import (
	"cmp"
	"context"
	_ "embed"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"al.essio.dev/pkg/shellescape"

	"example.org/classicha.git/tests/drbd/rig"
	"example.org/classicha.git/tests/kernel/vm"
	"example.org/classicha.git/tests/kit/testkit"
	"example.org/classicha.git/tests/lab"
)

const (
	guestDisk  = 64 << 20
	guestLimit = 10 * time.Minute
	slowOps    = 250 // a second, of a slow disk
)

// allFronts are the ways to a device in a guest; kernel is the kernel's own DRBD.
var allFronts = []string{"kernel", "fuse", "ublk", "nbd"}

// front is a subject in the guests.
type front struct {
	name  string // as guest.sh knows it
	label string
	drbdd string // empty for the drbdd of this tree
}

// guestFronts are the chosen front ends, with the kernel first, and ublk with each other build.
func guestFronts(p *plan) (fronts []front) {
	for _, name := range p.fronts {
		fronts = append(fronts, front{name: name, label: name})
	}
	for _, s := range p.subjects {
		if s.program != "" {
			fronts = append(fronts, front{name: fmt.Sprint("ublk-", len(fronts)), label: "ublk, " + s.name, drbdd: s.program})
		}
	}
	return fronts
}

// setting is one table: each front has a resource for it, with a disk in each guest.
type setting struct {
	title    string
	mirrored bool
	ops      int // that a disk does in a second; 0: no limit
	longer   int // factor for the time of a job
}

// guestParts are the parts that need virtual machines.
var guestParts = map[string]setting{
	"guests-alone": {title: "no peer", longer: 1},
	"guests":       {title: "protocol C", mirrored: true, longer: 1},
	"slow-disks":   {title: fmt.Sprintf("protocol C, disks limited to %d IOPS", slowOps), mirrored: true, ops: slowOps, longer: 2},
}

//go:embed guest.sh
var guestScript string

// guests are two virtual machines with the kernel of Debian 13. The first one is Primary.
type guests struct {
	*rig.Script
	*plan
	fronts   []front
	drbdd    string
	machines [2]*vm.Machine
}

// minor is the number of the resource, and of its disks.
func (g *guests) minor(setting, front int) int { return setting*len(g.fronts) + front }

// call is a line of shell that calls a function of guest.sh for a front.
func (g *guests) call(function string, setting, front int, args ...string) string {
	f := g.fronts[front]
	program := shellescape.Quote(cmp.Or(f.drbdd, g.drbdd))
	return fmt.Sprintf("DRBDD=%s; %s %s %d %s", program, function, f.name, g.minor(setting, front), strings.Join(args, " "))
}

func inGuests(s *rig.Script, p *plan) {
	for _, why := range []string{vm.Missing(), vm.MissingShared(), rig.Missing("nbd-client")} {
		if why != "" {
			s.Fatalf("%s", why)
		}
	}
	g := &guests{Script: s, plan: p, fronts: guestFronts(p)}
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
		g.drbdd, err = testkit.Build("drbdd")
		g.must(err)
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
			for f := range g.fronts {
				path := filepath.Join(dir, fmt.Sprintf("disk%d-%d", n, g.minor(i, f)))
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
	_, err := g.run(n, g.setUp(n)...)
	return err
}

// setUp returns the lines of shell that start the resources of a machine.
func (g *guests) setUp(n int) []string {
	var up, primary []string
	for i, s := range g.settings {
		for f := range g.fronts {
			m := g.minor(i, f)
			ends := fmt.Sprintf("ipv4:%s:%d ipv4:%s:%[2]d", vm.Addr(1+n), 7788+m, vm.Addr(2-n))
			up = append(up, g.call("up", i, f, vm.Device(m)), g.call("connect", i, f, ends))
			if n != 0 {
				continue
			}
			primary = append(primary, g.call("level", i, f))
			if !s.mirrored { // only now: the kernel's DRBD cuts requests into 4 KiB until it has seen a peer
				primary = append(primary, g.call("disconnect", i, f, ends))
			}
			primary = append(primary, g.call("primary", i, f))
		}
	}
	return slices.Concat(up, primary)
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
		rows := g.emptyRows()
		for round := range g.rounds {
			progress(fmt.Sprintf("round %d of %d: %s", round+1, g.rounds, s.title))
			out, err := g.run(0, g.fioLine(i))
			g.must(err)
			g.must(g.recordRound(rows, out))
		}
		for f := range g.fronts {
			if s.mirrored { // one that lost its peer would look fast
				_, err := g.run(0, g.call("mirrors", i, f))
				g.must(err)
			}
		}
		fmt.Printf("\nGuests, %s: ratios to the kernel's DRBD in %d rounds\n%s", s.title, g.rounds, details(rows))
		publish("guests", rows)
	}
}

func (g *guests) emptyRows() (rows []row) {
	for _, j := range g.guestJobs {
		for _, f := range g.fronts {
			rows = append(rows, row{job: j, subject: f.label})
		}
	}
	return rows
}

// fioLine runs each job on each front, all in one fio: under emulation its start takes seconds.
func (g *guests) fioLine(setting int) string {
	args := slices.Clone(fioCommand)
	each := g.each * time.Duration(g.settings[setting].longer)
	for _, j := range g.guestJobs {
		for f := range g.fronts {
			options := fmt.Sprintf("%s --size=%d --stonewall", j.fio, guestDisk*3/4)
			args = append(args, fioSection(fmt.Sprint("/dev/bench", g.minor(setting, f)), each, options)...)
		}
	}
	return strings.Join(args, " ")
}

// recordRound adds the output of fioLine to the rows, which are in the same order.
func (g *guests) recordRound(rows []row, out string) error {
	reports, err := parseFio(out, len(rows))
	if err != nil {
		return err
	}
	for first := 0; first < len(rows); first += len(g.fronts) {
		var samples []sample
		for _, r := range reports[first:][:len(g.fronts)] {
			samples = append(samples, r.sample(rows[first].job.unit))
		}
		record(rows[first:], samples)
	}
	return nil
}
