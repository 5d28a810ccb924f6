package setup

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/internal/wording"
)

// Line is one that stands in ha.cf or haext.cf as it was given.
type Line struct {
	Text   string
	Ext    bool // of haext.cf
	Once   bool // it takes the place of ours of the same name; else it is added
	Medium bool // all such lines together take the place of our links
}

func (l Line) name() string { return strings.Fields(l.Text)[0] }

// media are the links of nodes.
var media = []string{"bcast", "ucast", "mcast", "ucast6", "mcast6", "serial"}

// oneLine refuses what would become more than a line.
func oneLine(s, instead string) error {
	if strings.TrimSpace(s) == "" || strings.ContainsFunc(s, wording.IsControl) {
		return fmt.Errorf("%q is not a single line; give %s", s, instead)
	}
	return nil
}

// Set takes a line of ha.cf or haext.cf; its first word says of which.
func (a *Answers) Set(s string) error {
	if err := oneLine(s, `one directive with its value, such as "deadtime 5"`); err != nil {
		return err
	}
	l := Line{Text: strings.TrimSpace(s)}
	if lower := strings.ToLower(l.name()); lower != l.name() {
		if d, _ := config.Lookup(lower); d != nil {
			l.Text = lower + l.Text[len(l.name()):]
		}
	}
	d, ext := config.Lookup(l.name())
	switch {
	case d == nil:
		return fmt.Errorf("unknown directive %q; see ha.cf(5) and haext.cf(5)", l.name())
	case d.Name == "node":
		return errors.New("a node cannot be added with --set; use --node=NAME=ADDRESS")
	case l.Text == d.Name:
		return fmt.Errorf("%s needs a value; the syntax is: %s %s", d.Name, d.Name, d.Syntax)
	}
	l.Ext, l.Once, l.Medium = ext, !d.Several(), slices.Contains(media, d.Name)
	if l.Once && slices.ContainsFunc(a.Lines, func(o Line) bool { return o.name() == d.Name }) {
		return fmt.Errorf("%s is set twice; remove one of the two lines", d.Name)
	}
	a.Lines = append(a.Lines, l)
	return nil
}

// HasMedia says whether the lines that were given tell how the nodes hear each other.
func (a *Answers) HasMedia() bool {
	return slices.ContainsFunc(a.Lines, func(l Line) bool { return l.Medium })
}

// AddGroup takes a further line of haresources: its home, and what runs there.
func (a *Answers) AddGroup(s string) error {
	const instead = `the preferred node and the resources, such as "serv-b 192.0.2.20/24 nginx"`
	if err := oneLine(s, instead); err != nil {
		return err
	}
	words := strings.Fields(s)
	if words[0] = strings.ToLower(words[0]); !slices.ContainsFunc(a.Nodes, func(n Node) bool { return n.Name == words[0] }) {
		return fmt.Errorf("%w; give %s", a.unknownNode(words[0]), instead)
	}
	if len(words) < 2 {
		return fmt.Errorf("the group of %s has no resource; give %s", words[0], instead)
	}
	for _, w := range words[1:] {
		if err := word("resource", w, "a virtual IP, or the name of a script or unit"); err != nil {
			return err
		}
	}
	a.Groups = append(a.Groups, strings.Join(words, " "))
	return nil
}

// withLines brings the lines that were given into the text of a file. Settings come first, since a port
// counts for the media below it.
func (a *Answers) withLines(text string, ext bool) string {
	var first, last strings.Builder
	replaced := map[string]bool{"bcast": a.HasMedia(), "mcast6": a.HasMedia()}
	for _, l := range a.Lines {
		if l.Ext != ext {
			continue
		}
		if l.Once {
			replaced[l.name()] = true
			first.WriteString(l.Text + "\n")
			continue
		}
		last.WriteString(l.Text + "\n")
	}
	if replaced["deadtime"] {
		replaced["warntime"] = true // half of it, if nothing else was said
	}
	for line := range strings.Lines(text) {
		if !replaced[strings.Fields(line)[0]] {
			first.WriteString(line)
		}
	}
	return first.String() + last.String()
}
