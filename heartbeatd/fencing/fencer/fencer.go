package fencer

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"example.org/classicha.git/heartbeatd/catalog/fence"
	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/heartbeatd/node/resource"
)

// Log takes what is worth a line.
type Log interface {
	Infof(format string, args ...any)
	Warnf(format string, args ...any)
	Errorf(format string, args ...any)
}

// Devices runs the programs of devices. resource.Runner does.
type Devices interface {
	Fence(ctx context.Context, d fence.Device, node string) resource.Result
	FencePower(ctx context.Context, d fence.Device, node string, on bool) resource.Result
	FenceStatus(ctx context.Context, d fence.Device, node string) resource.Result
	FenceHosts(ctx context.Context, d fence.Device) ([]fence.Outlet, error)
}

// Fencer resets nodes, each with the devices that are known to be its own.
type Fencer struct {
	members fence.Cluster
	all     bool          // a node is off when all its devices have said so
	steps   bool          // stonith_sequence status-off-on
	offOn   bool          // stonith_sequence auto with stonith_delay; without a delay, both nodes could stay off
	every   time.Duration // the devices are asked this often; 0 never
	retry   time.Duration // This is the longest interval while a device fails.
	runner  Devices
	log     Log
	file    string
	changed func()

	drillKeys map[string]string // by node

	status   func() *cluster.View // See Observe.
	running  []string
	deadtime time.Duration

	configured bool          // ha.cf has a device, if only for another node
	busy       chan struct{} // holds a token during a call of a round
	watching   atomic.Bool   // Watch runs.
	relist     chan struct{}
	recheck    chan struct{}

	mu          sync.Mutex // guards what follows
	devices     []fence.Device
	proofs      map[string]proof            // by the device's key
	used        map[string][]int            // the devices that reset a node last
	answered    map[string][]int            // the devices that answered the last Probe of a node
	foundOff    map[string]bool             // by node: the result of the last Probe, until the next Fence
	poweredOff  map[string]bool             // by powerKey: the device has cut the power, and the node has not run since
	statusTimes map[string][2]time.Duration // by timeKey: the last two successful tests took this long
	switches    map[string]*powerSwitch     // by node
	stop        context.CancelFunc          // interrupts the current round
	resets      int                         // in progress
	unlisted    map[string]bool             // by the device's key: its last list action has failed
	retest      map[string]time.Time        // A heartbeat of the node after this time starts a test of the devices.
}

// New takes the devices of ha.cf. What is known of them stands in file; changed is called when that changes. Both may
// be missing.
func New(c *config.Config, runner Devices, log Log, file string, changed func()) *Fencer {
	ext := c.Ext
	if ext == nil {
		ext = config.DefaultExt()
	}
	f := &Fencer{members: c.HA.Members(), all: ext.StonithAll, every: interval(ext), retry: retryInterval(ext), runner: runner, log: log, file: file, changed: changed,
		steps: ext.FenceInSteps, offOn: !ext.FenceByReboot && ext.StonithDelay > 0, drillKeys: drillKeys(c.HA),
		foundOff: map[string]bool{}, poweredOff: map[string]bool{}, statusTimes: map[string][2]time.Duration{},
		answered: map[string][]int{}, used: map[string][]int{}, unlisted: map[string]bool{}, configured: c.HA.FencingConfigured(),
		status: func() *cluster.View { return nil }, deadtime: c.HA.Deadtime, retest: map[string]time.Time{},
		switches: map[string]*powerSwitch{}, busy: make(chan struct{}, 1), relist: make(chan struct{}, 1), recheck: make(chan struct{}, 1)}
	f.Use(c.HA.Devices(ext.FromTheTop()))
	return f
}

// Use takes devices in the order in which they are tried.
func (f *Fencer) Use(devices []fence.Device) {
	f.mu.Lock()
	f.devices = devices
	f.mu.Unlock()
	f.Reread()
}

func (f *Fencer) known() []fence.Device {
	f.mu.Lock()
	defer f.mu.Unlock()
	return slices.Clone(f.devices)
}

// Devices returns the devices with what their lists have said.
func (f *Fencer) Devices() []fence.Device { return f.known() }

func (f *Fencer) notify() {
	if f.changed != nil {
		f.changed()
	}
}

// uncovered says which nodes nothing resets.
func (f *Fencer) uncovered() {
	devices := f.known()
	for _, n := range f.members.Nodes {
		if n != f.members.Self && len(f.members.Ladder(n, devices)) == 0 {
			f.log.Errorf("%s", noDevice(n))
		}
	}
}

func noDevice(node string) string {
	return fmt.Sprintf("No STONITH device is known to fence %s: if that node fails, there will be no failover. Run hb check for details", node)
}
