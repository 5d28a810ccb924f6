package snapshots

import (
	"cmp"
	"errors"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"example.org/classicha.git/drbdd/blockdev"
	"example.org/classicha.git/drbdd/config/snapconfig"
	"example.org/classicha.git/drbdd/metadata"
	"example.org/classicha.git/drbdd/replica"
	"example.org/classicha.git/drbdd/snapshot/snapstore"
)

// Host is what a Manager needs from the daemon.
type Host struct {
	Resource string
	DevDir   string // has the nodes of the mirrored devices
	StateDir string // has the record of where the store is; it may be empty
	Log      func(replica.Level, string)
	// Command calls decide between two steps of the core, and starts the commands that it returns before any other event.
	Command func(decide func() []replica.Verb)
	// HungChanged reports whether a system call on the store hangs, which keeps the process from exiting.
	HungChanged func(hung bool)
	// ShowBlocks calls ObserveBlocks between two steps of the core. It may be nil.
	ShowBlocks func()
	// Repair reports a range that could not be read from a disk, and waits until the core has tried to repair it.
	Repair func(vol int, off, n int64)
}

// Manager owns the snapshots of one resource. Its methods are safe for concurrent use.
type Manager struct {
	config    snapconfig.Config
	host      Host
	openFile  func() (storeFile, error)
	peerLimit atomic.Int64 // after which the peer gives up a write; 0 means never
	gate      *gate
	temporary bool // see drill.go

	latest  atomic.Pointer[session] // it may not have opened the store
	current atomic.Pointer[session] // the last one whose snapshots were found valid
	drops   atomic.Int64

	mu       sync.Mutex // never held during I/O
	disks    map[int]*Disk
	view     replica.View
	cut      cut // what a snapshot would hold now
	full     fullState
	protocol byte // of the last connection
	health   health

	lastCurrent time.Time        // when the disks last had all writes; zero if that was before drbdd started
	reported    map[int]reported // by volume
	updated     chan struct{}    // it is closed when the last queueUpdate has ended
}

const longestHang = 10 * time.Second

// hangLimit is how long one system call on the store may take. It is below the time after which the Primary gives up
// its peer, and below the time after which heartbeatd reports a stalled mirror.
func (m *Manager) hangLimit() time.Duration {
	if m.temporary {
		return temporaryDelay
	}
	return min(longestHang, cmp.Or(time.Duration(m.peerLimit.Load())/2, longestHang))
}

var errNoDisk = errors.New("no disk is attached; run drbdadm attach first")

// New makes a Manager. It opens the store when the first disk is attached, and closes it with the last.
func New(config snapconfig.Config, host Host) *Manager {
	return &Manager{
		config: config, host: host, gate: newGate(), disks: map[int]*Disk{}, reported: map[int]reported{}, cut: cut{refusal: errNoDisk},
		openFile: func() (storeFile, error) { return openFile(config.Path, host) },
	}
}

// Attach wraps a disk before at is passed to the core. lower carries out requests on data. A problem with the store shows only
// in the log and in Status.
func (m *Manager) Attach(lower blockdev.Backend, data, meta Device, at *replica.Attach) *Disk {
	d := &Disk{m: m, vol: at.Vol, lower: lower, data: data, sealer: &sealer{}, attachedConsistent: at.Super.Flags.Has(metadata.Consistent)}
	d.size.Store(int64(min(at.Super.LaSizeSect, at.Usable)) * metadata.SectorSize)
	d.extent.Store(d.size.Load())
	d.unreliableZeroes = at.UnreliableZeroes
	m.gate.add(d)
	if m.temporary {
		d.sealer.erased.Store(true)
		m.mu.Lock()
		defer m.mu.Unlock()
		m.disks[d.vol] = d
		return d
	}
	d.sealer = newSealer(meta, at)
	done := make(chan struct{})
	m.gate.whenIdle(func(notIdle error) {
		defer close(done)
		defer m.limitDelay()()
		m.mu.Lock()
		m.disks[d.vol] = d
		m.mu.Unlock()
		if notIdle == nil {
			_, _ = m.ready()
		} else {
			m.latest.Load().fail(notIdle)
		}
	})
	<-done
	return d
}

// limitDelay keeps an operation of the gate from making the writes behind it miss their disk-timeout.
func (m *Manager) limitDelay() (stop func() bool) {
	if _, limit := m.gate.pending(); limit > 0 {
		return time.AfterFunc(limit, func() { m.latest.Load().fail(errSlow) }).Stop
	}
	return func() bool { return true }
}

func (m *Manager) detach(d *Disk) {
	m.gate.remove(d)
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.disks[d.vol] == d {
		delete(m.disks, d.vol)
	}
	if m.cut = m.cutOf(m.view); m.temporary {
		d.session.Load().close()
	} else if len(m.disks) == 0 {
		m.gate.whenIdle(func(error) {
			if len(m.attached()) == 0 {
				m.latest.Load().close()
			}
		})
	}
}

// attached returns the disks in the order of their volumes.
func (m *Manager) attached() []*Disk {
	m.mu.Lock()
	defer m.mu.Unlock()
	return slices.SortedFunc(maps.Values(m.disks), func(a, b *Disk) int { return cmp.Compare(a.vol, b.vol) })
}

// Path returns the path of the store.
func (m *Manager) Path() string { return m.config.Path }

// Store returns the open store. Its readers fail once the store has failed or their disk is detached.
func (m *Manager) Store() (*snapstore.Store, error) {
	s, err := m.working()
	if err != nil {
		return nil, err
	}
	return s.store, nil
}

func (m *Manager) working() (*session, error) {
	if s := m.current.Load(); s.alive() {
		err := s.store.Err()
		if err == nil {
			return s, nil
		}
		s.fail(err)
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	return nil, cmp.Or(m.health.failure, errNoDisk)
}

// Delete deletes a snapshot that is not in use, by its name or ID.
func (m *Manager) Delete(name string) error {
	s, err := m.working()
	if err == nil {
		if snap, err := Find(s.store, name); err == nil {
			name = snap.Name
		}
		err = s.call(func() error { return s.store.Delete(name) })
	}
	if err == nil {
		m.host.Log(replica.Info, "snapshot "+name+" deleted")
	}
	return err
}

// Resized saves what the snapshots need of a part that was cut off a device. When it has returned, the backing device
// can be made smaller too.
func (m *Manager) Resized() {
	for _, d := range m.attached() {
		s := d.session.Load()
		if !s.alive() {
			continue
		}
		err := s.call(func() error {
			s.sizing.Lock()
			defer s.sizing.Unlock()
			return s.store.Resize(d.vol, d.size.Load())
		})
		if err != nil && s.alive() {
			m.warn("the snapshots will not survive the resize of volume %d: %v", d.vol, err)
		}
	}
}
