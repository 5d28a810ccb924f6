package fuse

import (
	"bytes"
	"errors"
	"os"
	"path/filepath"
	"testing"

	"golang.org/x/sys/unix"

	"example.org/classicha.git/drbdd/blockdev"
	"example.org/classicha.git/drbdd/blockdev/blocktest"
	"example.org/classicha.git/drbdd/blockdev/fuse/keeper"
)

// TestForget: a device that a killed server left stays while it is open. Then it goes, and its page cache with it.
func TestForget(t *testing.T) {
	needDevices(t)
	image, socket := newImage(t, 4<<20), filepath.Join(base, "keeper-forget")
	node := filepath.Join(base, "forgotten.node")
	d := startDaemon(t, "forgotten", image, socket)
	user := blocktest.Open(t, node)
	defer user.Close()
	d.kill()
	writeCached(t, node)
	k, err := keeper.Connect(socket, nil)
	if err != nil {
		t.Fatal(err)
	}
	forget := func() error {
		st, files, err := k.Take(t.Context(), "forgotten")
		if err != nil {
			t.Fatal(err)
		}
		return Forget(Options{Name: "forgotten", Keeper: k}, st, files)
	}
	var busy *blockdev.BusyError
	if err := forget(); !errors.As(err, &busy) {
		t.Errorf("an open device: got %v, want a BusyError", err)
	}
	user.Close()
	if err := forget(); err != nil {
		t.Errorf("an unused device: %v", err)
	}
	if _, err := os.Open(node); !errors.Is(err, unix.ENXIO) {
		t.Errorf("open: %v, want no such device", err)
	}
	_ = k.Close()
	d = startDaemon(t, "forgotten", image, socket)
	if s := d.end("close"); s != "" {
		t.Errorf("close of the next device: %s", s)
	}
	if b, err := os.ReadFile(image); err != nil || bytes.HasPrefix(b, cached) {
		t.Errorf("the next device has written the stale page: %v", err)
	}
	waitKeeper(t, d.pid)
}
