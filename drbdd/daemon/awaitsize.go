package daemon

import (
	"context"
	"errors"
	"time"

	"example.org/classicha.git/drbdd/blockdev"
	"example.org/classicha.git/drbdd/replica"
	"example.org/classicha.git/internal/pace"
)

// sizeLimit is less than the five seconds after which drbdadm gives up on drbdsetup.
const sizeLimit = 3 * time.Second

// awaitSize returns when applications see the result of a resize, so that the next command can grow the file system.
// A slow peer and a kernel that cannot resize an open device are only logged, because the resize itself has succeeded.
func (v *volume) awaitSize(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, sizeLimit)
	defer cancel()
	for v.resizing() {
		if !pace.Sleep(ctx, 10*time.Millisecond) {
			v.r.s.logf(replica.Warn, v, "the resize has not finished after %v; the device gets its new size later", sizeLimit)
			return nil
		}
	}
	v.mu.Lock()
	defer v.mu.Unlock()
	if v.front == nil {
		return nil
	}
	var fixed *blockdev.FixedSizeError
	if err := v.resize(); !errors.As(err, &fixed) {
		return err
	}
	return nil
}

// resizing reports whether the size may still change. If not, Info has the final size.
func (v *volume) resizing() (pending bool) {
	v.r.loop.call(func(core *replica.Resource) {
		pending = core.Resizing(v.nr)
		v.r.followCore()
	})
	return pending
}
