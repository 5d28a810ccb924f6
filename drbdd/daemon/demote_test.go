package daemon

import (
	"bytes"
	"context"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"example.org/classicha.git/drbdd/blockdev"
	"example.org/classicha.git/drbdd/blockdev/blocktest"
	"example.org/classicha.git/drbdd/blockdev/fuse"
	"example.org/classicha.git/drbdd/control"
	"example.org/classicha.git/drbdd/wire"
)

var forced = map[string]string{"force": "yes"}

// loopServer is a daemon whose devices are loop devices. It has no keeper, because a directory is in the place of the lock.
func loopServer(t *testing.T) *Server {
	t.Helper()
	if os.Geteuid() != 0 || !hasFuse() {
		t.Skip("needs root, FUSE and loop devices")
	}
	s := testServer(t)
	s.set.FrontEnd, s.set.DevDir = frontFuse, t.TempDir()
	if err := os.MkdirAll(filepath.Join(s.set.RunDir, "keeper.lock"), 0o700); err != nil {
		t.Fatal(err)
	}
	return s
}

// primaryOn makes a minor Primary on a disk, and returns its device.
func primaryOn(t *testing.T, s *Server, minor int, disk string) string {
	t.Helper()
	s.succeed(t, control.Request{Cmd: "attach", Minor: minor, Args: []string{disk, disk, "internal"}})
	s.succeed(t, control.Request{Cmd: "primary", Minor: minor, Options: forced})
	return s.minor(minor).device().path
}

var unsynced = bytes.Repeat([]byte("unsynced"), 512)

func writeUnsynced(t *testing.T, device string) {
	t.Helper()
	f, err := os.OpenFile(device, os.O_WRONLY, 0)
	if err != nil {
		t.Fatal(err)
	}
	_, err = f.Write(unsynced)
	if err = errors.Join(err, f.Close()); err != nil {
		t.Fatal(err)
	}
}

func wantUnsyncedOn(t *testing.T, disk string) {
	t.Helper()
	if b, err := os.ReadFile(disk); err != nil || !bytes.HasPrefix(b, unsynced) {
		t.Errorf("the cached write is not on the disk: %v", err)
	}
}

func TestDemotionWithoutData(t *testing.T) {
	for _, policy := range []string{"io-error", "suspend-io"} {
		for _, q := range []control.Request{{Cmd: "secondary"}, {Cmd: "down", Resource: "r0"}} {
			t.Run(policy+" "+q.Cmd, func(t *testing.T) {
				s := loopServer(t)
				resourceWithMinor(t, s, "r0", 0)
				s.succeed(t, control.Request{Cmd: "resource-options", Resource: "r0", Options: map[string]string{"on-no-data-accessible": policy}})
				writeUnsynced(t, primaryOn(t, s, 0, image(t, 4<<20)))
				v := s.minor(0)
				s.succeed(t, control.Request{Cmd: "detach", Options: forced})
				s.succeed(t, q)
				if v.coreRole() == wire.Primary {
					t.Error("the node is still Primary")
				}
			})
		}
	}
}

func TestDemotionWhileSuspended(t *testing.T) {
	s := loopServer(t)
	resourceWithMinor(t, s, "r0", 0)
	disk := image(t, 4<<20)
	writeUnsynced(t, primaryOn(t, s, 0, disk))
	s.succeed(t, control.Request{Cmd: "suspend-io"})
	s.succeed(t, control.Request{Cmd: "secondary"})
	wantUnsyncedOn(t, disk)
}

// TestWritesDuringSuspensionAreKept: they block the demotion, and the refusal names the way out.
func TestWritesDuringSuspensionAreKept(t *testing.T) {
	s := loopServer(t)
	resourceWithMinor(t, s, "r0", 0)
	disk := image(t, 4<<20)
	device := primaryOn(t, s, 0, disk)
	s.succeed(t, control.Request{Cmd: "suspend-io"})
	writeUnsynced(t, device)
	a := s.do(t, control.Request{Cmd: "secondary"})
	if a.State != int(wire.DeviceInUse) || !strings.Contains(strings.Join(a.Info, "\n"), "drbdadm resume-io r0") {
		t.Errorf("secondary: %+v", a)
	}
	s.succeed(t, control.Request{Cmd: "resume-io"})
	s.succeed(t, control.Request{Cmd: "secondary"})
	wantUnsyncedOn(t, disk)
}

// TestRefusalKeepsAllDevices: one open volume fails "down", and the other volume keeps its device.
func TestRefusalKeepsAllDevices(t *testing.T) {
	s := loopServer(t)
	resourceWithMinor(t, s, "r0", 0)
	s.succeed(t, control.Request{Cmd: "new-minor", Resource: "r0", Minor: 1, Volume: 1})
	first := primaryOn(t, s, 0, image(t, 4<<20))
	user := blocktest.Open(t, primaryOn(t, s, 1, image(t, 4<<20)))
	defer user.Close()
	for _, q := range []control.Request{{Cmd: "down", Resource: "r0"}, {Cmd: "del-minor"}} {
		if a := s.do(t, q); succeeded(a) {
			t.Fatalf("%s has succeeded", q.Cmd)
		}
		blocktest.Open(t, first).Close()
	}
}

// hangingDisk is a block device with the content of an image. Its memory can hold requests back.
func hangingDisk(t *testing.T, path string) (*blocktest.Mem, string) {
	t.Helper()
	content, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	m := blocktest.NewMem(int64(len(content)))
	d, err := fuse.Attach(m, fuse.Options{Name: "disk", File: path + ".file", Node: path + ".node"})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		_ = d.Abort(context.Background())
		m.Close()
	})
	a := blocktest.Open(t, d.Device())
	defer a.Close()
	if _, err := a.WriteAt(content, 0); err != nil {
		t.Fatal(err)
	}
	return m, d.Device()
}

// TestDemotionThatNobodyWaitsFor: the caller gives up while the disk hangs, and takes the node for Primary.
func TestDemotionThatNobodyWaitsFor(t *testing.T) {
	for _, q := range []control.Request{{Cmd: "secondary"}, {Cmd: "down", Resource: "r0", Minor: -1}} {
		t.Run(q.Cmd, func(t *testing.T) {
			s := loopServer(t)
			resourceWithMinor(t, s, "r0", 0)
			m, disk := hangingDisk(t, image(t, 4<<20))
			defer s.succeed(t, control.Request{Cmd: "down", Resource: "r0"}) // before the disk goes
			device := primaryOn(t, s, 0, disk)
			writeUnsynced(t, device)
			s.resource("r0").writeBack(t.Context())

			m.Hold()
			ctx, leave := context.WithCancel(t.Context())
			var caller sync.WaitGroup
			caller.Go(func() { s.change(ctx, q) })
			m.WaitHeld(1)
			for s.minor(0).device().path != "" {
				time.Sleep(10 * time.Millisecond)
			}
			leave()
			caller.Wait()
			m.ReleaseHeld(nil)

			a := blocktest.Open(t, device)
			defer a.Close()
			for range 3 { // the metadata writes that the demotion waited for end meanwhile
				if _, err := a.WriteAt(make([]byte, blockdev.PageSize), 0); errors.Join(err, a.Sync()) != nil {
					t.Fatalf("write after the caller has left: %v", err)
				}
			}
			if role := s.minor(0).coreRole(); role != wire.Primary {
				t.Errorf("the node has become %s", role)
			}
		})
	}
}

func TestGiveUpOfNothing(t *testing.T) {
	set := DefaultSettings()
	set.RunDir, set.DevDir = t.TempDir(), t.TempDir()
	for name, want := range map[string]string{"drbd0": "drbdd has not left behind a ublk device named drbd0", "ublkb99999": "there is no ublk device ublkb99999", "ublkb-1": "drbdd has not left behind"} {
		if err := giveUp(set, name); err == nil || !strings.HasPrefix(err.Error(), want) {
			t.Errorf("%s: got %v, want %q", name, err, want)
		}
	}
}
