package fence

import "fmt"

// Severity tells what a Problem means for the use of the device.
type Severity uint8

// Severities in rising order.
const (
	Notice  Severity = iota // the device works as configured, and the operator should know its limits
	Ignored                 // the device is used, but not quite as it was written
	Fatal                   // the device is never used
)

// Problem is something about a device's configuration that the operator must know. It contains no secret.
type Problem struct {
	Severity     Severity
	Text, Remedy string
}

const usePower = "use a device that cuts the node's power"

// stopsNothing are agents that have the usual actions in their metadata, but leave the node running.
var stopsNothing = map[string]string{
	"fence_compute":  "only tells OpenStack that a compute host is down",
	"fence_evacuate": "only moves OpenStack instances away from a compute host",
}

// Problems compares the parameters with the actions that the agent has.
func (d Device) Problems() []Problem {
	problems := d.parameterProblems()
	if p, found := d.actionProblem(); found {
		problems = append(problems, p)
	}
	return problems
}

// Usable reports whether the device may be used at all.
func (d Device) Usable() bool {
	p, _ := d.actionProblem()
	return p.Severity != Fatal
}

func (d Device) actionProblem() (p Problem, found bool) {
	if !Agent(d.Type) {
		return p, false
	}
	problem := func(s Severity, text, remedy string) (Problem, bool) {
		if s == Fatal {
			text += "; the device is not used"
		}
		return Problem{s, d.Type + " " + text, remedy}, true
	}
	for _, p := range d.Params {
		if p.Name == "action" && p.Value != "reboot" && p.Value != "off" {
			return problem(Fatal, fmt.Sprintf("would not stop the node with action=%s", p.Value), "write action=reboot or action=off")
		}
	}
	off := d.wantsOff()
	switch {
	case stopsNothing[d.Type] != "":
		return problem(Fatal, stopsNothing[d.Type], usePower)
	case d.Able.OnTarget:
		// Without a registered key, fence_scsi answers "Already OFF" while the node goes on writing.
		return problem(Fatal, "requires each node to unfence itself (on_target), which heartbeatd does not do, so it would report success without fencing", usePower)
	case d.Able.Fabric && d.Able.OffOnly && !off:
		return problem(Fatal, "has no reboot action: it only blocks a port, and the node keeps running with its virtual IP",
			"write action=off to accept that, or "+usePower)
	case d.Able.Fabric && off:
		return problem(Notice, "only blocks a port: a fenced node keeps running with its virtual IP, and is not unfenced automatically",
			"reboot a fenced node, then run the agent with action=on")
	case d.Able.RebootOnly && off:
		return problem(Fatal, "has no off action", "remove action=off and pcmk_reboot_action=off")
	case d.Passive():
		return problem(Notice, "has no reboot action and gets action=off; it succeeds only while the node is writing a crash dump", "also "+usePower)
	case d.Able.OffOnly && !off:
		return problem(Ignored, "has no reboot action, so it gets action=off and the node stays off", "write action=off")
	}
	return p, false
}
