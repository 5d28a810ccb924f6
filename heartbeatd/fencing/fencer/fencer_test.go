package fencer

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"

	"example.org/classicha.git/heartbeatd/catalog/fence"
	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/heartbeatd/node/resource"
)

// room is a machine, node2, with two power supplies, and what is told to its devices.
type room struct {
	mu     sync.Mutex
	broken map[string]string // device -> what it says when it does nothing
	dark   map[string]bool
	told   []string
	died   bool          // all its supplies were off at once
	hangs  chan struct{} // a status call waits until it is cancelled, and says that it has begun
}

func (r *room) do(what string, d fence.Device, node string) resource.Result {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.told = append(r.told, strings.TrimSpace(what+" "+d.Type+" "+node))
	if why := r.broken[d.Type]; why != "" {
		return resource.Result{Exit: 1, Output: why}
	}
	switch what {
	case "off":
		r.dark[d.Type] = true
		r.died = r.died || len(r.dark) == 2
	case "on":
		delete(r.dark, d.Type)
	case "status":
		if d.AsksPower && r.dark[d.Type] {
			return resource.Result{Exit: 2}
		}
	}
	return resource.Result{}
}

func (r *room) Fence(_ context.Context, d fence.Device, node string) resource.Result {
	return r.do("reset", d, node)
}

func (r *room) FencePower(_ context.Context, d fence.Device, node string, on bool) resource.Result {
	return r.do(map[bool]string{false: "off", true: "on"}[on], d, node)
}

func (r *room) FenceStatus(ctx context.Context, d fence.Device, node string) resource.Result {
	if r.hangs != nil {
		close(r.hangs)
		<-ctx.Done()
		return resource.Result{Err: ctx.Err()}
	}
	return r.do("status", d, node)
}

func (r *room) FenceHosts(context.Context, fence.Device) ([]fence.Outlet, error) {
	return nil, errors.New("nobody asks here")
}

type logger struct{ t *testing.T }

func (l logger) Infof(f string, a ...any)  { l.t.Logf(f, a...) }
func (l logger) Warnf(f string, a ...any)  { l.t.Logf(f, a...) }
func (l logger) Errorf(f string, a ...any) { l.t.Logf("ERROR "+f, a...) }

// open gives node1 devices for node2, in the order of ha.cf.
func (r *room) open(t *testing.T, file, ext string, types ...string) *Fencer {
	t.Helper()
	r.broken, r.dark = map[string]string{}, map[string]bool{}
	e, found := config.ParseExt("haext.cf", []byte(ext))
	if found.Refused() {
		t.Fatal(found)
	}
	ha := &config.HA{Node: "node1", Nodes: []string{"node1", "node2"}}
	for i, typ := range types {
		ha.Stonith = append(ha.Stonith, config.StonithSpec{Type: typ, Device: fence.Device{Type: typ, Outlets: []fence.Outlet{{Host: "node2"}}, Params: []fence.Param{{Name: "ip", Value: fmt.Sprint(i)}}}})
	}
	return New(&config.Config{HA: ha, Ext: e}, r, logger{t}, file, nil)
}

func (r *room) reset(t *testing.T, f *Fencer) (ok bool, told string) {
	r.told = nil
	f.Reset(t.Context(), "node2", func(done bool, _ string) { ok = done })
	return ok, strings.Join(r.told, ", ")
}

// The order of ha.cf, and the machine with two power supplies.
func TestReset(t *testing.T) {
	for _, c := range []struct {
		name, ext, types, broken, told string
		ok, died                       bool
	}{
		{"as Heartbeat: the last line", "", "a b", "", "reset b node2", true, false},
		{"from the top", "stonith_delay 5s\n", "a b", "", "reset a node2", true, false},
		{"the next one", "stonith_delay 5s\n", "a b", "a", "reset a node2, reset b node2", true, false},
		{"a person comes last", "stonith_need one\n", "meatware a", "a", "reset a node2, reset meatware node2", true, false},
		{"two supplies", "stonith_need all\n", "a b", "", "off a node2, off b node2, on a node2, on b node2", true, true},
		{"one of them does not go off", "stonith_need all\n", "a b", "b", "off a node2, off b node2, on a node2", false, false},
		{"then a person is asked", "stonith_need all\n", "a meatware b", "b", "off a node2, off b node2, on a node2, reset meatware node2", true, false},
		{"one supply", "stonith_need all\n", "a meatware", "", "reset a node2", true, false},
	} {
		r := &room{}
		f := r.open(t, "", c.ext, strings.Fields(c.types)...)
		for _, d := range strings.Fields(c.broken) {
			r.broken[d] = "ERROR: login refused"
		}
		if ok, told := r.reset(t, f); ok != c.ok || told != c.told || r.died != c.died || len(r.dark) > 0 {
			t.Errorf("%s: %v, off %v, still dark %v, told %s\nwant %s", c.name, ok, r.died, r.dark, told, c.told)
		}
	}
}

// What is known of a device outlives the daemon, and is worth nothing for another one.
func TestProofs(t *testing.T) {
	r, file := &room{}, filepath.Join(t.TempDir(), FileName)
	const ext = "stonith_delay 5s\n"
	shows := func(f *Fencer, want ...string) {
		t.Helper()
		var got []string
		for _, d := range f.View() {
			got = append(got, d.Name()+", "+d.Text(d.At))
		}
		if !slices.Equal(got, want) {
			t.Errorf("shown:\n%q\nwant\n%q", got, want)
		}
	}
	f := r.open(t, file, ext, "a", "b", "meatware")
	shows(f, "a for node2, unproven", "b for node2, unproven", "meatware for node2, unproven: it needs an operator's confirmation")
	r.broken["b"] = "2026-12-18 14:55:02,123 ERROR: login refused\n\n"
	if f.Check(t.Context()) || !slices.Equal(r.told, []string{"status a", "status b", "status meatware"}) {
		t.Errorf("a status call each was wanted: %q", r.told)
	}
	known := []string{"a for node2, proven just now", "b for node2, FAILED: login refused", "meatware for node2, unproven: it needs an operator's confirmation"}
	shows(f, known...)
	f = r.open(t, file, ext, "a", "b", "meatware")
	shows(f, known...)
	shows(r.open(t, file, ext, "b", "a"), "b for node2, unproven", "a for node2, unproven") // with other parameters

	if ok, told := r.reset(t, f); !ok || told != "reset a node2" {
		t.Error(ok, told)
	}
	f.Lied("node2")
	const lie = "a for node2, unproven: it reported success, but the node kept running"
	shows(f, "b for node2, FAILED: login refused", "meatware for node2, unproven: it needs an operator's confirmation", lie)
	f = r.open(t, file, ext, "a", "b")
	if ok, told := r.reset(t, f); !ok || told != "reset b node2" {
		t.Error("the liar is not the last one:", ok, told)
	}
	shows(f, "b for node2, proven just now", lie)
	f.Forgive()
	shows(f, known[0], "b for node2, proven just now")
}

// A reset does not wait for a device that is asked how it is.
func TestResetEndsCheck(t *testing.T) {
	r := &room{hangs: make(chan struct{})}
	f := r.open(t, "", "", "a")
	done := make(chan bool)
	go func() { done <- f.Check(t.Context()) }()
	<-r.hangs
	if ok, told := r.reset(t, f); !ok || told != "reset a node2" {
		t.Error(ok, told)
	}
	if <-done {
		t.Error("a call that was cut off is no proof")
	}
	if v := f.View(); v[0].State != "proven" {
		t.Errorf("%+v", v[0])
	}
}

func FuzzRead(f *testing.F) {
	f.Add([]byte(`{"a 00":{"proven":"2026-12-18T11:40:00Z"}}`))
	f.Fuzz(func(t *testing.T, b []byte) {
		for k, p := range parse(b) {
			_ = view(fence.Device{Type: k}, "node2", p).Text(p.Proven)
		}
	})
}
