package tools

import (
	"encoding/json"
	"fmt"
	"io"
	"os"
	"path/filepath"

	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/internal/getopt"
)

var checkOptions = getopt.Table{
	{Name: "fence", Help: "test each fence device with a status request; no node is fenced"},
	{Name: "peer", Value: "HOST", Of: "all|NODE", Help: "compare this node with HOST, or with all nodes of ha.cf, over ssh: files,\n" +
		"versions, clocks, names, scripts and user IDs; also run the checks on HOST"},
	{Name: "scripts", Help: "start and stop each resource of haresources twice, and report scripts that\n" +
		"misbehave; heartbeat must be stopped on all nodes"},
	{Letter: 'y', Name: "yes", Help: "do not ask for confirmation before --scripts"},
	{Letter: 'j', Name: "json", Help: "print the findings as one line of JSON"},
	{Letter: 'C', Value: "DIR", Help: "check the configuration in DIR"},
	{Letter: 'h', Name: "help", Help: "show this help"},
}

var checkUsageText = `usage: hb check [--fence] [--peer HOST|all] [--scripts [-y]] [-j] [-C DIR]
       heartbeatd --check ...

Checks the configuration in DIR (default ` + config.HADir + `) and this node's setup, and reports problems.
Only --scripts changes anything.

` + checkOptions.Help(20) + `
The exit code is 0 if there are no problems, 1 for warnings and 2 for failures.
`

// CheckPlaces are where a node has what hb_check looks at.
type CheckPlaces struct{ Conf, State, Run string }

// HbCheck is hb_check, and heartbeatd --check. args is without the program's name. It returns the exit code.
func HbCheck(args []string, at CheckPlaces, stdin io.Reader, stdout, stderr io.Writer) int {
	dir, ask, asJSON, try, yes := at.Conf, false, false, false, false
	var peers []string
	p := checkOptions.Parse("hb check", args)
	p.Stderr = stderr
	for o, ok := p.Next(); ok; o, ok = p.Next() {
		switch {
		case o.Err != nil:
			_, _ = io.WriteString(stderr, checkUsageText)
			return 2
		case o.Short == 'h':
			_, _ = io.WriteString(stdout, checkUsageText)
			return 0
		case o.Short == 'C':
			dir = o.Arg
		case o.Short == 'j':
			asJSON = true
		case o.Short == 'y':
			yes = true
		case o.Long == "scripts":
			try = true
		case o.Long == "fence":
			ask = true
		case o.Long == "peer":
			peers = append(peers, o.Arg)
		}
	}
	if words := p.Operands(); len(words) > 0 {
		_, _ = fmt.Fprintf(stderr, "hb check: unexpected argument %q; use --peer %s for a node, or -C %s for a directory\n%s", words[0], words[0], words[0], checkUsageText)
		return 2
	}
	switch {
	case ask && os.Geteuid() != 0:
		_, _ = fmt.Fprintln(stderr, "hb check: --fence: only root may use the fence devices")
		return 2
	case try && os.Geteuid() != 0:
		_, _ = fmt.Fprintln(stderr, "hb check: --scripts: only root may start services")
		return 2
	}
	state := ""
	if filepath.Clean(dir) == filepath.Clean(at.Conf) {
		state = at.State // what is known of devices is that of the configuration in use
	}
	socket := filepath.Join(at.Run, "ctl")
	more := []Finder{Fencing(state, socket, ask)}
	if state != "" {
		more = append(more, writableDirs(at.State, at.Run), func(c *config.Config, _ config.Findings) config.Findings {
			return daemonFindings(c.HA.Node, socket, localDaemons(socket))
		})
	}
	if len(peers) > 0 {
		more = append(more, Peers(dir, peers, ask, isPerson(stdin)))
	}
	if try {
		more = append(more, Scripts(dir, yes, stdin, stderr))
	}
	if asJSON {
		return checkJSON(dir, stdout, stderr, more...)
	}
	return Check(dir, stdout, stderr, more...)
}

// checkResult is the JSON of hb check -j. Every release prints these members.
type checkResult struct {
	Node     string         `json:"node"`
	Starts   bool           `json:"starts"`
	Findings []checkFinding `json:"findings"`
}

type checkFinding struct {
	Level  string `json:"level"`
	Place  string `json:"place"`
	Text   string `json:"text"`
	Remedy string `json:"remedy,omitempty"`
}

func newCheckResult(node string, found config.Findings) checkResult {
	result := checkResult{node, !found.Refused(), []checkFinding{}}
	for _, f := range shownFindings(found) {
		result.Findings = append(result.Findings, checkFinding{f.Level.String(), f.Pos.String(), f.Text, f.Remedy})
	}
	return result
}

// checkJSON prints the findings for programs.
func checkJSON(dir string, stdout, stderr io.Writer, more ...Finder) int {
	found, host, err := findings(dir, more...)
	if err != nil {
		_, _ = fmt.Fprintf(stderr, "hb check: %v\n", err)
		return 2
	}
	if err := json.NewEncoder(stdout).Encode(newCheckResult(host, found)); err != nil {
		_, _ = fmt.Fprintf(stderr, "hb check: printing the findings: %v\n", err)
		return 2
	}
	return found.ExitCode()
}
