// Package watchdog keeps a Linux watchdog device from resetting the machine as
// long as the daemon works, as Heartbeat does (heartbeat-behaviour 10): opened
// at the start, the timeout set to deadtime + 10 ms in whole seconds, one NUL
// byte at each own status that came back through the daemon, `V` and close at
// the beginning of a graceful stop (with no_quorum stop, when the groups have stopped).
//
// A missing device is no reason not to start. Dying without Close, or executing
// the program again, leaves the device armed: that is its purpose.
//
// A driver with nowayout does not let itself be disarmed. Then the device is kept and fed during the
// stop, and left with the longest time that it takes: after that the machine resets, unless somebody
// has opened it again.
package watchdog

import (
	"fmt"
	"path/filepath"
	"time"
	"unsafe"

	"example.org/classicha.git/heartbeatd/cluster/quorum"
	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/internal/hlog"

	"golang.org/x/sys/unix"
)

// Logger gets the lines of the original.
type Logger interface {
	Log(level hlog.Level, text string)
}

// Device is an open watchdog. A nil Device (none configured, or it could not be
// opened) does nothing. It belongs to one goroutine, which a driver may block; see Feeder.
type Device struct {
	path string
	fd   int
	log  Logger

	identity  string        // This is the name of the driver, or empty.
	keepalive time.Duration // It is fed at least this often.
	expiries  int           // The machine resets after this many timeouts.

	// Timeouts in seconds. A driver may round or refuse a request, and 0 means that it does not report its timeout.
	usual, granted int // what is requested in normal operation, and what the driver made of that
	asked, seconds int // the same for the last request
	least          int // the result of Measure
	wanted         int // what deadtime needs; usual differs if the driver has refused that

	expires  time.Time // when the machine resets without another Pet
	deadline time.Time // of the last PetWithin

	refused bool // the driver did not accept the usual timeout
	failed  bool // the last write has failed
	unset   bool // the last request for a timeout has failed

	noWayOut bool // it cannot be disarmed
	leaving  bool // it would have been, if it could
}

// sysfs is /sys; tests have one of their own.
var sysfs = "/sys"

// timeoutIoctl sends a request about a timeout, and returns the timeout that the driver reports. Tests replace it.
var timeoutIoctl = func(fd int, request uint, seconds int) (int, error) {
	v := int32(seconds)
	if _, _, errno := unix.Syscall(unix.SYS_IOCTL, uintptr(fd), uintptr(request), uintptr(unsafe.Pointer(&v))); errno != 0 {
		return 0, errno
	}
	return int(max(v, 0)), nil
}

// setTimeout requests a timeout, and notes the one that holds afterwards.
func (d *Device) setTimeout(seconds int) (err error) {
	d.asked = seconds
	if d.seconds, err = timeoutIoctl(d.fd, unix.WDIOC_SETTIMEOUT, seconds); err != nil {
		d.seconds, _ = timeoutIoctl(d.fd, unix.WDIOC_GETTIMEOUT, 0)
	}
	d.unset = err != nil
	if seconds == d.usual {
		d.granted, d.refused = d.seconds, err != nil || d.usual != d.wanted
	}
	return err
}

// longest are the times in seconds that are tried for a device that is left running, from that of
// softdog down to what old hardware takes.
var longest = []int{65535, 8191, 4095, 2046, 1023, 613, 255, 127, 63}

// margin is added to deadtime before rounding up to seconds.
const margin = 10 * time.Millisecond

// Timeout is the time in whole seconds that is asked from the device.
func Timeout(deadtime time.Duration) int {
	return int((deadtime + margin + time.Second - 1) / time.Second)
}

// Deadtime returns the time from which the timeout follows. Heartbeat uses deadtime itself. Where the stop time or a
// confirmed power-off protects the failover, the timeout is at least 4 s, so that a short stall does not reset the node.
func Deadtime(c *config.Config) time.Duration {
	if c.Ext.Quorum.Policy == quorum.Stop || c.Ext.FenceInSteps && c.HA.FencingConfigured() {
		return max(c.HA.Deadtime, 3*time.Second)
	}
	return c.HA.Deadtime
}

// Open opens and arms the device; nil if that fails, which is logged. From here
// on the machine resets when Pet is not called for the timeout.
func Open(path string, deadtime time.Duration, log Logger) *Device {
	d := open(path, log)
	d.configure(deadtime)
	return d
}

// open makes no call that waits for the hardware.
func open(path string, log Logger) *Device {
	// Non-blocking, in case the path is no watchdog at all.
	fd, err := openDevice(path, unix.O_WRONLY|unix.O_CLOEXEC|unix.O_NONBLOCK|unix.O_NOCTTY, 0)
	if err != nil {
		log.Log(hlog.Error, fmt.Sprintf("Cannot open watchdog device: %s", path))
		if err == unix.EBUSY {
			log.Log(hlog.Error, fmt.Sprintf(`Another program has %s open; "hb check" names it`, path))
		}
		return nil
	}
	d := &Device{path: path, fd: fd, log: log, identity: identify(fd), expiries: 1}
	d.noWayOut = noWayOut(path) || d.identity == ipmi && readSysfs("module/ipmi_watchdog/parameters/nowayout") == "Y"
	log.Log(hlog.Info, fmt.Sprintf("Using watchdog device: %s", path))
	return d
}

func (d *Device) configure(deadtime time.Duration) {
	if d == nil {
		return
	}
	// hpwdt panics the kernel 9 s before its timeout by default. Drivers without a pretimeout refuse this.
	_, _ = timeoutIoctl(d.fd, unix.WDIOC_SETPRETIMEOUT, 0)
	path, log, sec := d.path, d.log, Timeout(deadtime)
	d.usual, d.wanted = sec, sec
	if err := d.setTimeout(sec); err != nil {
		log.Log(hlog.Error, fmt.Sprintf("WDIOC_SETTIMEOUT: Failed to set watchdog timer to %d seconds.", sec))
	} else {
		log.Log(hlog.Info, fmt.Sprintf("Set watchdog timer to %d seconds.", sec))
	}
	if d.granted != 0 && d.granted != sec {
		if d.refused {
			d.usual, d.asked = d.granted, d.granted // Otherwise a shortened timeout would never be restored.
		}
		log.Log(hlog.Warn, fmt.Sprintf("The driver of %s uses a timeout of %d seconds instead", path, d.granted))
	}
	if d.noWayOut {
		log.Log(hlog.Warn, fmt.Sprintf("The driver of %s has nowayout: the watchdog cannot be disarmed, so it resets this machine some time after heartbeat stops", path))
	}
}

// noWayOut asks the kernel. One that does not tell (CONFIG_WATCHDOG_SYSFS) is taken for a driver that
// can be stopped, as most can.
func noWayOut(path string) bool {
	if real, err := filepath.EvalSymlinks(path); err == nil {
		path = real
	}
	return readSysfs(config.NoWayOutFile(path)) == "1"
}

// Pet says that we are alive. The device stays open after a failed write, because a BMC may only have been busy.
func (d *Device) Pet() {
	if d == nil || d.fd < 0 {
		return
	}
	if err := d.write(0); err != nil && err != unix.EAGAIN {
		if !d.failed {
			d.log.Log(hlog.Crit, fmt.Sprintf("Watchdog write failure: %s: %v; heartbeat keeps trying", d.path, err))
		}
		d.failed = true
		return
	}
	if d.failed {
		d.log.Log(hlog.Info, fmt.Sprintf("The watchdog %s accepts writes again", d.path))
	}
	d.failed = false
	d.expires = time.Now().Add(time.Duration(d.seconds) * time.Second)
}

// PetWithin is Pet for a machine that has to be reset within a time if nothing more comes; 0 is the usual one. A driver
// that does not take so short a time keeps the one that it has. After Measure, it is then not fed.
func (d *Device) PetWithin(within time.Duration) {
	if !d.Armed() {
		return
	}
	seconds := d.usual
	if within > 0 {
		seconds = min(seconds, int(within/d.resetAfter(1)))
	}
	shortest := d.Fixed()
	if within > 0 && d.identity == softdog && d.keepalive > 0 {
		// The shorter timeout must not reset a working node earlier, so it is fed until its last second.
		seconds, shortest = min(seconds, KillSafe(within, d.keepalive)), time.Second
	}
	if seconds == 0 || within > 0 && within < shortest {
		return // the last one runs out
	}
	// Without Measure, a driver that cannot go as short is no longer fed once the deadline has stopped moving and its timer ends in time.
	// Setting a timeout would restart that timer, too.
	deadline := time.Now().Add(within)
	fixed := deadline.Sub(d.deadline).Abs() < sameDeadline
	d.deadline = deadline
	inflexible := d.seconds > d.asked
	if within > 0 && fixed && inflexible && time.Duration(d.seconds)*time.Second > within && !d.expires.After(deadline) {
		return
	}
	if seconds != d.asked || d.unset && d.seconds > 0 {
		err := d.setTimeout(seconds) // Unguarded reports a refusal of the usual timeout.
		if err != nil && within > 0 && fixed && time.Duration(d.seconds)*time.Second > within && !d.expires.After(deadline) {
			return // The driver has reached its minimum.
		}
	}
	for within > 0 && d.least > 0 && d.asked > d.least && d.resetAfter(d.seconds) > within {
		_ = d.setTimeout(d.asked - 1) // The driver has rounded up.
	}
	if within > 0 && d.least > 0 && d.resetAfter(d.seconds) > time.Until(deadline)+sameDeadline {
		return // The request has failed, or has taken long.
	}
	d.Pet()
}

// KillSafe returns a timeout that may run twice within that time, because Linux restarts the timer when a killed daemon's
// descriptor is closed. It is always long enough for the next feed. Only softdog needs it: it takes any timeout, and a
// kernel that can kill a process also runs its timer.
func KillSafe(within, keepalive time.Duration) (seconds int) {
	return int(max(within/2, keepalive+time.Second) / time.Second)
}

// sameDeadline allows for the time between the daemon's look at the clock and that of PetWithin.
const sameDeadline = 50 * time.Millisecond

// Disarm writes the magic character and closes the device: the machine is not
// reset because of us any more. A second call does nothing. A device with nowayout
// must be fed until Leave.
func (d *Device) Disarm() {
	if d == nil || d.fd < 0 {
		return
	}
	if d.noWayOut {
		d.leaving = true
		return
	}
	if err := d.write('V'); err != nil {
		d.log.Log(hlog.Crit, fmt.Sprintf("Watchdog write magic character failure: closing %s!", d.path))
	} else {
		d.log.Log(hlog.Info, "Successful watchdog 'V' write")
	}
	if err := d.close(); err != nil {
		d.log.Log(hlog.Error, "Watchdog close(2) failed.")
	} else {
		d.log.Log(hlog.Info, "Successful watchdog close")
	}
}

// Leave is for the end of the process: a device that could not be disarmed gets the longest time that
// it takes.
func (d *Device) Leave() {
	if d == nil || d.fd < 0 || !d.leaving {
		return
	}
	when := "a short time"
	for _, sec := range longest {
		if d.setTimeout(sec) == nil {
			break
		}
	}
	if d.seconds > 0 {
		when = (time.Duration(d.seconds) * time.Second).String()
	}
	d.Pet()
	_ = d.close()
	d.log.Log(hlog.Crit, fmt.Sprintf("The watchdog %s cannot be disarmed (nowayout): this machine resets in %s, unless heartbeat is started again by then", d.path, when))
}

// Armed tells whether the device is open.
func (d *Device) Armed() bool { return d != nil && d.fd >= 0 }

func (d *Device) write(c byte) error {
	for {
		n, err := writeDevice(d.fd, []byte{c})
		if err == unix.EINTR {
			continue
		}
		if err == nil && n != 1 {
			return unix.EIO
		}
		return err
	}
}

func (d *Device) close() error {
	fd := d.fd
	d.fd = -1
	return closeDevice(fd)
}
