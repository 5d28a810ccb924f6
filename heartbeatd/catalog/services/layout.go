package services

import (
	"path"
	"slices"
	"strings"

	"al.essio.dev/pkg/shellescape"
)

// GuardName is the drop-in that keeps a unit from starting while the mirror is not mounted.
const GuardName = "hb_init.conf"

// Helper is the program that examines, prepares and checks a service, as the packages install it.
const Helper = "/usr/libexec/heartbeat/hb_service"

// Layout is what a cluster needs to know to run a service as it is set up on one node.
type Layout struct {
	Data    []string `json:"data"`    // the directories for the mirror; the main one is first, and none lies in another
	Config  []string `json:"config"`  // the paths for the line "same"
	Monitor string   `json:"monitor"` // the options and the check of its monitor line
	With    []string `json:"with"`    // further resources that use the data, and belong before it in its group
	Unknown string   `json:"unknown"` // sentences about what is not known, if anything
	Gaps    Gaps     `json:"-"`       // Unknown explains these.

	Accounts []string   `json:"accounts,omitempty"` // These are the users of its processes, except root.
	Ports    []string   `json:"ports,omitempty"`    // It listens on these now, as in 25/tcp.
	Personal []Personal `json:"personal,omitempty"` // The operator must say whether these files of Config can be copied.
	Refusal  string     `json:"refusal,omitempty"`  // This says why it cannot be in a group.
	Greeting string     `json:"greeting,omitempty"` // This describes a Monitor that expects a greeting, which 0.6.0 does not know.

	Needs []Need `json:"-"` // Its configuration names these files and directories.

	// Prepare is a repeatable script that must run before the service is stopped and copied to a mirror.
	// PrepareText describes it for a plan. Both are empty if there is nothing to do.
	Prepare     string `json:"prepare"`
	PrepareText string `json:"prepare_text"`
}

// Personal is a file that has the name or an address of the node on which it was found.
type Personal struct {
	File string `json:"file"`
	Word string `json:"word"`
}

// StockLayout returns the layout of a resource as Debian packages it.
func StockLayout(resource string) Layout {
	s := Find(resource)
	if s == nil {
		gaps := Gaps{Data: !IsTrigger(resource), Config: !IsTrigger(resource), Check: !IsTrigger(resource)}
		return Layout{Unknown: gaps.Explain(resource), Gaps: gaps, Refusal: NodeNeeds(resource)}
	}
	return Layout{Data: slices.Clone(s.Data), Config: slices.Clone(s.Config), Monitor: s.MonitorOf(resource)}
}

// IsTrigger reports whether a resource is a unit that starts a service: a socket, a timer or a path unit.
func IsTrigger(resource string) bool {
	unit, _, _ := strings.Cut(resource, "::")
	return slices.Contains([]string{".socket", ".timer", ".path"}, path.Ext(unit))
}

// PrepareScript returns the script for Layout.Prepare.
func PrepareScript(resource string) string { return helperScript("prepare", resource) }

func helperScript(action, resource string) string {
	return `PATH=$PATH:/usr/libexec/heartbeat:/usr/local/libexec/heartbeat heartbeatd hb_service ` + action + " " + shellescape.Quote(resource)
}

// Gaps are what is not known about a service.
type Gaps struct {
	Data, Config, Check bool
	MoreData            bool // Only its open files have shown where it keeps data.
}

// Explain names the gaps and their remedies. It returns "" if there are none.
func (g Gaps) Explain(resource string) string {
	var sentences []string
	if g.Data {
		sentences = append(sentences, "The data directories of "+resource+" are unknown: name all of them after the disk, as in DISK:DIR,DIR.")
	}
	if g.MoreData {
		sentences = append(sentences, "The data directories of "+resource+" were taken from its open files: if it has others, name all of them after the disk, as in DISK:DIR,DIR.")
	}
	if g.Config {
		sentences = append(sentences, "The files of "+resource+` are unknown, so its failover counts as untested: name them with --same=PATH, or add "same for=`+resource+` PATH..." to haext.cf.`)
	}
	if g.Check {
		sentences = append(sentences, "No health check is known for "+resource+`, so it counts as healthy while it hangs: add "monitor `+resource+` CHECK" to haext.cf.`)
	}
	return strings.Join(sentences, " ")
}
