package ublk

import (
	"bytes"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"
	"unsafe"

	"golang.org/x/sys/unix"

	"example.org/classicha.git/drbdd/blockdev"
)

// smallRequests is the kernel's driver, but creates devices as earlier releases did: 128 tags of 256 KiB.
type smallRequests struct{ kernel }

func (k smallRequests) do(command uint32, c ctrl, buf []byte, limit time.Duration) error {
	if command == cmdAdd {
		i, err := parseInfo(buf)
		if err != nil {
			return err
		}
		i.depth, i.maxIO = 128, 256<<10
		copy(buf, i.put())
	}
	return k.kernel.do(command, c, buf, limit)
}

// A successor serves a device with the tags and the request size that its creator chose, after kill -9 and after a handover.
func TestResumeKeepsTagsAndRequestSize(t *testing.T) {
	needDevices(t)
	for creator, want := range map[string]string{"small-requests": "128 tags of 256 KiB", "fast": "32 tags of 1024 KiB"} {
		t.Run(creator, func(t *testing.T) {
			const mib = 40 // enough to use all tags at once
			image := newImage(t, mib<<20)
			d := startDaemon(t, "tags", image, creator)
			defer func() { d.end("close") }()
			for round, end := range []func(){func() { d.kill() }, func() { d.end("handover") }} {
				end()
				written := make(chan error, 1)
				go func(device string) { written <- writeAndCompare(device, mib, byte(round)) }(d.device)
				d = startDaemon(t, "tags", image, "slow")
				if err := <-written; err != nil {
					t.Errorf("round %d: %v", round, err)
				}
			}
			setting := func(name string) string {
				b, _ := os.ReadFile(filepath.Join("/sys/block", filepath.Base(d.device), name))
				return strings.TrimSpace(string(b))
			}
			if got := setting("mq/0/nr_tags") + " tags of " + setting("queue/max_sectors_kb") + " KiB"; got != want {
				t.Errorf("the device has %s, want %s", got, want)
			}
		})
	}
}

// writeAndCompare writes each MiB of a device and reads it back, all at the same time.
func writeAndCompare(device string, mib int, seed byte) error {
	f, err := os.OpenFile(device, os.O_RDWR|unix.O_DIRECT, 0)
	if err != nil {
		return err
	}
	errs := make([]error, mib)
	var wg sync.WaitGroup
	for i := range mib {
		wg.Go(func() {
			out, in := blockdev.Aligned(1<<20), blockdev.Aligned(1<<20)
			for page := range len(out) / 4096 {
				copy(out[page*4096:], []byte{seed + 1, byte(i), byte(page)})
			}
			_, errWrite := f.WriteAt(out, int64(i)<<20)
			_, errRead := f.ReadAt(in, int64(i)<<20)
			if errs[i] = errors.Join(errWrite, errRead); errs[i] == nil && !bytes.Equal(in, out) {
				errs[i] = errors.New("the data that was read differs from what was written")
			}
		})
	}
	wg.Wait()
	return errors.Join(append(errs, f.Close())...)
}

// A small request for each tag makes only one page of each buffer resident, also where huge pages are the default.
func TestSmallRequestsUseLittleMemory(t *testing.T) {
	memory, err := mapBuffers(depth * maxIO)
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = unix.Munmap(memory) }()
	for tag := range depth {
		memory[tag*maxIO] = 1
	}
	pages := make([]byte, len(memory)/os.Getpagesize())
	if _, _, no := unix.Syscall(unix.SYS_MINCORE, uintptr(unsafe.Pointer(&memory[0])), uintptr(len(memory)), uintptr(unsafe.Pointer(&pages[0]))); no != 0 {
		t.Fatal(no)
	}
	if got := bytes.Count(pages, []byte{1}); got > depth {
		t.Errorf("%d pages are resident, want at most %d", got, depth)
	}
}
