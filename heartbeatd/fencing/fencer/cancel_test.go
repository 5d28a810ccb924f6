package fencer

import (
	"context"
	"path/filepath"
	"testing"

	"example.org/classicha.git/heartbeatd/catalog/fence"
	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/node/resource"
)

// interrupted is a room in which the daemon is reloaded while a device is being called.
type interrupted struct {
	*room
	cancel context.CancelFunc
}

func (r interrupted) Fence(ctx context.Context, _ fence.Device, _ string) resource.Result {
	r.cancel()
	return resource.Result{Exit: 1, Err: ctx.Err()}
}

func (r interrupted) FencePower(ctx context.Context, d fence.Device, node string, _ bool) resource.Result {
	return r.Fence(ctx, d, node)
}

func TestCancelledFencingIsNoResultOfTheDevice(t *testing.T) {
	for _, ext := range []string{"stonith_need one\n", "stonith_need all\n"} {
		r, file := &room{}, filepath.Join(t.TempDir(), FileName)
		f := r.open(t, file, ext, "a", "b")
		f.Check(t.Context())
		ctx, cancel := context.WithCancel(t.Context())
		f.runner = interrupted{r, cancel}
		f.Reset(ctx, "node2", func(ok bool, _ string) {
			if ok {
				t.Errorf("%q: a cancelled attempt counts as a success", ext)
			}
		})
		cancel()
		devices := r.open(t, file, ext, "a", "b").View()
		if len(devices) != 2 || devices[0].State != cluster.FenceProven || devices[1].State != cluster.FenceProven {
			t.Errorf("%q: after the reload the devices are %+v", ext, devices)
		}
	}
}
