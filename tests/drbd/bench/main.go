//go:build linux

// Command bench measures what mirroring costs: the same fio jobs on a raw loop
// device, on our device alone, with protocols A, B and C to a second machine
// (namespaces, veth), and on a mirror made with QEMU, in the same run and in turn;
// then a full resync against one TCP stream into the peer's disk.
//
//	go run ./tests/drbd/bench [-quick] [-rounds N] [-each TIME] [-size MiB] [-dir DIR] [-on raw,alone,A,B,C,qemu] [-jobs TEXT] [-parts io,resync,guests,slow-disks]
//
// The table of -parts io takes some 4 minutes; less with fewer rounds, subjects (-on) or jobs (-jobs depth).
//
// The mirror of QEMU is a quorum of a local disk and an NBD export served by nbdkit
// on the other machine (which acknowledges from its page cache), exported by FUSE,
// with a loop device on it. C-no-flushes, if asked for by -on, is protocol C with disk-flushes no, as for a disk with a battery.
// It prints medians and ratios and judges nothing. Both machines share one disk and all processors, so a saturated mirror
// can reach half of the raw device at best. With -dir /dev/shm the disks are memory: what is left is the cost of programs and kernel.
//
// The parts guests and slow-disks run only if asked for (make bench-kernel), and take no -on, -dir and -size: the same jobs in two
// virtual machines with the kernel of Debian 13, over fuse, ublk, the kernel's NBD client on our export, and the kernel's DRBD.
package main

import (
	"flag"
	"fmt"
	"os"
	"os/signal"
	"runtime"
	"slices"
	"strings"
	"sync"
	"syscall"
	"time"

	"example.org/classicha.git/tests/drbd/rig"
)

// plan is what to measure.
type plan struct {
	rounds int
	each   time.Duration // of each fio job
	size   int64         // bytes of each disk
	dir    string        // of the files that are the disks; "": that of the machine
	on     []string
}

var subjects = []string{"raw", "alone", "A", "B", "C", "qemu"}

// unflushed is protocol C on disks that need no flush.
const unflushed = "C-no-flushes"

func main() {
	if role := os.Getenv(roleEnv); role != "" {
		if err := play(role, os.Args[1:]); err != nil {
			fmt.Fprintln(os.Stderr, "bench:", err)
			os.Exit(1)
		}
		return
	}
	rig.Isolate()
	quick := flag.Bool("quick", false, "one round of half a second")
	p := plan{}
	flag.IntVar(&p.rounds, "rounds", 5, "rounds; the result is the median")
	flag.DurationVar(&p.each, "each", 800*time.Millisecond, "time of each fio job")
	mib := flag.Int64("size", 384, "MiB of each disk")
	flag.StringVar(&p.dir, "dir", "", "directory for the files that are the disks")
	on := flag.String("on", strings.Join(subjects, ","), "what to measure")
	only := flag.String("jobs", "", "only those fio jobs whose name has this in it")
	parts := flag.String("parts", "io,resync", "which measurements")
	flag.Parse()
	if *quick {
		p.rounds, p.each = 1, time.Second/2
	}
	p.size = *mib << 20
	jobs = slices.DeleteFunc(jobs, func(j job) bool { return !strings.Contains(j.name, *only) })
	for _, s := range strings.Split(*on, ",") {
		if !slices.Contains(subjects, s) && s != unflushed {
			fail(fmt.Errorf("%q is none of %s, %s", s, strings.Join(subjects, ", "), unflushed))
		}
		if why := rig.Missing("qemu-storage-daemon", "nbdkit"); s == "qemu" && why != "" {
			fmt.Println("without the mirror of QEMU:", why)
			continue
		}
		p.on = append(p.on, s)
	}
	if why := rig.Missing("fio"); why != "" {
		fail(fmt.Errorf("%s", why))
	}
	stop := make(chan os.Signal, 1)
	signal.Notify(stop, os.Interrupt, syscall.SIGTERM)
	go func() { <-stop; os.Exit(1) }() // the machines end with this process

	fmt.Printf("drbdd: %s, %d processors, %s\n", kernel(), runtime.NumCPU(), time.Now().Format("2006-01-02 15:04"))
	s := rig.NewScript(progress)
	err := s.Run(func() {
		b := sync.OnceValue(func() *bench { return newBench(s, p) })
		for _, part := range strings.Split(*parts, ",") {
			switch part {
			case "io":
				b().io()
			case "resync":
				b().resync()
			case "guests", "slow-disks":
				inGuests(s, p, guestParts[part])
			default:
				s.Fatalf("no measurement %q", part)
			}
		}
	})
	rig.Cleanup()
	if err != nil {
		fail(err)
	}
}

func fail(err error) {
	fmt.Fprintln(os.Stderr, "bench:", err)
	os.Exit(1)
}

// progress shows on the terminal that something goes on.
func progress(text string) {
	fmt.Fprintf(os.Stderr, "  %s %s\n", time.Now().Format("15:04:05"), text)
}

func kernel() string {
	b, _ := os.ReadFile("/proc/sys/kernel/osrelease")
	return "Linux " + strings.TrimSpace(string(b))
}
