package hbmonview

import (
	"fmt"

	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/cluster/model"
	"example.org/classicha.git/internal/screen"
	"example.org/classicha.git/internal/wording"
)

// checksOf are the monitored resources of a group that have something to say: not well, or with failures.
func checksOf(v cluster.View, g cluster.GroupView) (out []model.CheckView) {
	for _, c := range v.Checks {
		if c.Group == g.Key && (c.State != "good" || c.FailCount > 0) {
			out = append(out, c)
		}
	}
	return out
}

// checkText is what follows the name of a resource: failed on serv-a, 3 failures: apache2 is stopped.
func checkText(c model.CheckView) string {
	text := c.State
	switch c.State {
	case "moved":
		text = "barred"
	case "good":
		text = "healthy"
	case "doubt":
		text = "retrying a failed check"
	case "mute":
		text = "health unknown"
	}
	if c.Node != "" {
		text += " on " + c.Node
	}
	if c.FailCount > 0 {
		text += ", " + wording.Count(c.FailCount, "failure", "failures")
	}
	if c.Reason != "" {
		text += ": " + c.Reason
	}
	return text
}

func checkStyle(state string) screen.Style {
	switch state {
	case "good":
		return screen.Green
	case "starting", "recovering", "restarting", "leaving":
		return screen.Cyan
	case "failed":
		return screen.Red | screen.Bold
	}
	return screen.Yellow
}

// checkLines stand below the group.
func checkLines(v cluster.View, g cluster.GroupView, o Options) (out []screen.Line) {
	for _, c := range checksOf(v, g) {
		first := screen.Text("    ", screen.Plain).Add(fmt.Sprintf("%s:", c.Resource), checkStyle(c.State)).Add(" ", screen.Plain)
		out = append(out, flow(first, 9, words(checkText(c)), 1, o.Width)...)
	}
	return out
}
