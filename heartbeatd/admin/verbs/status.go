package verbs

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"slices"
	"strconv"
	"strings"
	"time"

	"example.org/classicha.git/heartbeatd/admin/host"
	"example.org/classicha.git/heartbeatd/admin/run"
	"example.org/classicha.git/heartbeatd/cluster/problem"
	"example.org/classicha.git/heartbeatd/status/health"
	"example.org/classicha.git/heartbeatd/status/overview"
	"example.org/classicha.git/heartbeatd/status/overview/terminal"
	"example.org/classicha.git/internal/getopt"
	"example.org/classicha.git/internal/redact"
	"example.org/classicha.git/internal/screen"
)

var statusVerb = verb{
	Name: "status", Summary: "show what is up, what is wrong, and what to do", Access: readsNode,
	Details: `The status first says whether each group is up, and where. The worst problem follows, with the next command and its
effects. Each further problem gets one line. If heartbeat is not running on the local node, root gets the status of a peer.

The exit code is 0 if the status is OK, and 1 if it is BUSY, WARNING or CRITICAL. --wait also ends with 0 if the only warning is about a missing witness or quorum. HEALTH and PROBLEM KINDS in hb-status(8) explain these words and the
problems, and hb-mon(8) has a check for monitoring systems. An interrupted verb is a warning until another verb has run.

To get the status as a web page, add a line such as "metrics 9664" to haext.cf, and run "hb apply".

The JSON object has the members severity, headline, node, time, groups, problems, nodes and mirrors, and may have witness,
backups, fence_drills, watchdog_drills, ping_nodes and notes. The state of a group is one of these, from the worst to the best: ` + strings.Join(overview.GroupStates(), ", ") + ` (on purpose).
A running group has the list proofs.
Each problem has a severity, a kind, a subject, a text, its anchor in the runbook, and the lists next and effects.
A next step has a text, and may have a command and the node on which that runs.
The text of a next step can be a condition for its command, so do not run the command automatically.`,
	Options: getopt.Table{
		{Letter: 'v', Name: "verbose", Help: "show every problem in full"},
		{Letter: 'j', Name: "json", Help: "print one line of JSON"},
		{Letter: 'w', Name: "wait", Help: "first wait until the status is OK"},
		{Name: "timeout", Value: "SECONDS", Help: "like --wait, with this limit [300]"},
	},
	Run: runStatus,
}

// peerTimeout bounds the time for which a peer that is down delays the status.
const peerTimeout = 5 * time.Second

func runStatus(ctx context.Context, c *call) error {
	return showStatus(ctx, c, func() overview.Status { return c.Here.Status(ctx) })
}

func showStatus(ctx context.Context, c *call, read func() overview.Status) error {
	seconds, err := strconv.ParseUint(cmp.Or(c.value("timeout"), "300"), 10, 31)
	if err != nil {
		return usageError("--timeout must be a number of seconds")
	}
	var s overview.Status
	waiter := run.Session{Options: c.Options}
	if c.has("json") {
		waiter.Out = io.Discard
	}
	waits := c.has("wait") || c.has("timeout")
	unfinished := waiter.Await(ctx, time.Duration(seconds)*time.Second, func() (string, error) {
		if s = read(); !s.MayImprove() || s.Settled() || !waits {
			return "", nil
		}
		return awaited(s), nil
	})
	if ctx.Err() != nil {
		return exitFailed
	}
	if len(s.Nodes) == 0 && s.MayImprove() && c.Here.IsRoot() {
		s = c.statusOfPeer(ctx, s)
	}
	if i := run.Interrupted(ctx, c.network, c.Dir); i.Text != "" {
		s = withInterruption(s, i)
	}
	if err := cmp.Or(printStatus(c, s), unfinished); err != nil || s.Severity == health.OK || waits && s.Settled() {
		return err
	}
	return exitFailed
}

// withInterruption puts an interrupted verb after the faults, but before the problems that it may have left behind, whose
// remedies would work against it.
func withInterruption(s overview.Status, i run.Interruption) overview.Status {
	var faults, rest []overview.Problem
	for _, p := range s.Problems {
		stopped := slices.ContainsFunc(s.Nodes, func(n overview.Node) bool { return n.Name == p.Subject && n.State == "stopped" })
		explained := stopped || p.Severity == health.Busy || problem.Of(p.Kind).Is(problem.LeftByVerb)
		if len(s.Nodes) == 0 || explained && p.Severity != health.Critical {
			rest = append(rest, p)
		} else {
			faults = append(faults, p)
		}
	}
	if s.Severity != health.Critical {
		s.Severity = health.Warning
	}
	next := overview.Step{Text: "To finish it, run on " + i.Node, Command: i.Command, Node: i.Node}
	if i.Unreachable {
		next.Text += ", or here if that node is down"
	}
	switch {
	case i.Command == "":
		next.Text = "Repeat that command with the same options"
	case strings.Contains(i.Command, redact.Mark):
		next.Text += ", with the secrets in place of " + redact.Mark
	}
	notice := overview.Problem{Severity: health.Warning, Kind: health.KindInterrupted, Text: i.Text, Next: []overview.Step{next}, Runbook: problem.Of(health.KindInterrupted).Runbook}
	s.Problems = slices.Concat(faults, []overview.Problem{notice}, rest)
	return s
}

// awaited names the worst problem, with the progress of each resync.
func awaited(s overview.Status) string {
	text := s.Problems[0].Text
	for _, m := range s.Mirrors {
		if m.Target != "" {
			text += fmt.Sprintf(" (%s: %.1f%%)", m.Name, m.Percent)
		}
	}
	return text
}

// statusOfPeer completes the status of a node that has no View, if a peer answers.
func (c *call) statusOfPeer(ctx context.Context, own overview.Status) overview.Status {
	ctx, cancel := context.WithTimeout(ctx, peerTimeout)
	defer cancel()
	s, _ := run.Open(ctx, c.network, c.Dir, run.Options{Out: io.Discard})
	cause := own.Problems[0]
	cause.Subject = s.Local // The node's name may differ from the host name.
	for _, peer := range s.Reached()[1:] {
		if v, err := s.View(ctx, peer); err == nil {
			return overview.FromPeer(v, cause)
		}
	}
	return own
}

func printStatus(c *call, s overview.Status) error {
	if c.has("json") {
		return json.NewEncoder(c.Out).Encode(s)
	}
	width, colour := host.Display(c.Out)
	layout := terminal.Options{Width: width, Full: c.has("verbose"), Zone: time.Local}
	_, err := io.WriteString(c.Out, screen.Encode(terminal.Lines(s, layout), 0, colour))
	return err
}
