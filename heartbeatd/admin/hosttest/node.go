package hosttest

import (
	"context"
	"io/fs"
	"net/netip"
	"path"
	"strconv"
	"strings"
	"time"

	drbd "example.org/classicha.git/drbdd/config"
	"example.org/classicha.git/heartbeatd/admin/host"
	"example.org/classicha.git/heartbeatd/admin/storage"
	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/cluster/problem"
	"example.org/classicha.git/heartbeatd/config"
)

// Dir is heartbeat's configuration directory on every node.
const Dir = config.HADir

// SystemSize is that of the file system that has the files of a node.
const SystemSize = 20 << 30

// Node is a machine.
type Node struct {
	Name    string
	Off     bool
	Files   map[string]string // by absolute path
	Units   map[string]*Unit  // by full name
	Disks   map[string]*Disk  // by device path
	Dirs    map[string]*Data  // These data directories are on the system disk.
	Mounts  map[string]string // This is the DRBD device or the disk on each mount point.
	Mirrors map[string]*Mirror
	Daemon  *Daemon // It is nil if heartbeat is not running.
	Trusts  map[string]bool

	SystemType     string           // This is the type of that file system. The default is ext4.
	WatchdogDriver storage.Watchdog // Files says whether the device exists.
	FirewallRules  storage.Firewall

	Installed   host.Software
	UnknownWord string                    // Its release refuses a haext.cf that has this word.
	Disabled    map[string]bool           // These of heartbeat.service, drbd.service and drbdd.service do not start at boot.
	Links       map[string][]netip.Prefix // These are the addresses of each interface.
	Filtered    []string                  // A firewall drops the heartbeats that arrive on these interfaces.
	Gateways    []netip.Addr
	CheckFails  []host.Finding
	CannotStart map[string]string // This is the result of Obstacles.
	Troubles    []problem.Trouble // heartbeat reports these besides what the world shows.
	Touched     []string          // The clocks say that these files were changed later here than on the peer.
	Fenced      bool              // The cluster has fenced it.
	Maintenance bool              // heartbeat starts and stops nothing, and defers the edits of a reload.
	Alerts      []cluster.Alert   // A verb has sent these.
	BMCs        []BMC
	Drilled     string // The last fence drill has passed for this node.
	Timer       WatchdogTimer
	Drills
	Upkeep
	Readers

	lockHolder  string
	lastCommand string // This is the ID of the last RunCommand that has succeeded.
}

// NewNode returns a blank machine.
func NewNode(name string) *Node {
	return &Node{Name: name, Installed: host.Own(), Readers: newReaders(), Files: map[string]string{}, Units: map[string]*Unit{}, Disks: map[string]*Disk{}, Dirs: map[string]*Data{},
		Mounts: map[string]string{}, Mirrors: map[string]*Mirror{}, Trusts: map[string]bool{},
		Disabled: map[string]bool{drbdUnit: true, drbddUnit: true}, Links: map[string][]netip.Prefix{}}
}

// Env implements host.Local. envDigest must cover what it and DRBDEnv read.
func (n *Node) Env() config.Env {
	return config.Env{
		Hostname: n.Name,
		Script: func(name string) (string, bool) { // Every script exists, unless its name is that of a unit in another letter case.
			lower := strings.ToLower(name)
			return name, name == lower || n.Units[lower+".service"] == nil
		},
		Scripts: func() (names []string) {
			for _, unit := range sortedKeys(n.Units) {
				names = append(names, strings.TrimSuffix(unit, ".service"))
			}
			return names
		},
	}
}

// DRBDEnv implements host.Local.
func (n *Node) DRBDEnv() drbd.Env {
	absolute := func(dir, name string) string {
		if path.IsAbs(name) {
			return name
		}
		return path.Join(dir, name)
	}
	return drbd.Env{
		Hostname: n.Name,
		Glob: func(dir, pattern string) (found []string) {
			for _, name := range sortedKeys(n.Files) {
				if match, _ := path.Match(absolute(dir, pattern), name); match {
					found = append(found, name)
				}
			}
			return found
		},
		ReadFile: func(dir, name string) ([]byte, error) {
			text, exists := n.Files[absolute(dir, name)]
			if !exists {
				return nil, fs.ErrNotExist
			}
			return []byte(text), nil
		},
	}
}

func (h *twin) PeerAddresses() []string { return nil }

func (h *twin) Lock(ctx context.Context, title string) (release func(), holder string, err error) {
	holder, err = get(ctx, h, "Lock", func() (string, error) { return h.lockHolder, nil })
	if err != nil || holder != "" {
		return nil, holder, err
	}
	h.lockHolder = strconv.Quote(title)
	return func() { h.lockHolder = "" }, "", nil
}

func (h *twin) Ping(ctx context.Context) error { return h.do(ctx, "Ping", func() error { return nil }) }

// AppendRecord is no request, because no verb depends on it.
func (h *twin) AppendRecord(_ context.Context, lines string) error {
	if h.absent == nil && !h.dead && h.Recorded != nil {
		h.Recorded(h.Name, lines)
	}
	return nil
}

func (h *twin) NodeName(ctx context.Context) (string, error) {
	return get(ctx, h, "NodeName", func() (string, error) { return h.Name, nil })
}

func (h *twin) ReadText(ctx context.Context, path string) (string, error) {
	return get(ctx, h, "ReadText", func() (string, error) { return h.Files[path], nil })
}

func (h *twin) WritePrivate(ctx context.Context, path, text string) error {
	return h.do(ctx, "WritePrivate", func() error {
		h.Files[path] = text
		return nil
	})
}

func (h *twin) LockHolder(ctx context.Context, _ time.Duration) (string, error) {
	return get(ctx, h, "LockHolder", func() (string, error) { return h.lockHolder, nil })
}

// StepRunning is always false, because a request of the twin ends before it returns.
func (h *twin) StepRunning(ctx context.Context) (bool, error) {
	return get(ctx, h, "StepRunning", func() (bool, error) { return false, nil })
}
