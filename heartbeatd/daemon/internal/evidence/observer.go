package evidence

import (
	"context"
	"encoding/json"
	"errors"
	"os"
	"os/exec"
	"runtime/debug"
	"slices"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"example.org/classicha.git/heartbeatd/node/writes"
	"example.org/classicha.git/heartbeatd/service/accounts"
	"example.org/classicha.git/heartbeatd/service/audit"
	"example.org/classicha.git/heartbeatd/service/hbservice"
	"example.org/classicha.git/heartbeatd/status/proof"
	"example.org/classicha.git/internal/proc"
)

// This file looks at the processes of a group, from a child process: /proc waits for a process that hangs in a page fault,
// and the settings of a service may be on its mirror.

const (
	observerName = "ha-observer"
	observeLimit = 20 * time.Second
)

// observer belongs to one group. Its flags are set while a child runs.
type observer struct {
	files, links, ports, portsNow, versions, owners atomic.Bool

	closed closeWatch

	installed atomic.Pointer[hbservice.Installation]

	mu   sync.Mutex
	last []observed // by service
}

// observed is what the last observation has found on local disks.
type observed struct {
	certain, linked []writes.File
}

// request is the argument of that child. It has Files, Ports or Databases.
type request struct {
	Files   *writes.Query
	Links   []string // With these, the question is that of writes.Linked.
	Ports   *hbservice.TLSQuery
	ConfDir string
	Owners  []string   // These are mount points.
	Closes  [][]string // These are the cgroups of each service. The child runs until its input ends.

	Databases []string                // These are resources.
	Installed *hbservice.Installation // With this earlier answer, the question is what is installed for them.
	RunDir    string
}

func runObserver(argument string) {
	_ = os.WriteFile("/proc/self/comm", []byte(observerName), 0)
	var r request
	err := json.Unmarshal([]byte(argument), &r)
	if r.Closes == nil {
		debug.SetGCPercent(800) // It lives only for a moment.
	}
	ctx, out := context.Background(), json.NewEncoder(os.Stdout)
	switch {
	case r.Files != nil && r.Links != nil:
		err = out.Encode(writes.Linked(*r.Files, r.Links))
	case r.Files != nil:
		err = out.Encode(writes.Observe(ctx, *r.Files))
	case r.Owners != nil:
		err = out.Encode(accounts.IDs(slices.DeleteFunc(r.Owners, isDamaged)))
	case r.Closes != nil:
		err = reportCloses(r.Closes, out)
	case r.Ports != nil:
		err = out.Encode(hbservice.Certificates(ctx, audit.System("", r.ConfDir, nil), *r.Ports))
	case r.Installed != nil:
		err = out.Encode(hbservice.Installed(ctx, "/", r.Databases, *r.Installed))
	case r.Databases != nil:
		err = out.Encode(hbservice.Databases(ctx, audit.System("", r.ConfDir, nil), r.RunDir, r.Databases))
	}
	if err != nil {
		syscall.Exit(1)
	}
	syscall.Exit(0)
}

// observe runs the child, and returns its CPU time. busy keeps children that cannot be killed from piling up.
func (h *Host) observe(ctx context.Context, busy *atomic.Bool, r request, answer any) (time.Duration, error) {
	argument, err := json.Marshal(r)
	if err != nil {
		return 0, err
	}
	if busy.Swap(true) {
		return 0, errors.New("the last attempt has not ended")
	}
	done := make(chan proc.Result, 1)
	go func() { // Nobody waits for this goroutine, because its process may never end.
		result := proc.Run(ctx, proc.Command{
			Path: "/proc/self/exe", Args: []string{string(argument)}, Dir: "/", MaxOutput: 4 << 20, Timeout: observeLimit, AbandonAfter: proc.Never,
			Start: func(cmd *exec.Cmd) error {
				cmd.Args[0] = observerName
				return h.start(cmd)
			},
		})
		busy.Store(false)
		done <- result
	}()
	select {
	case result := <-done:
		var cost time.Duration
		if result.State != nil { // An attempt that runs into the limit must not be repeated at once.
			cost = result.State.UserTime() + result.State.SystemTime()
		}
		if err := result.Failure(); err != nil {
			return cost, err
		}
		return cost, json.Unmarshal([]byte(result.Stdout), answer)
	case <-ctx.Done():
		return 0, ctx.Err()
	case <-time.After(observeLimit + time.Second):
		return 0, proc.ErrTimeout
	}
}

func (h *Host) writers(ctx context.Context, group int) ([]writes.Service, error) {
	ctx, cancel := context.WithTimeout(ctx, systemdLimit)
	defer cancel()
	return h.units.Writers(ctx, h.groups[group])
}

func (h *Host) data(ctx context.Context, t proof.Target) (d proof.Data) {
	group := t.Group
	list, err := h.writers(ctx, group)
	if err != nil {
		return proof.Data{Error: "systemd does not answer"}
	}
	o := &h.observers[group]
	o.mu.Lock()
	defer o.mu.Unlock()
	if len(o.last) != len(list) {
		o.last = make([]observed, len(list))
	}
	h.renewWatch(&o.closed, list)
	var closed map[int][]string
	if t.AllCurrent { // Otherwise the files wait, because their warning would stop the rolling upgrade of 0.6.0.
		closed = o.closed.take()
	}
	strays := h.Strays.All()
	for i := range list {
		list[i].Known, list[i].Closed = o.last[i].certain, slices.Concat(strays[list[i].Name], closed[i])
	}
	var usage []writes.Usage
	query := writes.Query{Services: list, Mirrored: h.plan.Moving, Exclude: h.plan.Exclude}
	if d.Cost, err = h.observe(ctx, &o.files, request{Files: &query}, &usage); err != nil {
		return proof.Data{Error: err.Error(), Cost: d.Cost}
	}
	for i, u := range usage {
		last := &o.last[i]
		last.certain = slices.DeleteFunc(slices.Clone(u.Local), func(f writes.File) bool { return !f.Certain || f.InImage })
		var linked []writes.File
		if len(u.Databases) == 0 {
			last.linked = nil
		} else if cost, err := h.observe(ctx, &o.links, request{Files: &query, Links: u.Databases}, &linked); err == nil { // A hung mirror changes no link.
			last.linked, d.Cost = linked, d.Cost+cost
		}
		s := proof.ServiceData{Name: u.Service, Running: u.Running, OnMirror: u.OnMirror}
		for _, f := range slices.Concat(last.linked, u.Local) {
			s.Local = append(s.Local, proof.LocalFile{Path: f.Path, Dir: f.Dir, Certain: f.Certain})
		}
		var kept []string
		for _, f := range u.Closed {
			kept, s.Closed = append(kept, f.Path), append(s.Closed, proof.LocalFile{Path: f.Path, Dir: f.Dir})
		}
		if u.Running {
			h.Strays.Set(u.Service, kept)
		}
		d.Services = append(d.Services, s)
	}
	return d
}

// CertificatesNow asks the ports of a group without disturbing its periodic probe.
func (h *Host) CertificatesNow(ctx context.Context, group int) proof.Certificates {
	return h.certificates(ctx, group, &h.observers[group].portsNow)
}

func (h *Host) certificates(ctx context.Context, group int, busy *atomic.Bool) proof.Certificates {
	list, err := h.writers(ctx, group)
	query := hbservice.TLSQuery{Services: list, VIPs: h.plan.Groups[group].VIPs, URLs: h.URLs[group], Exclude: h.plan.Exclude, RunDir: h.RunDir}
	for _, l := range h.listeners(ctx, group).List { // These include the ports of containers.
		if !l.UDP {
			query.Others = append(query.Others, l.At)
		}
	}
	var found hbservice.Presented
	if err == nil {
		_, err = h.observe(ctx, busy, request{Ports: &query, ConfDir: h.ConfDir}, &found)
	}
	c := proof.Certificates{Partly: err != nil || found.Partly}
	for _, cert := range found.List {
		c.List = append(c.List, proof.Certificate(cert))
	}
	return c
}
