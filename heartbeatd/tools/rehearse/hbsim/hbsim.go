// Package hbsim is the command hb_sim: it reads the configuration, has package rehearse play what somebody wants to know,
// and prints the story. It changes nothing.
package hbsim

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"slices"
	"strings"
	"time"

	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/heartbeatd/daemon"
	"example.org/classicha.git/heartbeatd/node/sysenv"
	"example.org/classicha.git/heartbeatd/status/timeline"
	"example.org/classicha.git/heartbeatd/tools"
	"example.org/classicha.git/heartbeatd/tools/rehearse"
	"example.org/classicha.git/internal/complete"
	"example.org/classicha.git/internal/getopt"
	"example.org/classicha.git/internal/redact"
)

var options = getopt.Table{
	{Letter: 'C', Name: "config", Value: "DIR", Help: "read the configuration from DIR"},
	{Name: "replay", Value: "NUMBER", Help: "explain and simulate the event with this number in hb timeline"},
	{Letter: 'j', Name: "json", Help: "print one line of JSON"},
	{Letter: 'h', Name: "help", Help: "show this help"},
}

var usageText = `usage: hb sim [-C DIR] [-j] EVENT...
       hb sim [-C DIR] [-j] --replay=NUMBER
Simulates how the cluster would react to failures, using the configuration in DIR (` + config.HADir + `).
It starts, stops and changes nothing. Initially all nodes are up, and each group runs on its preferred node.

  NODE dies|stops|boots|hangs|wakes   stops: heartbeat is stopped; hangs: the node is suspended until it wakes
  NODE unplugged                      the node loses power together with its fence device
  NODE standby [local|foreign|all]    hb standby is run on the node
  RESOURCE fails|works [on NODE]      the resource keeps failing on that node until "works"
  LINK cut|restored                   LINK is a link in ha.cf, or "all links"
  LINK cut|restored on NODE           only the cable of that node
  all cables cut|restored [on NODE]   also those to the clients, the witness and the fence devices
  witness dies|returns
  wait TIME                           the time until the next event; by default it follows when the cluster is stable

` + options.Help(24) + `
Exit code: 0 each group runs on one node at the end; 1 a group runs nowhere; 2 usage error or invalid
configuration; 3 a group ran on two nodes at once.
`

// Line is the command line, for the shells that complete it.
func Line([]string) complete.Line {
	return complete.Line{Options: options, Ways: rehearse.Ways(), Again: true}
}

// Main is hb_sim. args is without the program's name, usual where the daemon has its files. It returns the exit code.
func Main(args []string, usual daemon.Paths, stdout, stderr io.Writer) int {
	asJSON, dir, replay := false, usual.Conf, ""
	p := options.Command("hb sim", usageText, args, stdout, stderr)
	for o := range p.Options {
		switch {
		case o.Short == 'C':
			dir = o.Arg
		case o.Short == 'j':
			asJSON = true
		case o.Long == "replay":
			replay = o.Arg
		}
	}
	if p.Done {
		return p.Exit
	}
	words := p.Operands()
	if replay != "" && len(words) > 0 {
		return p.Refuse("--replay %s cannot be combined with an event; remove %q", replay, words[0])
	}
	c, err := read(dir)
	if err != nil {
		return p.Refuse("%v", err)
	}
	var past []*timeline.Episode
	if dir == usual.Conf || replay != "" {
		past, err = tools.UsualStory(usual.Conf, usual.State) // without it the times of scripts are assumed
	}
	var scene *timeline.Scene
	head := ""
	if replay != "" {
		if err == nil {
			past, err = upTo(past, replay)
		}
		if err != nil {
			return p.Refuse("%v", err)
		}
		e := past[len(past)-1]
		words, scene, head = []string{e.Event}, e.Before, c.Secrets().Lines(recorded(e, dir))
	}
	if !asJSON { // also if the files of today cannot play it
		_, _ = io.WriteString(stdout, head)
	}
	w, err := playThrough(setting(c, dir, past), scene, words)
	if err == nil {
		err = show(w, head, asJSON, stdout)
	}
	if err != nil {
		return p.Refuse("%s", c.Secrets().Text(err.Error()))
	}
	return w.Verdict()
}

// playThrough lets the events happen to a cluster that stands as in scene; nil is with all groups at home.
func playThrough(s rehearse.Setting, scene *timeline.Scene, words []string) (*rehearse.World, error) {
	w := rehearse.New(s)
	events, err := w.Parse(words)
	if err != nil {
		return nil, err
	}
	if scene != nil {
		w.Arrange(scene)
	}
	w.Play(events)
	return w, nil
}

// took is how long scripts ran the last time, by the logs.
func took(past []*timeline.Episode, secrets *redact.Set) func(resource, op string) (time.Duration, bool) {
	known := map[string]time.Duration{}
	for _, e := range past {
		for _, s := range e.Steps {
			if s.Took >= 0 {
				known[s.Op+" "+secrets.Text(strings.TrimSpace(s.Resource+" "+s.Args))] = s.Took
			}
		}
	}
	return func(resource, op string) (time.Duration, bool) {
		words := secrets.Text(strings.ReplaceAll(resource, "::", " "))
		for _, name := range []string{words, "IPaddr " + words} { // a bare address belongs to IPaddr
			if d, ok := known[op+" "+name]; ok {
				return d, true
			}
		}
		return 0, false
	}
}

// read reads the files for any machine: on which one this runs does not matter, and the secret is not needed.
func read(dir string) (*config.Config, error) {
	files := sysenv.Files(dir)
	files.Authkeys = config.File{Name: "authkeys", Data: []byte("auth 1\n1 sha1 placeholder-for-the-simulation\n"), Mode: 0o600}
	if files.HA.Err != nil {
		return nil, fmt.Errorf("%s/%s: %w; use -C to name the configuration directory", dir, config.HACfName, files.HA.Err)
	}
	if errors.Is(files.Haresources.Err, fs.ErrNotExist) {
		return nil, fmt.Errorf("%s/%s does not exist, so there is no group to simulate", dir, config.HaresourcesName)
	}
	host, _ := os.Hostname()
	ha, _ := config.ParseHA(files.HA.Name, files.HA.Data, config.Env{Hostname: host})
	if len(ha.Nodes) > 0 && !slices.Contains(ha.Nodes, strings.ToLower(host)) {
		host = ha.Nodes[0]
	}
	env := sysenv.Env(dir)
	c, found := config.Load(files, config.Env{Hostname: host, FenceAgent: env.FenceAgent, ReadFile: env.ReadFile})
	if i := slices.IndexFunc(found, func(f config.Finding) bool { return f.Refuse }); i >= 0 {
		return nil, fmt.Errorf("heartbeat would not start: %s", found[i].Sentence())
	}
	if c.Resources == nil || len(c.Resources.Groups) == 0 {
		return nil, fmt.Errorf("%s/%s has no group to simulate", dir, config.HaresourcesName)
	}
	return c, nil
}

func show(w *rehearse.World, recorded string, asJSON bool, stdout io.Writer) error {
	if !asJSON {
		return w.Print(stdout)
	}
	type line struct {
		Seconds float64 `json:"seconds"`
		Node    string  `json:"node,omitempty"`
		Text    string  `json:"text"`
		Warning bool    `json:"warning,omitempty"`
	}
	out := struct {
		Verdict  int    `json:"verdict"`
		Lines    []line `json:"lines"`
		Recorded string `json:"recorded,omitempty"`
	}{Verdict: w.Verdict(), Recorded: recorded}
	for _, l := range w.Lines() {
		out.Lines = append(out.Lines, line{float64(l.At.Milliseconds()) / 1000, l.Node, l.Text, l.Bad})
	}
	return json.NewEncoder(stdout).Encode(out)
}
