//go:build linux

// Command bench measures what replication costs. It runs the same jobs on a raw disk and on drbdd, in turn,
// and prints the median of the ratios of each round. Each node has a modelled disk of its own, and the final
// flush of a job counts. It sets no limits, but it fails if a job fails or if the two disks differ afterwards.
//
//	go run ./tests/drbd/bench                                  # the whole table
//	go run ./tests/drbd/bench -h                               # all options, parts and jobs
//	go run ./tests/drbd/bench -jobs w4sync,files -rounds 3     # two rows
//	go run ./tests/drbd/bench -parts io -drbdd old=/tmp/drbdd  # this tree beside another build
//	go run ./tests/drbd/bench -parts io -net 'max-buffers 8000;'
//
// The parts guests-alone, guests and slow-disks run only on request (make bench-kernel). They run the jobs of
// the part io in two virtual machines, where they compare drbdd's front ends with the kernel's DRBD.
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"os/signal"
	"runtime"
	"strings"
	"syscall"
	"time"

	"example.org/classicha.git/tests/drbd/rig"
)

func main() {
	if role := os.Getenv(roleEnv); role != "" {
		exitOn(playRole(role, os.Args[1:]))
		return
	}
	p, err := parseOptions(os.Args[1:], os.Stderr)
	if errors.Is(err, flag.ErrHelp) {
		return
	}
	exitOn(err)
	if why := rig.Missing("fio"); why != "" {
		exitOn(errors.New(why))
	}
	rig.Isolate()
	err = run(p)
	rig.Cleanup()
	exitOn(err)
}

func run(p *plan) error {
	release, _ := os.ReadFile("/proc/sys/kernel/osrelease")
	fmt.Printf("Linux %s, %d CPUs, %s\n", strings.TrimSpace(string(release)), runtime.NumCPU(), time.Now().Format("2006-01-02 15:04"))
	if err := runStages(p); err != nil {
		return err
	}
	if len(p.settings) == 0 {
		return nil
	}
	// A signal ends this process at once here. The virtual machines end with it.
	s := rig.NewScript(progress)
	return s.Run(func() { inGuests(s, p) })
}

// runStages measures everything that needs no virtual machine. After a signal it stops at the next job and
// cleans up. A second signal ends the process, and the nodes and their disks then end by themselves.
func runStages(p *plan) error {
	if len(p.stages) == 0 {
		return nil
	}
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	context.AfterFunc(ctx, stop)
	fmt.Printf("Disks: %s\n", p.disk.description)
	for _, s := range p.subjects {
		fmt.Printf("  %s: %s\n", s.name, s.description())
	}
	var all []row
	for _, st := range p.stages {
		rows, err := st.measure(ctx, p)
		if ctx.Err() != nil {
			return errors.New("interrupted")
		}
		if err != nil {
			return fmt.Errorf("%s: %w", st.title, err)
		}
		fmt.Printf("\n%s\n%s", st.title, details(rows))
		publish("mirror", rows)
		all = append(all, rows...)
	}
	fmt.Printf("\nMedians of the ratios to the yardstick, round by round\n%s", summary(all))
	return nil
}

func exitOn(err error) {
	if err != nil {
		fmt.Fprintln(os.Stderr, "bench:", err)
		os.Exit(1)
	}
}

// progress shows on the terminal what the benchmark is doing.
func progress(text string) {
	fmt.Fprintf(os.Stderr, "  %s %s\n", time.Now().Format("15:04:05"), text)
}
