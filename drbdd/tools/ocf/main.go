// Package ocf is the resource agent with which Pacemaker runs a resource: parameters, exit codes and promotion
// scores are those of ocf:linbit:drbd, so the other node may have that agent and the DRBD of a kernel.
//
//	environment ─ params.go, validate.go ─► actions.go ─► drbdadm, drbdsetup
//	                     drbdd ─ state.go ─► score.go  ─► crm_attribute
//
// Other than a module, the daemon can be away while applications have its devices open. Such a resource is never
// called stopped: Pacemaker would promote the other node beside a mounted file system.
package ocf

import (
	"errors"
	"fmt"
	"io"
	"strconv"
	"strings"
	"time"
)

// code is an exit code of the OCF resource agent API.
type code int

const (
	success        code = 0
	errGeneric     code = 1
	errArgs        code = 2
	errUnknown     code = 3
	errInstalled   code = 5 // not on this node
	errConfigured  code = 6 // on no node
	notRunning     code = 7
	promoted       code = 8
	failedPromoted code = 9
)

// verdict ends an action with another code than success or errGeneric. One without a reason is no failure.
type verdict struct {
	code   code
	reason string
}

func (v verdict) Error() string { return v.reason }

func refuse(c code, format string, args ...any) error {
	return verdict{c, fmt.Sprintf(format, args...)}
}

// agent is one call.
type agent struct {
	Machine
	stderr   io.Writer
	action   string
	resource string
	stacked  bool
	begin    time.Time
}

var actions = map[string]func(*agent) error{
	"start": (*agent).start, "stop": (*agent).stop, "promote": (*agent).promote, "demote": (*agent).demote,
	"monitor": (*agent).monitor, "status": (*agent).monitor, "notify": (*agent).notify, "reload": (*agent).reload,
	"validate-all": (*agent).validate,
}

const usage = "usage: drbd start|stop|promote|demote|monitor|notify|reload|validate-all|meta-data\nPacemaker calls this resource agent; see drbdd-ocf(8).\n"

// Main carries out the action in args and returns the exit code.
func Main(args []string, stdout, stderr io.Writer, m Machine) int {
	end := func(w io.Writer, text string, c code) int {
		_, _ = io.WriteString(w, text)
		return int(c)
	}
	switch {
	case len(args) != 1:
		return end(stderr, usage, errArgs)
	case args[0] == "meta-data":
		return end(stdout, metaData(), success)
	case args[0] == "usage", args[0] == "help", args[0] == "--help":
		return end(stdout, usage, success)
	case actions[args[0]] == nil:
		return end(stderr, usage, errUnknown)
	}
	a := &agent{Machine: m, stderr: stderr, action: args[0], begin: time.Now()}
	a.resource = a.text(resourceName)
	err := actions[a.action](a)
	if err == nil {
		return int(success)
	}
	v := verdict{code: errGeneric}
	if errors.As(err, &v) && v.reason == "" {
		return int(v.code)
	}
	// crm_mon shows the rest of this one line beside the failed action.
	return end(stderr, "ocf-exit-reason:"+strings.Join(strings.Fields(err.Error()), " ")+"\n", v.code)
}

// warn leaves a line in Pacemaker's log about what does not fail the action.
func (a *agent) warn(err error) {
	if err != nil {
		_, _ = fmt.Fprintf(a.stderr, "%s: %v\n", a.resource, err)
	}
}

// left is the time for further attempts. It ends before Pacemaker kills the agent, which would leave no reason.
func (a *agent) left() time.Duration {
	limit := 20 * time.Second // Pacemaker's default
	if ms, err := strconv.ParseUint(a.meta("timeout"), 10, 32); err == nil && ms > 0 {
		limit = time.Duration(ms) * time.Millisecond
	}
	return limit - limit/10 - time.Since(a.begin)
}

// pause waits before another attempt, if there is time for one.
func (a *agent) pause(d time.Duration) bool {
	if a.left() < d {
		return false
	}
	time.Sleep(d)
	return true
}
