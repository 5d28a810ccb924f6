package daemon

import (
	"bufio"
	"bytes"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"reflect"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"example.org/classicha.git/drbdd/control"
	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/heartbeatd/config/sysenv"
	"example.org/classicha.git/heartbeatd/resource"
)

const (
	mirrorEvery = 5 * time.Second
	mirrorSoon  = time.Second            // while one is not as it should be: that it is again shall be known soon
	mirrorClose = 100 * time.Millisecond // while a node is silent: whether it is reset may depend on it
	mirrorLimit = 2 * time.Second        // a drbdd that hangs is a trouble, not a reason to wait
	kernelProc  = "/proc/drbd"
)

// volume is a volume of a mirror, as drbdd or the kernel's DRBD tells.
type volume struct {
	resource         string
	number           int
	role             string
	conn, disk, peer string
	percent          float64
	undecided        uint64 // KiB
	outOfSync        uint64 // KiB
	splitBrain       bool
	snapshotProblem  string
	slow, evicted    string
	waitsFor         string
	encrypted        bool
	suspended        cluster.Suspension
	pending          int    // requests of applications
	moved            uint64 // KiB read, written, sent and received
	pingTimeout      time.Duration
}

// mirrorUse is a drbddisk of a group.
type mirrorUse struct{ group, resource string } // resource: "all", NAME or NAME/VOLUME

func mirrorUses(groups []resource.Group) (uses []mirrorUse) {
	for _, g := range groups {
		for _, r := range g.Resources {
			if !strings.EqualFold(r.Script, "drbddisk") && !strings.EqualFold(r.Script, "drbdupper") {
				continue
			}
			u := mirrorUse{g.Key(), "all"}
			if len(r.Args) > 0 {
				u.resource = r.Args[0]
			}
			uses = append(uses, u)
		}
	}
	return uses
}

// watchMirrors tells the core how the mirrors are that groups use, and the status outputs how all are.
func (d *Daemon) watchMirrors() {
	uses := mirrorUses(d.groups)
	d.spawn(func() {
		told := cluster.Mirrors{PingTimeout: -1} // The first report is sent even if it is empty.
		closely := 0
		var stalls stallWatch
		untold := false
		var waiting []chan struct{}
		for {
			waiting = append(waiting, d.lookRequests()...)
			volumes, err := readMirrors(d.ctx, d.paths.Conf)
			d.noteDisks(volumes)
			stalling := stalls.mark(time.Now(), volumes)
			if !untold && len(uses) > 0 && errors.Is(err, errUntold) {
				untold = true
				d.post(untoldMirrors(d.conf.HA.Node))
			}
			list := mirrorViews(uses, func() ([]volume, error) { return volumes, err })
			if now := (cluster.Mirrors{List: list, PingTimeout: longestPingTimeout(volumes)}); !reflect.DeepEqual(now, told) {
				told = now
				d.post(now)
			}
			for _, told := range waiting {
				close(told)
			}
			waiting = nil
			wait := mirrorEvery
			if stalling || slices.ContainsFunc(list, func(m cluster.MirrorView) bool { return !m.Whole() || m.Suspended != "" || m.Slow != "" }) {
				wait = mirrorSoon
			}
			if closely > 0 {
				closely, wait = closely-1, mirrorClose
			}
			select {
			case <-time.After(wait):
			case told := <-d.lookNow:
				waiting = append(waiting, told)
			case <-d.lookAgain:
				closely = int((mirrorEvery + told.PingTimeout) / mirrorClose)
			case <-d.ctx.Done():
				return
			}
		}
	})
}

// lookRequests takes all waiting requests, so that one look serves them.
func (d *Daemon) lookRequests() (list []chan struct{}) {
	for {
		select {
		case told := <-d.lookNow:
			list = append(list, told)
		default:
			return list
		}
	}
}

// refreshMirrors returns when the core has been sent the present state of the mirrors, or when ctx ends.
func (d *Daemon) refreshMirrors(ctx context.Context) {
	told := make(chan struct{})
	select {
	case d.lookNow <- told:
	case <-ctx.Done():
	}
	select {
	case <-told:
	case <-ctx.Done():
	}
}

// mirrorViews is what read tells of the volumes that groups use.
func mirrorViews(uses []mirrorUse, read func() ([]volume, error)) (list []cluster.MirrorView) {
	volumes, err := read()
	if errors.Is(err, errUntold) {
		return nil
	}
	for _, u := range uses {
		name, vol, one := strings.Cut(u.resource, "/")
		found := false
		for _, v := range volumes {
			if name != "all" && name != v.resource || one && vol != strconv.Itoa(v.number) {
				continue
			}
			found = true
			list = append(list, cluster.MirrorView{Group: u.group, Name: v.name(volumes), Connection: v.conn, Disk: v.disk, PeerDisk: v.peer, Percent: v.percent,
				Undecided: v.undecided, OutOfSync: v.differing(), SplitBrain: v.splitBrain, Suspended: v.suspended, Encrypted: v.encrypted,
				SnapshotProblem: v.snapshotProblem, Slow: v.slow, Evicted: v.evicted, WaitsFor: v.stalledOn(), Primary: v.role == "Primary"})
		}
		if !found {
			m := cluster.MirrorView{Group: u.group, Name: u.resource, Problem: "it is not up"}
			if err != nil {
				m.Problem = err.Error()
			}
			if errors.Is(err, errDrbddSilent) {
				m.Slow = m.Problem
			}
			if errors.Is(err, errDrbddSilent) || errors.Is(err, errDrbddGone) {
				m.Suspended = cluster.SuspendedNoDaemon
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

// noteDisks keeps what the status outputs show of all volumes.
func (d *Daemon) noteDisks(volumes []volume) {
	list := []cluster.DiskView{}
	for _, v := range volumes {
		list = append(list, cluster.DiskView{Resource: v.name(volumes), Role: v.role, Disk: v.disk, PeerDisk: v.peer, Connection: v.conn})
	}
	if old := d.disks.Swap(&list); old == nil || !slices.Equal(*old, list) {
		d.call(func() { d.dirty = true })
	}
}

// errUntold: a kernel with DRBD 9, which does not tell it in /proc/drbd.
var errUntold = errors.New("this DRBD version does not report its state")

// readMirrors asks drbdd; without one the kernel's DRBD tells.
func readMirrors(ctx context.Context, confDir string) ([]volume, error) {
	ctx, cancel := context.WithTimeout(ctx, mirrorLimit)
	defer cancel()
	answer, err := control.Call(ctx, control.Path(), control.Request{Cmd: "status", All: true, Minor: -1})
	if err == nil {
		return drbddVolumes(answer), nil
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
	return kernelVolumes(text, sysenv.Mirrors(confDir))
}

func drbddVolumes(a control.Answer) (out []volume) {
	for _, r := range a.Resources {
		for i, v := range r.View.Volumes {
			x := volume{resource: r.View.Name, number: v.Vol, role: v.Role.String(), conn: v.Conn.String(), disk: v.Disk.String(), peer: v.Pdsk.String()}
			x.encrypted = r.Encrypted()
			x.readFaults(r, i)
			if net := r.View.Net; net != nil {
				x.pingTimeout = net.Options.PingTimeout
			}
			if p := v.Progress; p != nil && !p.Verify && p.Total > 0 {
				x.percent = percent(100 * float64(p.Total-min(p.Left, p.Total)) / float64(p.Total))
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
		if i := slices.Index(r.Devices, "/dev/drbd"+minor); i >= 0 && r.Here {
			return r.Name, i, true
		}
	}
	return "", 0, false
}
