package fencer

import (
	"context"
	"errors"
	"slices"
	"strings"
	"testing"

	"example.org/classicha.git/heartbeatd/catalog/fence"
	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/heartbeatd/node/resource"
)

// hypervisor is the device behind a fence agent with plugs.
type hypervisor struct {
	list   string         // "" makes the list action fail
	status map[string]int // exit code of the status action by plug
	fenced []string       // plugs
}

func (h *hypervisor) Fence(_ context.Context, d fence.Device, node string) resource.Result {
	h.fenced = append(h.fenced, d.Plug(node))
	return resource.Result{}
}

func (h *hypervisor) FencePower(ctx context.Context, d fence.Device, node string, _ bool) resource.Result {
	return h.Fence(ctx, d, node)
}

func (h *hypervisor) FenceStatus(_ context.Context, d fence.Device, node string) resource.Result {
	if node == "" {
		return resource.Result{}
	}
	return resource.Result{Exit: h.status[d.Plug(node)], Output: "ERROR: Failed: plug is not available"}
}

func (h *hypervisor) FenceHosts(_ context.Context, d fence.Device) ([]fence.Outlet, error) {
	if h.list == "" {
		return nil, errors.New("login refused")
	}
	return d.List(h.list), nil
}

// open returns the Fencer of node a, with one agent for each string of parameters.
func (h *hypervisor) open(t *testing.T, ext string, devices ...string) *Fencer {
	t.Helper()
	text := "logfacility local0\nbcast eth0\nauto_failback on\nnode a b c\n"
	for _, params := range devices {
		text += "stonith_host * fence_vm " + params + "\n"
	}
	ha, found := config.ParseHA("ha.cf", []byte(text), config.Env{Hostname: "a",
		FenceAgent: func(string) fence.Ability { return fence.Ability{Plugs: true, Lists: true, Status: true} }})
	if found.Refused() {
		t.Fatal(found)
	}
	e, _ := config.ParseExt("haext.cf", []byte(ext))
	return New(&config.Config{HA: ha, Ext: e}, h, logger{t}, "", nil)
}

func wantTroubles(t *testing.T, f *Fencer, says string, want ...string) {
	t.Helper()
	var got, texts []string
	for _, trouble := range f.Troubles() {
		got, texts = append(got, trouble.Kind+" "+trouble.Subject), append(texts, trouble.Text)
	}
	if !slices.Equal(got, want) || !strings.Contains(strings.Join(texts, "\n"), says) {
		t.Errorf("troubles %q with the texts %q, want %q with %q", got, texts, want, says)
	}
}

func TestResetUsesAFreshList(t *testing.T) {
	for _, c := range []struct{ name, list, fenced string }{
		{"restored under a new number", "101,a\n205,b\n103,c\n", "205"},
		{"cloned", "101,a\n102,b\n205,b\n103,c\n", ""},
		{"renamed", "101,a\n102,other\n103,c\n", ""},
		{"the list fails", "", ""},
	} {
		h := &hypervisor{list: "101,a\n102,b\n103,c\n"}
		f := h.open(t, "", "ip=1")
		f.Ask(t.Context())
		h.list = c.list
		f.Reset(t.Context(), "b", func(ok bool, _ string) {
			if got := strings.Join(h.fenced, " "); got != c.fenced || ok != (c.fenced != "") {
				t.Errorf("%s: success %v after fencing %q, want %q", c.name, ok, got, c.fenced)
			}
		})
	}
}

// With two power supplies, rebooting one of them reports success and leaves the node running.
func TestSecondSupplyWithoutAListPreventsSuccess(t *testing.T) {
	h := &hypervisor{}
	h.open(t, "stonith_need all\n", "ip=1 pcmk_host_map=b:2", "ip=2").Reset(t.Context(), "b", func(ok bool, _ string) {
		if ok || len(h.fenced) > 0 {
			t.Errorf("success %v after fencing %q", ok, h.fenced)
		}
	})
}

func TestProofChecksEachPlug(t *testing.T) {
	h := &hypervisor{status: map[string]int{"2": 1}}
	f := h.open(t, "", "pcmk_host_map=a:1;b:2;c:3")
	wantTroubles(t, f, "unproven", "fence_device_unproven fence_vm for b", "fence_device_unproven fence_vm for c")
	f.Check(t.Context())
	wantTroubles(t, f, "plug is not available", "fence_device_failed fence_vm for b")
	h.status["2"] = 2
	f.Check(t.Context())
	wantTroubles(t, f, "plug 2 is off", "fence_device_unproven fence_vm for b")
	clear(h.status)
	f.Check(t.Context())
	wantTroubles(t, f, "")
}

func TestNodeWithoutAUsableDeviceIsATrouble(t *testing.T) {
	h := &hypervisor{}
	f := h.open(t, "", "ip=1")
	round := func(list string) {
		h.list = list
		f.Ask(t.Context())
		f.Check(t.Context())
	}
	round("")
	wantTroubles(t, f, "login refused", "fence_no_device b", "fence_no_device c", "fence_device_failed fence_vm")
	round("101,a\n102,b\n205,b\n103,c\n")
	wantTroubles(t, f, "plugs 102 and 205", "fence_no_device b")
	round("101,a\n102,b\n103,c\n")
	wantTroubles(t, f, "")
	wantTroubles(t, h.open(t, ""), "") // A cluster without fencing is the operator's choice.
}
