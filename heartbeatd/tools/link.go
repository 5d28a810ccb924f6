package tools

import (
	"context"
	"fmt"
	"io"
	"slices"
	"strings"
	"text/tabwriter"
	"time"

	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/node/ctl"
)

var linkUsageText = `usage: hb link [reset [LINK]]
Shows each heartbeat link to the other nodes: its state, the number of lost packets, and the longest delay of a
heartbeat. A link that goes down three times in ten minutes is marked FAULTY until it has been up for ten minutes.
A FAULTY link stays in use.

reset clears the FAULTY marks and the counters on all nodes. LINK is a link's name in ha.cf; the default is all links.

` + askOptions.Help(24) + `
Exit code: 0 all links are up, or the reset succeeded; 1 a link is down or FAULTY; 2 usage error; 3 heartbeat is not
running or does not answer.
`

// Exit codes of hb_link.
const (
	linkFine = 0
	linkBad  = 1
)

// HbLink is hb_link [reset [LINK]]. args is without the program's name. It returns the exit code.
func HbLink(args []string, stdout, stderr io.Writer) int {
	return asking("hb link", linkUsageText, args, stdout, stderr, linkCommand)
}

func linkCommand(socket string, words []string, stdout, stderr io.Writer) int {
	ctx := context.Background()
	switch {
	case len(words) > 0 && words[0] != "reset":
		_, _ = fmt.Fprintf(stderr, "hb link: unexpected argument %q; use hb link or hb link reset\n", words[0])
		return askUsage
	case len(words) > 2:
		_, _ = fmt.Fprintf(stderr, "hb link: unexpected argument %q; name one link, or none for all\n", words[2])
		return askUsage
	case len(words) == 2 && (words[1] == "" || strings.ContainsAny(words[1], " \t\r\n\v\f")): // a variable that is not set does not mean all
		_, _ = fmt.Fprintf(stderr, "hb link: %q is not a valid link name; give its name in ha.cf, or no name for all links\n", words[1])
		return askUsage
	case len(words) > 0:
		return linkReset(ctx, socket, strings.Join(words[1:], ""), stdout, stderr)
	}
	v, err := ctl.View(ctx, socket)
	if err != nil {
		return unanswered("hb link", socket, err, stderr)
	}
	return linkTable(v, stdout)
}

func linkReset(ctx context.Context, socket, link string, stdout, stderr io.Writer) int {
	done, err := ctl.ResetLinks(ctx, socket, link)
	switch {
	case err != nil:
		return unanswered("hb link", socket, err, stderr)
	case done.Unknown:
		_, _ = fmt.Fprintf(stderr, "hb link: unknown link %q%s\n", link, knownLinks(ctx, socket))
		return askUsage
	case link == "":
		link = "all links"
	}
	_, _ = fmt.Fprintf(stdout, "%s: FAULTY marks and counters cleared\n", link)
	return linkFine
}

// knownLinks is the end of a sentence: what could have been meant.
func knownLinks(ctx context.Context, socket string) string {
	v, err := ctl.View(ctx, socket)
	var names []string
	for _, n := range v.Nodes {
		for _, l := range n.Links {
			if n.Type == "normal" && !slices.Contains(names, l.Name) {
				names = append(names, l.Name)
			}
		}
	}
	if err != nil || len(names) == 0 {
		return ""
	}
	return "; the links are " + strings.Join(names, ", ")
}

// linkTable prints a line for each link and other node.
func linkTable(v cluster.View, stdout io.Writer) int {
	exit := linkFine
	w := tabwriter.NewWriter(stdout, 0, 0, 1, ' ', 0)
	for _, n := range v.Nodes {
		if n.Type != "normal" || n.Name == v.Node {
			continue
		}
		for _, l := range n.Links {
			if l.Status != "up" || l.Faulty {
				exit = linkBad
			}
			_, _ = fmt.Fprintf(w, "%s\t%s\t%s\n", l.Name, n.Name, linkWords(l))
		}
	}
	_ = w.Flush()
	return exit
}

func linkWords(l cluster.LinkView) string {
	s := l.Status
	if s != "up" {
		s = "down"
	}
	if l.Faulty {
		if s == "up" {
			s = ""
		} else {
			s += ", "
		}
		s += fmt.Sprintf("FAULTY since %s (%d times down)", sinceText(l.FaultySince), l.Downs)
	}
	if l.Packets > 0 {
		s += fmt.Sprintf(", %d lost of %d", l.Lost, l.Packets)
	}
	if l.LateMaxMS > 0 {
		s += fmt.Sprintf(", longest delay %d ms", l.LateMaxMS)
	}
	return s
}

// sinceText is the time of today, else with the day.
func sinceText(t time.Time) string {
	t = t.Local()
	if time.Since(t) < 12*time.Hour {
		return t.Format("15:04")
	}
	return t.Format("Jan 2 15:04")
}
