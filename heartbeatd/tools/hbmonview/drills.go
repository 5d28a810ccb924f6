package hbmonview

import (
	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/internal/screen"
	"example.org/classicha.git/internal/wording"
)

// drillLines stand below the group. They show this node's last standby drill; a peer's failed one is among the warnings.
func drillLines(v cluster.View, g cluster.GroupView, o Options) []screen.Line {
	result, text := lastDrill(v, g)
	if text == "" {
		return nil
	}
	style := map[string]screen.Style{"passed": screen.Green, "incomplete": screen.Yellow, "failed": screen.Red | screen.Bold}[result]
	return flow(screen.Text("    ", screen.Plain).Add("drill:", style).Add(" ", screen.Plain), 9, words(text), 1, o.Width)
}

// lastDrill returns a text such as: passed on serv-b 5 h ago, next in 19 h. It is empty for a group without drills.
func lastDrill(v cluster.View, g cluster.GroupView) (result, text string) {
	for _, d := range v.Drills {
		if d.Group != g.Key || d.Home != g.Home {
			continue
		}
		text = "has not run on " + v.Node
		if !d.Ended.IsZero() {
			text = d.Result + " on " + v.Node + " " + wording.Age(max(v.Now.Sub(d.Ended), 0)) + " ago"
		}
		if d.Next.After(v.Now) {
			text += ", next in " + wording.Age(d.Next.Sub(v.Now))
		} else if !d.Next.IsZero() {
			text += ", next is due"
		}
		if d.Reason != "" {
			text += ": " + d.Reason
		}
		return d.Result, text
	}
	return "", ""
}
