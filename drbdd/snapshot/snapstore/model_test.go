package snapstore

import (
	"bytes"
	"errors"
	"flag"
	"fmt"
	"maps"
	"math"
	"math/rand/v2"
	"slices"
	"testing"
	"time"
)

var seeds = flag.Int("seeds", 6, "number of seeds for TestCrashAtEveryWrite")

const modelDisk = 8 * page

// machine is what survives a crash.
type machine struct {
	file  *medium
	disks [2]*medium
	sizes [2]int64
}

// model runs random operations. Before every write and flush of any medium it crashes a copy of
// the machine and checks what recovery finds. Now and then it continues from such a copy.
type model struct {
	*testing.T
	machine
	rng   *rand.Rand
	store *Store
	cuts  map[string][2][]byte // It has the disks' content at each snapshot ever attempted.
	// crashes are the crashed copies from the current operation, with what each recovered.
	crashes []crash
	counts  map[string]int
}

type crash struct {
	machine
	facts []string
}

func TestCrashAtEveryWrite(t *testing.T) {
	counts := map[string]int{}
	for seed := range *seeds {
		t.Run(fmt.Sprint("seed", seed), func(t *testing.T) {
			m := &model{T: t, rng: rand.New(rand.NewPCG(uint64(seed), 0)), cuts: map[string][2][]byte{}, counts: counts}
			m.run([]int{3, 15, 200}[seed%3])
			counts["seeds"]++
		})
	}
	t.Log(counts)
	for _, event := range []string{"crashes", "restarts", "drops", "holds", "checkpoints", "shrinks", "comparisons"} {
		if counts["seeds"] >= 6 && counts[event] == 0 {
			t.Errorf("the seeds caused no %s", event)
		}
	}
}

func (m *model) run(restartEvery int) {
	geo := tinyGeometry(5+m.rng.Int64N(24), 4+m.rng.Int64N(8))
	m.file = newMedium(make([]byte, geo.size))
	for vol := range m.disks {
		m.disks[vol], m.sizes[vol] = newMedium(noise(m.rng, modelDisk)), modelDisk
	}
	_, err := format(m.file, geo, Options{})
	must(m, err)
	m.restart(m.machine)
	for range 150 {
		before, generation := facts(m.store), m.store.log.generation
		m.crashes = nil
		m.operate()
		m.counts["checkpoints"] += int(m.store.log.generation - generation)
		m.checkCrashes(before)
		for m.rng.IntN(restartEvery) == 0 {
			c := m.crashes[m.rng.IntN(len(m.crashes))]
			m.crashes = nil
			m.restart(c.machine)
			m.counts["restarts"]++
			// A second crash during recovery may still undo the interrupted operation.
			m.checkCrashes(before)
		}
	}
}

func (m *model) restart(from machine) {
	m.machine = from
	for _, medium := range append(m.disks[:], m.file) {
		medium.before = func(op string) error {
			if op != "read" {
				m.crashNow()
			}
			return nil
		}
	}
	m.store = m.open(from)
}

func (m *model) open(c machine) *Store {
	s, err := Open(c.file, Options{Dropped: func(Snapshot) { m.counts["drops"]++ }})
	must(m, err)
	for vol, d := range c.disks {
		must(m, s.Attach(vol, d, c.sizes[vol]))
	}
	return s
}

func (m *model) operate() {
	vol, list := m.rng.IntN(2), m.store.List()
	switch n := m.rng.IntN(20); {
	case n < 3 && len(list) < 5:
		name := fmt.Sprint("s", len(m.cuts))
		m.cuts[name] = m.content()
		_, err := m.store.Create(name, "test", time.Unix(1, 0), Source{})
		must(m, err)
	case n < 4 && len(list) > 0:
		if victim := list[m.rng.IntN(len(list))]; victim.Protected {
			must(m, m.store.Protect(victim.Name, false))
		} else {
			must(m, m.store.Delete(victim.Name))
		}
	case n == 4 && len(list) > 0:
		must(m, m.store.Protect(list[m.rng.IntN(len(list))].Name, true))
	case n == 5:
		must(m, m.store.SetSeal(noise(m.rng, 100)))
	case n == 6:
		m.store.SetHold(m.rng.IntN(3) == 0)
	case n == 7:
		m.resize(vol, modelDisk-m.rng.Int64N(32)*sector)
	default:
		m.write(vol)
	}
}

func (m *model) content() (c [2][]byte) {
	for vol, d := range m.disks {
		c[vol] = bytes.Clone(d.cached[:m.sizes[vol]])
	}
	return c
}

// makeRoom runs an operation that needs space, and reports whether it has succeeded.
func (m *model) makeRoom(op func() error) bool {
	had, drops := len(m.store.List()), m.counts["drops"]
	err := op()
	lost, hold := had-len(m.store.List()), m.store.hold.Load()
	if lost != m.counts["drops"]-drops || hold && lost > 0 {
		m.Fatalf("%d snapshots are gone, %d drops were reported, hold is %v", lost, m.counts["drops"]-drops, hold)
	}
	if hold && errors.Is(err, ErrFull) {
		m.counts["holds"]++
		return false
	}
	must(m, err)
	return true
}

func (m *model) write(vol int) {
	off := m.rng.Int64N(m.sizes[vol]/sector) * sector
	data := noise(m.rng, min((1+m.rng.Int64N(28))*sector, m.sizes[vol]-off))
	if m.rng.IntN(3) == 0 {
		clear(data)
	}
	if m.makeRoom(func() error { return m.store.Preserve(vol, off, int64(len(data))) }) {
		_, err := m.disks[vol].WriteAt(data, off)
		must(m, err)
	}
}

func (m *model) resize(vol int, size int64) {
	if !m.makeRoom(func() error { return m.store.Resize(vol, size) }) {
		return
	}
	if size < m.sizes[vol] {
		m.counts["shrinks"]++
	}
	m.sizes[vol] = size
	_, err := m.disks[vol].WriteAt(noise(m.rng, modelDisk-size), size) // The metadata moves here.
	must(m, err)
}

func (m *model) crashNow() {
	after := func(d *medium) *medium { return d.afterPowerLoss(m.rng) }
	if m.rng.IntN(4) == 0 {
		after = (*medium).afterKill
	}
	c := machine{after(m.file), [2]*medium{after(m.disks[0]), after(m.disks[1])}, m.sizes}
	probe := c
	probe.file = c.file.afterKill()
	s := m.open(probe)
	m.checkContent(s)
	m.crashes = append(m.crashes, crash{c, facts(s)})
	m.counts["crashes"]++
}

// facts lists what must not appear or vanish by a crash.
func facts(s *Store) []string {
	list := []string{fmt.Sprintf("seal %x", checksum(s.Seal())), fmt.Sprint("last ID ", s.index.lastID)}
	for _, snap := range s.List() {
		list = append(list, fmt.Sprint(snap.Name, " ", snap.ID, snap.Volumes, snap.Time.Unix(), snap.Reason))
		if snap.Protected {
			list = append(list, snap.Name+" is protected")
		}
	}
	return list
}

// checkCrashes requires that a crash changed only what the operation changed, and that the
// finished operation is durable.
func (m *model) checkCrashes(before []string) {
	after := facts(m.store)
	for _, c := range m.crashes {
		for _, f := range slices.Concat(before, c.facts) {
			if was := slices.Contains(before, f); was == slices.Contains(after, f) && was != slices.Contains(c.facts, f) {
				m.Fatalf("a crash between %q and %q left %q", before, after, c.facts)
			}
		}
	}
	m.crashNow()
	if got := m.crashes[len(m.crashes)-1].facts; !slices.Equal(got, after) {
		m.Fatalf("a crash after the operation left %q, want %q", got, after)
	}
	m.checkContent(m.store)
	m.checkChanged()
}

func (m *model) checkContent(s *Store) {
	var used int64
	for _, snap := range s.List() {
		used += snap.Bytes
		for vol, want := range m.cuts[snap.Name] {
			r, err := s.OpenReader(snap.Name, vol)
			must(m, err)
			got := make([]byte, r.Size())
			_, err = r.ReadAt(got, 0)
			must(m, err)
			if !bytes.Equal(got, want) {
				m.Fatalf("volume %d of %s differs from the disk at its cut", vol, snap.Name)
			}
			zeroes, err := r.Zeroes(0, math.MaxInt64)
			must(m, err)
			for _, e := range zeroes {
				if !isZero(want[e.Off:][:e.Len]) {
					m.Fatalf("volume %d of %s has data in %v, which is reported as zero", vol, snap.Name, e)
				}
			}
			must(m, r.Close())
			m.counts["comparisons"]++
		}
	}
	if got := s.Usage().Used; got != used {
		m.Fatalf("%d bytes are in use, but the snapshots own %d", got, used)
	}
}

// checkChanged makes an incremental copy from one state to another.
func (m *model) checkChanged() {
	states := map[string][2][]byte{"": m.content()}
	for _, snap := range m.store.List() {
		states[snap.Name] = m.cuts[snap.Name]
	}
	names := slices.Sorted(maps.Keys(states))
	from, to := names[m.rng.IntN(len(names))], names[m.rng.IntN(len(names))]
	if from == "" {
		return
	}
	for vol := range m.disks {
		var got, want [modelDisk]byte
		copy(got[:], states[from][vol])
		copy(want[:], states[to][vol])
		changed, err := m.store.Changed(from, to, vol, 0, math.MaxInt64)
		must(m, err)
		for _, e := range changed {
			copy(got[e.Off:], want[e.Off:][:e.Len])
		}
		if got != want {
			m.Fatalf("volume %d differs between %q and %q outside %v", vol, from, to, changed)
		}
	}
}

func must(t testing.TB, err error) {
	if err != nil {
		t.Helper()
		t.Fatal(err)
	}
}
