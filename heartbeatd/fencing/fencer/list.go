package fencer

import (
	"context"
	"slices"
	"strings"

	"example.org/classicha.git/heartbeatd/catalog/fence"
	"example.org/classicha.git/heartbeatd/node/resource"
)

// Ask fetches the lists of the devices that alone can tell whom they reset. An agent is asked each time, because a
// virtual machine that is restored from a backup gets a new plug.
func (f *Fencer) Ask(ctx context.Context) {
	ctx, stop := f.round(ctx)
	defer stop()
	for i, d := range f.known() {
		if !f.lists(d) {
			continue
		}
		var said []fence.Outlet
		var err error
		f.query(ctx, d, "", func() bool {
			said, err = f.runner.FenceHosts(ctx, d)
			return err == nil
		})
		if failed := f.takeList(ctx, i, said, err); failed != nil {
			f.note(failed.d, "", failed.res)
		}
		f.notify()
	}
}

// lists reports whether the device's list is needed to know its nodes.
func (f *Fencer) lists(d fence.Device) bool {
	_, doubt := f.members.Targets(d)
	return doubt == fence.Ask || d.Listed
}

// takeList updates device i from the result of its list action. It returns the call if that has failed, for the caller to note.
func (f *Fencer) takeList(ctx context.Context, i int, said []fence.Outlet, err error) (failed *call) {
	before := f.known()[i]
	name := resource.DescribeDevice(before)
	if ctx.Err() != nil {
		return nil
	}
	f.mu.Lock()
	d := f.devices[i].Unanswered()
	if err == nil {
		d = f.members.Answered(d, said)
	}
	f.devices[i], f.unlisted[key(d)] = d, err != nil
	f.mu.Unlock()
	if err != nil {
		f.log.Errorf("STONITH device %s did not list the nodes that it can fence (%v): it is not used until it does", name, err)
		return &call{d, resource.Result{Exit: 1, Err: err}}
	}
	if !before.Asks && slices.Equal(before.Outlets, d.Outlets) {
		return nil
	}
	switch targets, doubt := f.members.Targets(d); doubt {
	case fence.None:
		f.log.Infof("STONITH device %s can fence %s", name, strings.Join(targets, " "))
	case fence.Own, fence.Ambiguous:
	default:
		f.log.Errorf("STONITH device %s lists no node of this cluster: it is not used", name)
	}
	for _, node := range f.members.Nodes {
		if why := f.members.Ambiguity(d, node); why != "" {
			f.log.Errorf("STONITH device %s is not used for %s: %s", name, node, why)
		}
	}
	return nil
}

func (f *Fencer) listFailed(d fence.Device) bool {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.unlisted[key(d)]
}
