// Package drbd reads the state of the mirrors from drbdd or from the kernel's /proc/drbd, and reports it to the core.
package drbd

import (
	"bufio"
	"bytes"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"

	"example.org/classicha.git/drbdd/control"
	drbdstatus "example.org/classicha.git/drbdd/status"
	"example.org/classicha.git/heartbeatd/catalog"
	"example.org/classicha.git/heartbeatd/cluster/model"
	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/heartbeatd/node/resource"
	"example.org/classicha.git/internal/proc"
)

// CallLimit bounds a request to drbdd. A drbdd that hangs is a problem to report, and no reason to wait.
const CallLimit = 2 * time.Second

const kernelProc = "/proc/drbd"

// volume is a volume of a mirror, as drbdd or the kernel's DRBD tells.
type volume struct {
	resource         string
	number           int
	role             string
	conn, disk, peer string
	percent          float64
	pace             model.Pace
	undecided        uint64 // KiB
	outOfSync        uint64 // KiB
	splitBrain       bool
	snapshotProblem  string
	slow, evicted    string
	waitsFor         string
	lastCopy         bool
	scrub            model.Scrub
	badBlocks        model.BadBlocks
	encrypted        bool
	suspended        model.Suspension
	pending          int    // requests of applications
	moved            uint64 // KiB read, written, sent and received
	pingTimeout      time.Duration
}

// Use is a resource of a group that promotes mirrors.
type Use struct {
	group    string
	resource string // This is "all", NAME or NAME/VOLUME.
}

// Uses returns those of the groups.
func Uses(groups ...resource.Group) (uses []Use) {
	for _, g := range groups {
		for _, r := range g.Resources {
			if spec := r.Spec(); spec.Kind == catalog.Mirror {
				uses = append(uses, Use{g.Key(), spec.Mirror})
			}
		}
	}
	return uses
}

// Covers reports whether u promotes the DRBD resource with that name.
func (u Use) Covers(name string) bool {
	own, _, _ := strings.Cut(u.resource, "/")
	return own == "all" || own == name
}

func (u Use) has(v volume) bool {
	_, number, one := strings.Cut(u.resource, "/")
	return u.Covers(v.resource) && (!one || number == strconv.Itoa(v.number))
}

// mirrorViews is what read tells of the volumes that groups use.
func mirrorViews(uses []Use, read func() ([]volume, error)) (list []model.MirrorView) {
	volumes, err := read()
	if errors.Is(err, errUntold) {
		return nil
	}
	for _, u := range uses {
		found := false
		for _, v := range volumes {
			if !u.has(v) {
				continue
			}
			found = true
			list = append(list, model.MirrorView{Group: u.group, Name: v.name(volumes), Connection: v.conn, Disk: v.disk, PeerDisk: v.peer, Percent: v.percent, Pace: v.pace,
				Scrub: v.scrub, BadBlocks: v.badBlocks,
				Undecided: v.undecided, OutOfSync: v.differing(), SplitBrain: v.splitBrain, Suspended: v.suspended, Encrypted: v.encrypted,
				SnapshotProblem: v.snapshotProblem, Slow: v.slow, Evicted: v.evicted, LastCopy: v.lastCopy, WaitsFor: v.stalledOn(), Primary: v.role == "Primary"})
		}
		if !found {
			m := model.MirrorView{Group: u.group, Name: u.resource, Problem: "it is not up"}
			if err != nil {
				m.Problem = err.Error()
			}
			if errors.Is(err, errDrbddSilent) {
				m.Slow = m.Problem
			}
			if errors.Is(err, errDrbddSilent) || errors.Is(err, errDrbddGone) {
				m.Suspended = model.SuspendedNoDaemon
			}
			list = append(list, m)
		}
	}
	return list
}

// name is r0, or r0/1 if the resource has several volumes.
func (v volume) name(all []volume) string {
	if slices.ContainsFunc(all, func(o volume) bool { return o.resource == v.resource && o.number != v.number }) {
		return v.resource + "/" + strconv.Itoa(v.number)
	}
	return v.resource
}

// errUntold: a kernel with DRBD 9, which does not tell it in /proc/drbd.
var errUntold = errors.New("this DRBD version does not report its state")

func askDrbdd(ctx context.Context) (control.Answer, error) {
	ctx, cancel := context.WithTimeout(ctx, CallLimit)
	defer cancel()
	return control.Call(ctx, control.Path(), control.Request{Cmd: "status", All: true, Minor: -1})
}

// read asks drbdd, or the kernel's DRBD if drbdd does not run.
func (w *Watch) read(ctx context.Context) ([]volume, error) {
	answer, err := askDrbdd(ctx)
	if err == nil || control.NotRunning(err) {
		select {
		case w.readings <- answer.Resources:
		default: // No comparison is due.
		}
	}
	if err == nil {
		return drbddVolumes(answer), nil
	}
	if proc.IsShortage(err) && !errors.Is(err, syscall.EAGAIN) { // EAGAIN is the full queue of a drbdd that hangs.
		return nil, err
	}
	if !control.NotRunning(err) {
		return nil, errDrbddSilent
	}
	text, err := os.ReadFile(kernelProc)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, errDrbddGone
	} else if err != nil {
		return nil, err
	}
	return kernelVolumes(text, w.o.Conf())
}

// Disks returns the state of each local disk, or nothing if DRBD does not tell.
func Disks(ctx context.Context) (states []string) {
	answer, err := askDrbdd(ctx)
	for _, v := range drbddVolumes(answer) {
		states = append(states, v.disk)
	}
	if control.NotRunning(err) {
		text, _ := os.ReadFile(kernelProc)
		for line := range strings.Lines(string(text)) {
			if m := procVolume.FindStringSubmatch(line); m != nil {
				states = append(states, m[4])
			}
		}
	}
	return states
}

func drbddVolumes(a control.Answer) (out []volume) {
	for _, r := range a.Resources {
		for i, v := range r.View.Volumes {
			x := volume{resource: r.View.Name, number: v.Vol, role: v.Role.String(), conn: v.Conn.String(), disk: v.Disk.String(), peer: v.Pdsk.String()}
			x.encrypted = r.Encrypted()
			x.readFaults(r, i)
			x.readDamage(r, i)
			if net := r.View.Net; net != nil {
				x.pingTimeout = net.Options.PingTimeout
			}
			if p := v.Progress; p != nil && !p.Verify && p.Total > 0 {
				x.percent = percent(100 * float64(p.Total-min(p.Left, p.Total)) / float64(p.Total))
				rate, seconds := drbdstatus.Pace(p)
				x.pace = model.Pace{Rate: int64(rate), Remaining: int64(seconds)} //nolint:gosec // No disk is that large.
			}
			out = append(out, x)
		}
	}
	return out
}

// percent has one digit behind the point.
func percent(f float64) float64 { return float64(int(f*10)) / 10 }

var (
	procVolume = regexp.MustCompile(`^ *(\d+): cs:(\w+) (?:ro|st):(\w+)\S* ds:(\w+)/(\w+)`)
	procSynced = regexp.MustCompile(`sync'ed: *(\d+(?:\.\d+)?)%`)
)

// kernelVolumes reads /proc/drbd of DRBD 8, which has minors only: drbd.conf has the names.
func kernelVolumes(text []byte, conf config.Mirrors) (out []volume, err error) {
	if bytes.HasPrefix(text, []byte("version: 9")) {
		return nil, errUntold
	}
	known := false
	for s := bufio.NewScanner(bytes.NewReader(text)); s.Scan(); {
		if m := procVolume.FindStringSubmatch(s.Text()); m != nil {
			v := volume{role: m[3], conn: m[2], disk: m[4], peer: m[5]}
			v.readProcFlags(s.Text())
			if v.resource, v.number, known = byMinor(conf, m[1]); known {
				out = append(out, v)
			}
		} else if m := procSynced.FindStringSubmatch(s.Text()); m != nil && known {
			f, _ := strconv.ParseFloat(m[1], 64)
			out[len(out)-1].percent = percent(f)
		} else if known {
			out[len(out)-1].readProcCounters(s.Text())
		}
	}
	if conf.Missing || conf.Problem != "" {
		return nil, fmt.Errorf("its state is not known: %s cannot be used", conf.File)
	}
	return out, nil
}

func byMinor(conf config.Mirrors, minor string) (name string, number int, ok bool) {
	for _, r := range conf.List {
		for _, v := range r.Volumes {
			if r.Here && strconv.Itoa(v.Minor) == minor {
				return r.Name, v.Number, true
			}
		}
	}
	return "", 0, false
}
