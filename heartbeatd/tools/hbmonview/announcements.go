package hbmonview

import (
	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/network/announce"
	"example.org/classicha.git/internal/screen"
	"example.org/classicha.git/internal/wording"
)

// announcementLines stand below the group. They show this node's part; the peers' problems are among the warnings.
func announcementLines(v cluster.View, g cluster.GroupView, o Options) (out []screen.Line) {
	for _, a := range v.Announcements {
		if a.Group != g.Key {
			continue
		}
		style := screen.Plain
		switch {
		case a.State == announce.StateFailed:
			style = screen.Red | screen.Bold
		case a.State == announce.StatePending:
			style = screen.Cyan
		case a.Reason != "":
			style = screen.Yellow
		case a.State == announce.StateAnnounced:
			style = screen.Green
		}
		first := screen.Text("    ", screen.Plain).Add("announce "+a.Subject+" ("+a.Method+"):", style).Add(" ", screen.Plain)
		out = append(out, flow(first, 9, words(announcementText(a, v)), 1, o.Width)...)
	}
	return out
}

// announcementText is what follows the subject: announced, traffic goes to serv-a, read 12 s ago.
func announcementText(a cluster.AnnouncementView, v cluster.View) string {
	text := a.State
	if a.Target != "" {
		text += ", traffic goes to " + a.Target
	}
	if a.LastRead.IsZero() {
		return text + ", never read"
	}
	return text + ", read " + wording.Age(max(v.Now.Sub(a.LastRead), 0)) + " ago"
}
