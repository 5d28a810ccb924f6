package snapshots

import (
	"bytes"
	"fmt"
	"os"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"example.org/classicha.git/drbdd/config/snapconfig"
	"example.org/classicha.git/drbdd/control"
	"example.org/classicha.git/drbdd/replica"
	"example.org/classicha.git/drbdd/wire"
)

// TestFaultAtEveryStoreWrite runs a script in which the k-th write or flush of the store fails, alone or with the power.
// A snapshot that is listed afterwards must be right, and a power cut alone must lose none.
func TestFaultAtEveryStoreWrite(t *testing.T) {
	for _, powerCut := range []bool{false, true} {
		for k, reached := int64(1), true; reached; k++ {
			reached = false
			t.Run(fmt.Sprintf("power=%v/%d", powerCut, k), func(t *testing.T) { reached = faultAt(t, k, powerCut) })
		}
	}
}

func faultAt(t *testing.T, k int64, powerCut bool) (reached bool) {
	n := newNode(t)
	var calls atomic.Int64
	n.fault.Store(new(func() error {
		call := calls.Add(1)
		if call < k {
			return nil
		}
		if call == k && powerCut {
			n.raw[0].PowerCut(uint64(k))
			n.raw[1].PowerCut(uint64(k))
		}
		return syscall.EIO
	}))
	cuts, promised := map[string]image{}, 0
	for round := range 2 {
		name := fmt.Sprint("s", round)
		cuts[name] = n.image()
		if _, err := n.Take(t.Context(), name, Manual); err == nil {
			promised++
		}
		for vol := range 2 {
			if err := n.submit(vol, int64(round*vol)*chunk, byte(round))(); err != nil && !powerCut {
				t.Fatalf("the store has failed a write: %v", err)
			}
		}
		if round == 0 {
			n.down()
			n.up()
		}
	}
	before, _ := n.Status()
	n.reboot(uint64(k))
	status, list := n.Status()
	if status.State != control.StoreOK || len(list) < promised && (powerCut || before.Problem+status.Problem == "") {
		t.Errorf("%d snapshots were taken, and the store is %+v", promised, status)
	}
	for _, s := range list {
		if n.read(s.Name) != cuts[s.Name] {
			t.Errorf("snapshot %s differs from its cut", s.Name)
		}
	}
	return calls.Load() >= k
}

// TestCutAcrossVolumes: each writer counts up on volume 0 and then on volume 1, so in any instant the first is ahead by at most one.
func TestCutAcrossVolumes(t *testing.T) {
	const writers = 4
	n := newNode(t)
	var stop atomic.Bool
	var wg sync.WaitGroup
	defer wg.Wait()
	defer stop.Store(true)
	for w := range int64(writers) {
		wg.Go(func() {
			for i := 0; !stop.Load(); i++ {
				if err := n.submit(i%2, w*chunk, byte(i/2))(); err != nil {
					t.Error(err)
					return
				}
			}
		})
	}
	first := map[string]image{}
	for i := range 15 {
		name := fmt.Sprint("s", i)
		n.take(name)
		first[name] = n.read(name)
	}
	for name, im := range first {
		if n.read(name) != im {
			t.Errorf("%s has changed", name)
		}
		for w := range writers {
			if a, b := im[0][w*chunk], im[1][w*chunk]; a-b > 1 {
				t.Errorf("%s: writer %d is at %d on volume 0 and at %d on volume 1", name, w, a, b)
			}
		}
	}
}

// block makes the store hang until release is called.
func (n *node) block() (release func()) {
	released := make(chan struct{})
	n.fault.Store(new(func() error { <-released; return nil }))
	release = sync.OnceFunc(func() { close(released) })
	n.t.Cleanup(release)
	return release
}

func TestSafetySnapshotSeparatesWrites(t *testing.T) {
	n := newNode(t)
	n.take("first")
	n.must(n.submit(0, 0, 1)())
	release := n.block()
	before := n.submit(1, 0, 2)
	n.Observe(viewOf(wire.SyncTarget, wire.Inconsistent))
	after := n.submit(0, 0, 3) // "first" no longer needs this chunk, so only the gate holds the write back
	release()
	n.must(before())
	n.must(after())
	n.Observe(viewOf(wire.WFConnection, wire.Inconsistent))
	n.Observe(viewOf(wire.SyncTarget, wire.Inconsistent))
	n.must(n.submit(0, 0, 4)())
	if _, err := n.Take(t.Context(), "", Manual); err == nil {
		t.Error("an Inconsistent disk got a snapshot")
	}
	_, list := n.Status()
	if len(list) != 2 || list[1].Reason != BeforeResync {
		t.Fatalf("snapshots: %v", list)
	}
	if im := n.read(list[1].Name); im[0][0] != 1 || im[1][0] != 2 {
		t.Errorf("the safety snapshot has %d and %d, want 1 and 2", im[0][0], im[1][0])
	}
}

func TestResyncOfEqualDataTakesNoSpace(t *testing.T) {
	n := newNode(t)
	want := n.image()
	n.Observe(viewOf(wire.SyncTarget, wire.Inconsistent))
	n.must(n.submit(0, 0, 0xff)())
	n.must(n.submit(0, chunk, 0xff)())
	n.must(n.submit(0, chunk, 1)())
	if status, list := n.Status(); status.Used != chunk || n.read(list[0].Name) != want {
		t.Errorf("one chunk has changed, and the store is %+v", status)
	}
}

func TestHangingStore(t *testing.T) {
	n := newNode(t)
	n.take("lost")
	store, err := n.Store()
	n.must(err)
	reader, err := store.OpenReader("lost", 0)
	n.must(err)
	w := viewOf(wire.Connected, wire.UpToDate)
	w.Net = &replica.NetView{Options: replica.NetOptions{Timeout: 10 * time.Millisecond, KoCount: 2}}
	n.Observe(w)
	release := n.block()
	n.must(n.submit(0, 0, 1)())
	if _, err := reader.ReadAt(make([]byte, 512), 0); err == nil {
		t.Error("a reader got data that was written after its snapshot")
	}
	if status, list := n.Status(); status.State != control.StoreFailed || len(list) > 0 {
		t.Errorf("status %+v, %v", status, list)
	}
	release()
	n.reboot(1)
	if status, list := n.Status(); !strings.Contains(status.Problem, "invalid") || len(list) > 0 {
		t.Errorf("after a reboot: %+v, %v", status, list)
	}
}

func TestMetadataMovesIntoData(t *testing.T) {
	n := newNode(t)
	n.take("s")
	want := n.image()
	n.must(n.writeMeta(0, dataSize-4096, make([]byte, 8192)))
	if n.image() == want || n.read("s") != want {
		t.Error("the metadata has changed the snapshot, or was not written")
	}
}

func TestOneVolumeDetaches(t *testing.T) {
	n := newNode(t)
	n.take("s")
	want := n.image()
	n.wrapped[1].Detach()
	n.must(n.submit(0, 0, 1)())
	if _, err := n.Take(t.Context(), "", Manual); err == nil {
		t.Error("a snapshot lacks a volume")
	}
	n.attach(1)
	n.must(n.submit(0, chunk, 1)())
	n.must(n.submit(1, 0, 1)())
	if n.read("s") != want {
		t.Error("the snapshot has changed")
	}
}

// TestHoldNeverLosesTheOnlyCopy: a write is left out only if the peer's disk has it and will send it again.
func TestHoldNeverLosesTheOnlyCopy(t *testing.T) {
	for name, change := range map[string]func(*replica.View){
		"":              func(*replica.View) {},
		"Primary":       func(w *replica.View) { w.Role = wire.Primary },
		"diskless peer": func(w *replica.View) { w.Volumes[1].Pdsk = wire.Diskless },
		"lost peer":     func(w *replica.View) { *w = viewOf(wire.NetworkFailure, wire.UpToDate) },
	} {
		var commands []replica.Verb
		m := New(snapconfig.Config{WhenFull: snapconfig.Hold}, Host{Log: func(replica.Level, string) {}, Command: func(decide func() []replica.Verb) { commands = decide() }})
		w := viewOf(wire.Connected, wire.UpToDate)
		change(&w)
		m.Observe(w)
		if leftOut := m.hold(); leftOut != (name == "") || leftOut != (len(commands) == 3) {
			t.Errorf("%q: left out: %v, commands: %v", name, leftOut, commands)
		}
	}
}

// TestHoldAfterLostConnection: under protocols A and B, the writes still in flight may have been acknowledged.
func TestHoldAfterLostConnection(t *testing.T) {
	for _, options := range []replica.NetOptions{{Protocol: 'A'}, {Protocol: 'B'}, {Protocol: 'C'}} {
		var commands []replica.Verb
		m := New(snapconfig.Config{WhenFull: snapconfig.Hold}, Host{Command: func(decide func() []replica.Verb) { commands = decide() }})
		w := viewOf(wire.Connected, wire.UpToDate)
		w.Net = &replica.NetView{Options: options}
		m.Observe(w)
		m.Observe(viewOf(wire.NetworkFailure, wire.UpToDate))
		if leftOut := m.hold(); leftOut != (options.Protocol == 'C') || len(commands) > 0 {
			t.Errorf("protocol %c: left out: %v, commands: %v", options.Protocol, leftOut, commands)
		}
	}
}

func TestDamagedChunkShowsInTheStatus(t *testing.T) {
	n := newNode(t)
	n.take("s")
	n.must(n.submit(0, 0, 1)())
	file, err := os.ReadFile(n.path)
	n.must(err)
	file[bytes.LastIndexByte(file, 0xff)] = 0
	n.must(os.WriteFile(n.path, file, 0o600))
	store, err := n.Store()
	n.must(err)
	reader, err := store.OpenReader("s", 0)
	n.must(err)
	if _, err := reader.ReadAt(make([]byte, 512), 0); err == nil {
		t.Fatal("a damaged chunk was read")
	}
	if status, _ := n.Status(); !strings.Contains(status.Problem, "snapshot s is damaged") {
		t.Errorf("the status is %+v", status)
	}
	_, err = reader.ReadAt(make([]byte, 512), chunk)
	n.must(err)
}
