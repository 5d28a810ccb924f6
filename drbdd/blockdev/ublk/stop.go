package ublk

import (
	"context"
	"errors"
	"fmt"
	"time"

	"golang.org/x/sys/unix"

	"example.org/classicha.git/drbdd/blockdev/internal/child"
)

// SeesOpeners reports whether the driver can refuse to stop a device that is open (Linux 7.0). Without
// that, only the holders that devnode.Holders finds and exclusive ones keep a device in place.
func SeesOpeners() bool { return Available() == nil && has(kernel{}, featSafeStop) }

func has(k driver, feature uint64) bool {
	have, err := features(k)
	return err == nil && have&feature != 0
}

// stopUnused stops a device unless it is open; then it returns EBUSY, and nothing has changed.
// It does no I/O: the kernel wrote the page cache back when the last user closed the device.
func stopUnused(ctx context.Context, k driver, dev uint32) error {
	if has(k, featSafeStop) {
		return gone(k.do(cmdTryStop, ctrl{dev: dev}, nil, patience))
	}
	if err := k.claim(ctx, dev); errors.Is(err, unix.EBUSY) {
		return err
	}
	if err := ctx.Err(); err != nil {
		return err
	}
	return stop(k, dev)
}

func (kernel) claim(ctx context.Context, dev uint32) error {
	return child.Claim(blockPath(dev)).Wait(ctx)
}

// stopInChild sends a command that waits for the requests of the device.
func stopInChild(command uint32, c ctrl, limit time.Duration) error {
	ctx, cancel := context.WithTimeout(context.Background(), limit)
	defer cancel()
	err := child.Command(controlPath, command, c.put(0, 0)).Wait(ctx)
	if errors.Is(err, context.DeadlineExceeded) {
		return fmt.Errorf("no answer within %s: %w", limit, unix.ETIMEDOUT)
	}
	return err
}
