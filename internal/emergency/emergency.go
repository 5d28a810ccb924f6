// Package emergency is the one place of both daemons that may take the machine
// down: a failfast client died, a resource would not stop, on-io-error panic. What it may
// do is said by HA_EMERGENCY in the environment; heartbeatd also asks `emergency` of haext.cf.
package emergency

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"strings"
	"syscall"
	"time"

	"example.org/classicha.git/internal/hlog"
)

// Policy says what an emergency does.
type Policy string

// The policies.
const (
	Reboot Policy = "reboot" // at once, without syncing or stopping anything, as the original
	Exit   Policy = "exit"   // end the daemon at once, leave the machine alone
	Log    Policy = "log"    // only say it
)

// Variable is the name in the environment.
const Variable = "HA_EMERGENCY"

// Choose returns the policy: the environment's if it is set, else the
// configuration's, else Reboot. A word that is not known means Log, and an error that is to be
// logged at the start: whoever wrote it did not want the default, and no machine reboots by a typing
// mistake.
func Choose(config string) (Policy, error) {
	for _, c := range []struct{ name, word string }{{Variable, os.Getenv(Variable)}, {"emergency of haext.cf", config}} {
		s := strings.ToLower(strings.TrimSpace(c.word))
		if s == "" {
			continue
		}
		switch p := Policy(s); p {
		case Reboot, Exit, Log:
			return p, nil
		}
		return Log, fmt.Errorf("%s is %q, which is not reboot, exit or log: it is treated as log, so an emergency is only logged and the machine stays up; correct the setting", c.name, c.word)
	}
	return Reboot, nil
}

// Logger gets the reasons.
type Logger interface {
	Log(level hlog.Level, text string)
}

// Actor carries out a policy. The functions are replaced in tests.
type Actor struct {
	Policy  Policy
	Program string // that ends, in the log; "" is heartbeat
	Log     Logger
	// Flush brings the log to the disk before the end; nil does nothing. It must be bounded.
	Flush func()
	// Reboot takes the machine down; nil uses SysRq, failing that runs /sbin/reboot -nf, failing that /sbin/init 6, failing that asks the kernel.
	Reboot func() error
	// Kill ends this process without any clean-up; nil is SIGKILL to ourselves.
	Kill func()
}

// Act logs the reason at EMERG and does what the policy says. It returns with
// Log, and when Kill is replaced.
func (a *Actor) Act(reason string) {
	program := cmp.Or(a.Program, "heartbeat")
	switch a.Policy {
	case Log:
		a.Log.Log(hlog.Emerg, fmt.Sprintf("%s: HA_EMERGENCY=log, nothing is done", reason))
		return
	case Exit:
		a.Log.Log(hlog.Emerg, fmt.Sprintf("%s: %s exits now, and the machine stays up (HA_EMERGENCY=exit)", reason, program))
		a.flush()
	default: // the zero value too
		announce := func() {
			a.Log.Log(hlog.Emerg, fmt.Sprintf("%s: rebooting the machine", reason))
			a.flush()
		}
		reboot := a.Reboot
		if reboot == nil {
			reboot = rebootMachine
		}
		if a.Reboot == nil && ownsMachine() {
			resetAtOnce(sysrqTrigger, announce)
		} else {
			announce()
		}
		if err := reboot(); err != nil {
			a.Log.Log(hlog.Emerg, fmt.Sprintf("Unable to force reboot: %v", err))
			a.flush()
		}
	}
	// A node that cannot be trusted must stop saying that it is alive.
	if a.Kill != nil {
		a.Kill()
		return
	}
	_ = syscall.Kill(os.Getpid(), syscall.SIGKILL)
}

func (a *Actor) flush() {
	if a.Flush != nil {
		a.Flush()
	}
}

// commandLimit bounds a reboot command, which may hang when it writes to a log on a dead disk.
const commandLimit = 2 * time.Second

func runBriefly(program string, args ...string) error {
	ended := make(chan error, 1)
	go func() { ended <- exec.Command(program, args...).Run() }()
	select {
	case err := <-ended:
		return err
	case <-time.After(commandLimit):
		return os.ErrDeadlineExceeded
	}
}

func rebootMachine() error {
	err := runBriefly("/sbin/reboot", "-nf")
	if err != nil && !errors.Is(err, os.ErrDeadlineExceeded) { // an orderly reboot would hang as well
		err = runBriefly("/sbin/init", "6")
	}
	if err != nil { // the disk with the programs may be the one that failed
		err = syscall.Reboot(syscall.LINUX_REBOOT_CMD_RESTART)
	}
	return err
}
