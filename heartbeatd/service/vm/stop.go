package vm

import (
	"context"
	"errors"
	"fmt"
	"os"
	"strings"
	"time"

	"golang.org/x/sys/unix"

	"example.org/classicha.git/internal/pace"
)

const (
	// destroyTime is kept free at the end of a stop. libvirt waits up to 45 s for QEMU to die.
	destroyTime = time.Minute
	// shutdownRepeat is the time between two requests, because a guest that is still booting misses them.
	shutdownRepeat = 10 * time.Second
)

// stop gives the first half of its time to the save, and the rest to a shutdown. killAfter is not zero if the guest has
// failed a monitor. It then gets only that time to shut down, and is not saved, because it would be restored with its fault.
func (a *agent) stop(ctx context.Context, killAfter time.Duration) error {
	began, grace := time.Now(), a.limit-min(a.limit/4, destroyTime)
	if err := a.track(ctx); err != nil { // The watcher may be missing, as after an upgrade.
		a.note("WARN: %s", oneLine(err))
	}
	d, err := a.state(ctx)
	switch {
	case err != nil:
		return err
	case killAfter > 0:
		grace = min(grace, killAfter)
	case d.active() && !d.broken():
		if err := a.save(ctx, d); err != nil {
			a.note("WARN: guest %s was not saved, so it will boot at its next start: %s", a.name, oneLine(err))
		}
		if d, err = a.await(ctx); err != nil {
			return err
		}
	}
	if err := a.end(ctx, d, grace-time.Since(began)); err != nil {
		return err
	}
	if !mayExist(a.startedFile()) {
		return nil
	}
	if err := a.forget(ctx); err != nil {
		a.note("WARN: %s", oneLine(err))
	}
	if started, err := a.read(ctx, a.startedFile()); err == nil {
		if err := a.unmountTPM(ctx, started); err != nil {
			return err
		}
	}
	return os.Remove(a.startedFile())
}

// end shuts a guest down, and destroys it if that takes longer than grace. It succeeds only if libvirt reports the end.
func (a *agent) end(ctx context.Context, d domain, grace time.Duration) (err error) {
	if d = a.shutDown(ctx, a.name, d, grace); !d.active() {
		return nil
	}
	a.note("WARN: guest %s is %s and has not shut down, so it is destroyed", a.name, d.state)
	_, complaint := a.virsh(ctx, "destroy", d.uuid)
	if d, err = a.await(ctx); err == nil && d.active() {
		err = errors.Join(fmt.Errorf("guest %s is still %s after virsh destroy", a.name, d.state), complaint)
	}
	return err
}

// shutDown asks a guest to power off, and returns the last state that libvirt has reported.
func (n Node) shutDown(ctx context.Context, name string, d domain, limit time.Duration) domain {
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	for asked := (time.Time{}); d.active() && !d.broken() && ctx.Err() == nil; pace.Sleep(ctx, pollInterval) {
		if time.Since(asked) > shutdownRepeat {
			if strings.HasPrefix(d.state, "paused") {
				_, _ = n.virsh(ctx, "resume", d.uuid)
			}
			_, _ = n.virsh(ctx, "shutdown", d.uuid) // Only the state counts.
			asked = time.Now()
		}
		if next, err := n.find(ctx, name); err == nil {
			d = next
		}
	}
	return d
}

// forget removes a definition that an operator has made with virsh edit or virsh define, and keeps a copy.
func (a *agent) forget(ctx context.Context) error {
	d, err := a.await(ctx)
	if err != nil || !d.persistent {
		return err
	}
	copied := a.root + libvirtState + "/" + a.name + ".unused.xml"
	a.note("WARN: the cluster does not use libvirt's own definition of guest %s, and moves it to %s", a.name, copied)
	return a.undefine(ctx, d.uuid, copied)
}

// unmountTPM waits for swtpm, which ends a moment after QEMU.
func (a *agent) unmountTPM(ctx context.Context, def *definition) error {
	for dir, mounted := a.tpmMount(def); mounted; _, mounted = a.tpmMount(def) {
		if err := unix.Unmount(dir, 0); err != nil && !pace.Sleep(ctx, pollInterval) {
			return fmt.Errorf("%s cannot be unmounted: %w", dir, err)
		}
	}
	return nil
}
