package fuse

import (
	"bytes"
	"errors"
	"os"
	"sync"
	"testing"

	"golang.org/x/sys/unix"

	"example.org/classicha.git/drbdd/blockdev"
	"example.org/classicha.git/drbdd/blockdev/blocktest"
	"example.org/classicha.git/tests/kit/testkit"
)

// localKeeper is a Keeper of one device in the test's own process.
type localKeeper struct {
	t     testing.TB
	state []byte
	files []*os.File
}

func (k *localKeeper) copies(files []*os.File) (list []*os.File) {
	for _, f := range files {
		raw, err := f.SyscallConn()
		noError(k.t, err)
		noError(k.t, raw.Control(func(fd uintptr) {
			n, err := unix.FcntlInt(fd, unix.F_DUPFD_CLOEXEC, 3)
			noError(k.t, err)
			list = append(list, os.NewFile(uintptr(n), f.Name()))
		}))
	}
	return list
}

func (k *localKeeper) Put(_ string, state []byte, files ...*os.File) error {
	closeFiles(k.files)
	k.state, k.files = state, k.copies(files)
	return nil
}

func (k *localKeeper) Drop(name string) error { return k.Put(name, nil) }
func (k *localKeeper) Release(string) error   { return nil }
func (k *localKeeper) PID() int               { return 0 }

func noError(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// journaled is a device with a journal and the smallest pool. Its first backend holds all requests.
type journaled struct {
	*Device
	t      *testing.T
	keeper *localKeeper
	disk   *blocktest.Mem
	user   *blocktest.BlockDevice
	users  sync.WaitGroup
}

// chunk is the distance between requests. They are shorter, so that the kernel cannot merge them.
const chunk = 256 << 10

func newJournaled(t *testing.T) *journaled {
	t.Setenv(forceJournalEnv, "1")
	j := &journaled{t: t, keeper: &localKeeper{t: t}}
	opt := options(t)
	opt.Keeper, opt.PoolSize = j.keeper, 1
	j.newDisk()
	j.Device = attach(t, j.disk, opt)
	j.user = blocktest.Open(t, opt.Node)
	t.Cleanup(j.user.Close)
	j.disk.Hold()
	return j
}

func (j *journaled) newDisk() {
	j.disk = blocktest.NewMem(16 * chunk)
	j.t.Cleanup(j.disk.Close)
}

// crash ends the device as a kill does, and resumes it on an empty backend, which so shows what was repeated.
func (j *journaled) crash(hold bool) error {
	j.gone = true
	noError(j.t, errors.Join(j.s.close(), j.lp.f.Close()))
	j.pool.Close()
	j.disk.ReleaseHeld(nil)
	if j.newDisk(); hold {
		j.disk.Hold()
	}
	d, err := Resume(j.disk, j.opt, j.keeper.state, j.keeper.copies(j.keeper.files))
	if err == nil {
		j.Device = d
		j.t.Cleanup(func() { abort(j.t, d) })
	}
	return err
}

func (j *journaled) start(call func([]byte, int64) (int, error), n, size int) {
	j.users.Go(func() {
		if _, err := call(bytes.Repeat([]byte{byte(n + 1)}, size), int64(n*chunk)); err != nil {
			j.t.Errorf("request %d: %v", n, err)
		}
	})
}

func (j *journaled) wantWritten(writes, size int) {
	j.t.Helper()
	j.users.Wait()
	got := j.disk.Bytes()
	for n := range writes {
		if bytes.Count(got[n*chunk:][:size], []byte{byte(n + 1)}) != size {
			j.t.Errorf("the last backend lacks the data of write %d", n)
		}
	}
}

func TestJournalSurvivesTwoCrashes(t *testing.T) {
	for name, c := range map[string]struct {
		writes, size, taken int
		stretch             bool
	}{
		"small":        {writes: 8, size: 4096, taken: 8},
		"full-pool":    {writes: 12, size: chunk / 2, taken: 3},
		"hanging-disk": {writes: 12, size: chunk / 2, taken: 7, stretch: true},
	} {
		t.Run(name, func(t *testing.T) {
			readers(t, func(t *testing.T) {
				j := newJournaled(t)
				if c.stretch {
					j.pool.Stretch()
				}
				j.start(j.user.ReadAt, 15, 4096)
				j.disk.WaitHeld(1)
				for n := range c.writes {
					j.start(j.user.WriteAt, n, c.size)
				}
				j.disk.WaitHeld(1 + c.taken)
				noError(t, j.crash(true))
				noError(t, j.crash(false))
				j.wantWritten(c.writes, c.size)
			})
		})
	}
}

// A kill can fall between an answer and the erasing of its slot. Repeating that write would undo a later one.
func TestAnsweredWriteIsNotRepeated(t *testing.T) {
	j := newJournaled(t)
	j.start(j.user.WriteAt, 0, 4096)
	j.disk.WaitHeld(1)
	table := make([]byte, journalSlots*slotSize)
	_, err := j.s.journal.file.ReadAt(table, 0)
	noError(t, err)
	j.disk.ReleaseHeld(nil)
	j.users.Wait()
	noError(t, j.s.pause(t.Context()))
	copy(j.s.journal.mem, table)
	noError(t, j.crash(false))
	noError(t, j.user.Sync())
	if j.disk.Bytes()[0] != 0 {
		t.Error("the successor has repeated the write")
	}
}

func TestFullJournalDelaysRequests(t *testing.T) {
	readers(t, func(t *testing.T) {
		j := newJournaled(t)
		for range journalSlots - 2 {
			<-j.s.journal.free
		}
		for n := range 8 {
			j.start(j.user.WriteAt, n, 4096)
		}
		testkit.Eventually(t, "both slots are in use", func() bool { return j.s.gate.InFlight() == 2 })
		j.disk.ReleaseHeld(nil)
		j.wantWritten(8, 4096)
	})
}

func TestUnknownJournalFailsTheDevice(t *testing.T) {
	j := newJournaled(t)
	j.users.Go(func() {
		if _, err := j.user.WriteAt(make([]byte, 4096), 0); !errors.Is(err, unix.EIO) {
			t.Errorf("the unanswered write: got %v, want EIO", err)
		}
	})
	j.disk.WaitHeld(1)
	j.keeper.state = bytes.Replace(j.keeper.state, []byte(`"Journal":1`), []byte(`"Journal":99`), 1)
	if j.crash(false) == nil {
		t.Error("the device was resumed")
	}
	j.users.Wait()
}

func TestFileSystemOutlivesServersWithJournal(t *testing.T) {
	t.Setenv(forceJournalEnv, "1")
	testFileSystemOutlivesServers(t, "journal")
}

func FuzzJournal(f *testing.F) {
	write := make([]byte, slotSize)
	ne.PutUint32(write, requestSize+512)
	ne.PutUint32(write[4:], opWrite)
	ne.PutUint64(write[8:], 2)
	ne.PutUint32(write[inHeaderSize+16:], 512)
	f.Add(write)
	f.Add(write[:16])
	f.Fuzz(func(t *testing.T, data []byte) {
		table := make([]byte, journalSlots*slotSize)
		copy(table, data)
		records, _ := parseJournal(table, func(uint64) (bool, error) { return true, nil })
		for _, r := range records {
			if size := int(r.length) - requestSize; r.opcode == opWrite && (size < 0 || size > blockdev.MaxBuffer) {
				t.Errorf("a write of %d bytes was accepted", size)
			}
		}
	})
}
