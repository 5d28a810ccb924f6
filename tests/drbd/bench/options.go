//go:build linux

package main

import (
	"cmp"
	"errors"
	"flag"
	"fmt"
	"io"
	"maps"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"time"
)

// plan is what to measure.
type plan struct {
	rounds   int
	each     time.Duration // of one job on one subject
	disk     diskKind
	dir      string // holds the disks of -disk file
	subjects []subject
	stages   []stage // with the selected jobs only

	// These are for the virtual machines.
	settings  []setting
	fronts    []string
	guestJobs []job
}

// subject is a column of the table: the raw disk, or a pair of nodes that run drbdd.
type subject struct {
	name     string
	raw      bool
	alone    bool   // the Primary is disconnected
	file     string // the backing file, on an ext4 that fills the disk; empty for the disk itself
	program  string // empty for the drbdd of this tree
	protocol string
	net      string // further options in the net section
	disk     string // further options in the disk section
	setting  string // a line of drbdd.cf
}

var namedSubjects = map[string]subject{
	"raw":          {raw: true},
	"alone":        {protocol: "C", alone: true},
	"A":            {protocol: "A"},
	"B":            {protocol: "B"},
	"C":            {protocol: "C"},
	"C-file":       {protocol: "C", file: "/run/system/r0.img"},
	"C-tls":        {protocol: "C", net: encrypted},
	"C-no-flushes": {protocol: "C", disk: "disk-flushes no;"},
}

func (s subject) mirrored() bool { return !s.raw && !s.alone }

func (s subject) backing() string { return cmp.Or(s.file, "/dev/sda1") }

func (s subject) description() string {
	switch {
	case s.raw:
		return "one disk without drbdd"
	case s.alone:
		return "drbdd without a peer"
	}
	return strings.Join(strings.Fields(fmt.Sprintf("protocol %s %s %s %s %s %s", s.protocol, s.file, s.program, s.net, s.disk, s.setting)), " ")
}

// options holds the command line's lists before they are checked.
type options struct {
	on, parts, jobs, disk, fronts string
	added                         []subject
}

func parseOptions(args []string, usage io.Writer) (*plan, error) {
	p, o := &plan{}, &options{}
	f := flag.NewFlagSet("bench", flag.ContinueOnError)
	f.SetOutput(usage)
	f.Usage = func() {
		f.PrintDefaults()
		_, _ = fmt.Fprint(usage, "\n", jobList())
	}
	quick := f.Bool("quick", false, "run one round of half a second")
	f.IntVar(&p.rounds, "rounds", 5, "number of rounds; resyncs and failovers have at most 3")
	f.DurationVar(&p.each, "each", 800*time.Millisecond, "duration of a job")
	f.StringVar(&o.disk, "disk", "ssd", "the disk of each node: "+names(diskKinds))
	f.StringVar(&p.dir, "dir", "/var/tmp", "directory for the files of -disk file")
	f.StringVar(&o.parts, "parts", "io,big,retired,fs,sync,sync-writes,streaming,snapshots,resync,redundancy,failover", "parts to run; "+names(guestParts)+" need virtual machines")
	f.StringVar(&o.jobs, "jobs", "", "run only these jobs of the parts")
	f.StringVar(&o.on, "on", "raw,C", "subjects: "+names(namedSubjects)+"; raw is always measured")
	f.StringVar(&o.fronts, "fronts", strings.Join(allFronts, ","), "front ends in the virtual machines; kernel is always measured")
	f.Func("drbdd", "add a subject that runs the drbdd at `[NAME=]PATH` (repeatable)", o.add("build", func(s *subject, v string) (err error) {
		if v, err = filepath.Abs(v); err == nil {
			s.program, err = exec.LookPath(v)
		}
		return err
	}))
	f.Func("net", "add a subject with `[NAME=]TEXT` in the net section of drbd.conf (repeatable)",
		o.add("net", func(s *subject, v string) error { s.net = v; return nil }))
	f.Func("disk-options", "add a subject with `[NAME=]TEXT` in the disk section of drbd.conf (repeatable)",
		o.add("disk", func(s *subject, v string) error { s.disk = v; return nil }))
	f.Func("setting", "add a subject with `[NAME=]LINE` in drbdd.cf (repeatable)",
		o.add("setting", func(s *subject, v string) error { s.setting = v; return nil }))
	if err := f.Parse(args); err != nil {
		return nil, err
	}
	if *quick {
		p.rounds, p.each = 1, time.Second/2
	}
	switch {
	case f.NArg() > 0:
		return nil, fmt.Errorf("unexpected argument %q; -h lists the options", f.Arg(0))
	case p.rounds < 1:
		return nil, errors.New("-rounds must be at least 1")
	case p.each < 100*time.Millisecond || p.each > 20*time.Second:
		return nil, errors.New("-each must be between 100ms and 20s")
	}
	return p, errors.Join(o.chooseDisk(p), o.chooseSubjects(p), o.chooseFronts(p), o.chooseJobs(p))
}

var namePrefix = regexp.MustCompile(`^([\w-]+)=(.*)$`)

// add returns the handler of an option that adds a subject with protocol C.
func (o *options) add(kind string, set func(*subject, string) error) func(string) error {
	return func(value string) error {
		s := subject{name: fmt.Sprint(kind, len(o.added)+1), protocol: "C"}
		if m := namePrefix.FindStringSubmatch(value); m != nil {
			s.name, value = m[1], m[2]
		}
		err := set(&s, value)
		o.added = append(o.added, s)
		return err
	}
}

func (o *options) chooseDisk(p *plan) error {
	var ok bool
	if p.disk, ok = diskKinds[o.disk]; !ok {
		return fmt.Errorf("-disk: %q is not one of %s", o.disk, names(diskKinds))
	}
	return nil
}

// chooseSubjects puts the raw disk first.
func (o *options) chooseSubjects(p *plan) error {
	for _, name := range startWith("raw", o.on) {
		s, ok := namedSubjects[name]
		if !ok {
			return fmt.Errorf("-on: %q is not one of %s", name, names(namedSubjects))
		}
		s.name = name
		p.subjects = append(p.subjects, s)
	}
	for _, s := range o.added {
		if slices.ContainsFunc(p.subjects, func(other subject) bool { return other.name == s.name }) {
			return fmt.Errorf("two subjects have the name %q", s.name)
		}
		p.subjects = append(p.subjects, s)
	}
	return nil
}

func (o *options) chooseFronts(p *plan) error {
	p.fronts = startWith("kernel", o.fronts)
	for _, front := range p.fronts {
		if !slices.Contains(allFronts, front) {
			return fmt.Errorf("-fronts: %q is not one of %s", front, strings.Join(allFronts, ", "))
		}
	}
	return nil
}

func (o *options) chooseJobs(p *plan) error {
	wanted, found := list(o.jobs), map[string]bool{}
	choose := func(jobs []job) (chosen []job) {
		for _, j := range jobs {
			if len(wanted) == 0 || slices.Contains(wanted, j.name) {
				chosen, found[j.name] = append(chosen, j), true
			}
		}
		return chosen
	}
	for _, part := range list(o.parts) {
		if s, ok := guestParts[part]; ok {
			p.settings, p.guestJobs = append(p.settings, s), choose(ioJobs)
			continue
		}
		if !slices.ContainsFunc(stages, func(st stage) bool { return st.part == part }) {
			return fmt.Errorf("-parts: there is no part %q; -h lists the parts", part)
		}
		for _, st := range stages {
			if st.part != part {
				continue
			}
			if st.jobs = choose(st.jobs); len(st.jobs) > 0 {
				p.stages = append(p.stages, st)
			}
		}
	}
	for _, name := range wanted {
		if !found[name] {
			return fmt.Errorf("-jobs: the parts %s have no job %q; -h lists the jobs", o.parts, name)
		}
	}
	if len(p.guestJobs) == 0 {
		p.settings = nil
	}
	if len(found) == 0 {
		return errors.New("-parts is empty; -h lists the parts")
	}
	return nil
}

// list splits a value at its commas, and drops empty and repeated words.
func list(value string) (words []string) {
	for word := range strings.SplitSeq(value, ",") {
		if word != "" && !slices.Contains(words, word) {
			words = append(words, word)
		}
	}
	return words
}

func startWith(first, value string) []string { return list(first + "," + value) }

func names[V any](m map[string]V) string { return strings.Join(slices.Sorted(maps.Keys(m)), ", ") }

func jobList() *table {
	t := newTable(3, "part", "job", "")
	for _, st := range stages {
		for _, j := range st.jobs {
			t.add(st.part, j.name, j.title)
		}
	}
	return t
}
