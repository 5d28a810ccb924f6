//go:build linux

// Command demo shows heartbeatd at work: two machines with a web server, a
// client that fetches a page through the service address, a power cut, the
// takeover, the return and the failback, with measured times.
//
//	go run ./tests/demo          our heartbeatd, installed by "make install" into a temporary directory
//	go run ./tests/demo -real    the real Heartbeat 3.0.6, if it is installed
//	go run ./tests/demo -pair    the whole article: heartbeatd and drbdd, a database, all that was acknowledged
//	go run ./tests/demo -all     the first and the last, and one picture of both at the end
//
// Everything happens in namespaces of its own and is gone when the program ends.
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"syscall"

	"example.org/classicha.git/tests/drbd/rig"
)

func main() {
	real := flag.Bool("real", false, "run the real Heartbeat instead of ours")
	both := flag.Bool("pair", false, "fail over a replicated database, with heartbeatd and drbdd")
	all := flag.Bool("all", false, "run both demos and draw a chart of the results")
	file := flag.String("record", "", "write the chart's data to `FILE` instead of drawing the chart")
	flag.Parse()
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	var err error
	if *all {
		err = playAll(ctx)
	} else {
		err = playOne(ctx, *real, *both, *file)
	}
	if ended := (*exec.ExitError)(nil); errors.As(err, &ended) { // it has said why
		os.Exit(1)
	}
	if ctx.Err() != nil {
		err = errors.New("interrupted")
	}
	if err != nil {
		_, _ = fmt.Fprintln(os.Stderr, "\ndemo:", err)
		os.Exit(1)
	}
}

// playOne plays one story. Interrupted it returns at once: the machines and all that runs in them end with
// this process, and the lab's reaper removes the directory (tests/lab).
func playOne(ctx context.Context, real, both bool, file string) error {
	if both {
		rig.Isolate()
	}
	if err := prepare(real, both); err != nil {
		return err
	}
	out := newTimeline(os.Stdout)
	run := (&demo{real: real, out: out}).run
	if both {
		run = newPair(out).run
	}
	done := make(chan error, 1)
	go func() { done <- run() }()
	select {
	case <-ctx.Done():
		return ctx.Err()
	case err := <-done:
		if err != nil {
			return err
		}
	}
	if file != "" {
		return out.record.save(file)
	}
	out.text("%s", picture([]*record{&out.record}, out.paint))
	return nil
}

// playAll plays both, each in a program of its own, and draws one picture.
func playAll(ctx context.Context) error {
	dir, err := os.MkdirTemp("", "demo-")
	if err != nil {
		return err
	}
	defer func() { _ = os.RemoveAll(dir) }()
	var records []*record
	for _, args := range [][]string{nil, {"-pair"}} {
		file := filepath.Join(dir, "record")
		cmd := exec.CommandContext(ctx, "/proc/self/exe", append(args, "-record", file)...)
		cmd.Stdout, cmd.Stderr = os.Stdout, os.Stderr
		cmd.Cancel = func() error { return cmd.Process.Signal(syscall.SIGTERM) }
		if err := cmd.Run(); err != nil {
			return err
		}
		r, err := readRecord(file)
		if err != nil {
			return err
		}
		records = append(records, r)
	}
	out := newTimeline(os.Stdout)
	out.text("%s", picture(records, out.paint))
	return nil
}
