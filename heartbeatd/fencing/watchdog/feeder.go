package watchdog

import (
	"context"
	"fmt"
	"slices"
	"time"

	"example.org/classicha.git/internal/hlog"
)

// Options configure a Feeder.
type Options struct {
	Path     string
	Deadtime time.Duration
	// Keepalive is the longest time between two calls of Feed.
	Keepalive time.Duration
	Log       Logger // It is called from several goroutines.
	// Relied says that the peers take over in the belief that a hung node has been reset (no_quorum stop).
	Relied bool
	// LoadSoftdog loads the kernel module. It must return within a second.
	LoadSoftdog func()
	// DeadlineFile passes the deadline to the next daemon after a crash. It must be in memory, and end with the boot.
	DeadlineFile string
}

// Feeder feeds the configured watchdog without blocking its caller. If the peers rely on the reset, it also feeds softdog
// as a backstop, because some devices fire late or never. A nil Feeder does nothing. Only one goroutine may use it.
type Feeder struct {
	o              Options
	main, backstop *writer // They are nil until the devices may be opened.
	fixed          time.Duration
	deadline       deadlineFile
	ending         bool // The next daemon inherits no deadline.
	drill          drill
	handedOver     []string
}

const (
	// openLimit is how long a slow driver may delay the start of the daemon.
	openLimit = 2 * time.Second
	// disarmLimit is how long the end of the daemon waits for a slow driver, which would otherwise reset the machine.
	disarmLimit = 30 * time.Second
	// restartSeconds is added to the timeout of a device that stays armed during a restart in place. A reload adds more
	// to the stop time.
	restartSeconds = 5
)

// Start opens and arms the devices. That restarts their timers, so after the crash of a daemon whose deadline is near, it
// leaves them alone until Feed has enough time again.
func Start(o Options) *Feeder {
	f := &Feeder{o: o}
	var left time.Duration
	if o.Relied {
		f.deadline = openDeadlineFile(o.DeadlineFile)
		left, f.fixed = f.deadline.read(o.Path)
	}
	f.Feed(left)
	if f.main == nil {
		o.Log.Log(hlog.Warn, fmt.Sprintf("%s is not opened until this node has quorum, because that would postpone its reset", o.Path))
		return f
	}
	await(openLimit, f.main.ready, f.backstop.ready)
	if d := f.main.device(); d != nil {
		f.fixed = d.Fixed()
	}
	return f
}

func await(limit time.Duration, all ...chan struct{}) {
	ctx, cancel := context.WithTimeout(context.Background(), limit)
	defer cancel()
	for _, c := range all {
		select {
		case <-c:
		case <-ctx.Done():
		}
	}
}

func (o Options) open() (main, backstop *writer) {
	main, backstop = newWriter(), newWriter()
	go func() {
		d := open(o.Path, o.Log)
		// A file that only stands in for a watchdog must not arm a real one.
		wanted := o.Relied && d != nil && d.identity != "" && d.identity != softdog
		if wanted {
			go func(noWayOut bool) { backstop.run(o.openSoftdog(noWayOut)) }(d.noWayOut)
		} else {
			go backstop.run(nil)
		}
		d.configure(o.Deadtime)
		if o.Relied && d != nil {
			d.keepalive = o.Keepalive
			d.Measure()
		}
		if wanted && d.identity == itco {
			<-backstop.ready
			if backstop.device() == nil {
				d.expiries = 2 // Many boards reset only at the second expiry, and Linux cannot tell which.
			}
		}
		main.run(d)
	}()
	return main, backstop
}

func (o Options) openSoftdog(mayStayArmed bool) *Device {
	if findSoftdog() == "" {
		o.LoadSoftdog()
	}
	path, problem := findSoftdog(), ""
	switch {
	case path == "":
		problem = "softdog cannot be loaded"
	case noWayOut(path) && !mayStayArmed:
		problem = "softdog has nowayout, and would reset this machine after heartbeat has stopped"
	default:
		d := Open(path, o.Deadtime, o.Log)
		if d != nil {
			d.keepalive = o.Keepalive
		}
		d.Measure()
		return d
	}
	o.Log.Log(hlog.Warn, fmt.Sprintf(`%s has no backstop, because %s; test it with "hb drill --watchdog"`, o.Path, problem))
	return nil
}

// Feed is Device.PetWithin for all devices.
func (f *Feeder) Feed(within time.Duration) {
	if f == nil {
		return
	}
	if !f.ending {
		f.deadline.write(f.o.Path, within, f.fixed)
	}
	if f.main == nil {
		if within > 0 && within < max(f.fixed, time.Duration(Timeout(f.o.Deadtime))*time.Second) {
			return
		}
		f.main, f.backstop = f.o.open()
	}
	next := feed{at: time.Now(), within: within}
	offer(f.backstop.feeds, next)
	f.drill.update(next, f.o.Log)
	if f.drill.state != DrillRunning {
		offer(f.main.feeds, next)
	}
}

// Disarm is Device.Disarm for all devices. Those that Start has left alone stay armed, because the node is cut off.
func (f *Feeder) Disarm() {
	if f == nil || f.main == nil {
		return
	}
	f.HandOver()
	f.handedOver = nil
	offer(f.main.disarm, struct{}{})
	offer(f.backstop.disarm, struct{}{})
}

// HandOver takes the place of Disarm in a reload. The devices stay armed.
func (f *Feeder) HandOver() {
	if f == nil || f.main == nil {
		return
	}
	f.EndDrill()
	f.ending = true
	f.deadline.write(f.o.Path, 0, f.fixed)
	f.handedOver = f.armedPaths()
}

func (f *Feeder) armedPaths() (paths []string) {
	for _, w := range []*writer{f.main, f.backstop} {
		if d := w.device(); d.Armed() {
			paths = append(paths, d.path)
		}
	}
	return paths
}

// Relied returns Options.Relied.
func (f *Feeder) Relied() bool { return f != nil && f.o.Relied }

// HandedOver returns the devices that HandOver has left armed.
func (f *Feeder) HandedOver() []string {
	if f == nil {
		return nil
	}
	return f.handedOver
}

// Disarmer returns a function that disarms those of the inherited devices which this Feeder does not feed. Any goroutine
// may call that function, which waits for the drivers.
func (f *Feeder) Disarmer(inherited []string, log Logger) func() {
	if f != nil && f.main == nil {
		return func() {} // Opening a device would postpone the reset of a node that is cut off.
	}
	return func() {
		var own []string
		if f != nil {
			await(openLimit, f.main.ready, f.backstop.ready)
			own = append(f.armedPaths(), f.o.Path)
		}
		for _, path := range inherited {
			if !slices.Contains(own, path) {
				d := open(path, log)
				d.Disarm()
				d.Leave()
			}
		}
	}
}

// Close completes a Disarm, and ends the feeding. With restart, the next incarnation continues it.
func (f *Feeder) Close(restart bool) {
	if f == nil {
		return
	}
	f.deadline.close()
	if f.main == nil {
		return
	}
	end := (*Device).Leave
	if restart && f.ending {
		end = (*Device).awaitSuccessor
	}
	f.main.end <- end
	f.backstop.end <- end
	await(disarmLimit, f.main.ended, f.backstop.ended)
}

func (d *Device) awaitSuccessor() {
	if d.Armed() {
		_ = d.setTimeout(d.usual + restartSeconds) // After a refusal, the usual time has to do.
	}
}

// Fixed returns the shortest time in which the configured device resets the machine, as Start has found it, or 0.
func (f *Feeder) Fixed() time.Duration {
	if f == nil {
		return 0
	}
	return f.fixed
}

// Armed reports whether the configured device is open.
func (f *Feeder) Armed() bool { return f != nil && f.main != nil && f.main.device().Armed() }

// Stalled reports whether the calls to the configured device have been failing or blocking for a while.
func (f *Feeder) Stalled() bool { return f != nil && f.main != nil && f.main.stalled() }

// Unguarded is Device.Unguarded for the configured device.
func (f *Feeder) Unguarded(limit time.Duration) string {
	var d *Device
	if f.Stalled() {
		return writesFail
	}
	if f != nil && f.main != nil {
		d = f.main.device()
	}
	return d.Unguarded(limit)
}
