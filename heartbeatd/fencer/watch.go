package fencer

import (
	"context"
	"time"

	"example.org/classicha.git/heartbeatd/fence"
	"example.org/classicha.git/internal/pace"
)

// again is when devices are asked again at the latest while one does not work.
const again = time.Hour

// Watch asks the devices whom they reset and whether they work, now and from time to time.
func (f *Fencer) Watch(ctx context.Context) {
	for {
		f.Ask(ctx)
		if ctx.Err() == nil {
			f.uncovered()
		}
		if f.every == 0 {
			return
		}
		wait := f.every
		if !f.Check(ctx) {
			wait = min(wait, again)
		}
		if !pace.Sleep(ctx, wait) {
			return
		}
	}
}

// Check makes a status call of each device, never a reset. A reset that is wanted meanwhile ends it.
func (f *Fencer) Check(ctx context.Context) (good bool) {
	ctx, stop := context.WithCancel(ctx)
	defer stop()
	stopped := make(chan struct{})
	defer close(stopped)
	f.mu.Lock()
	f.stop, f.stopped = stop, stopped
	f.mu.Unlock()
	good = true
	for _, d := range f.known() {
		for _, node := range f.boards(d) {
			res := f.runner.FenceStatus(ctx, d, node)
			if ctx.Err() != nil {
				return false
			}
			f.note(d, res)
			good = good && res.OK()
			if !res.OK() {
				break
			}
		}
	}
	return good
}

// boards are the nodes to name in a status call: most devices want none.
func (f *Fencer) boards(d fence.Device) []string {
	if targets, _ := f.members.Targets(d); d.Boards && len(targets) > 0 {
		return targets
	}
	return []string{""}
}
