package verbs

import (
	"encoding/json"
	"slices"
	"strings"

	"example.org/classicha.git/heartbeatd/admin/run"
	"example.org/classicha.git/internal/getopt"
	"example.org/classicha.git/internal/redact"
)

// This file gives a program the result of any verb.

// scriptOptions are taken from the command line before the verb reads it. They cannot be abbreviated, so they make no
// abbreviation of a verb's own options ambiguous.
var scriptOptions = getopt.Table{
	{Name: "json", Help: "print only the result, as one line of JSON,\nand never ask"},
	{Name: "detailed-exitcode", Help: "exit with 4 instead of 0 if the verb has\nchanged something, or would without -n"},
}

const exitChanged exitCode = 4

// result is the JSON object.
type result struct {
	Verb     string `json:"verb"`
	Result   string `json:"result"`
	Changed  bool   `json:"changed"`
	ExitCode int    `json:"exit_code"`
	Error    string `json:"error,omitempty"`
	run.Record
	Output []string `json:"output"`
}

// judge sets Result and Changed. A step that has failed may have changed something.
func (r *result) judge() {
	switch succeeded, begun := r.ExitCode == 0 || r.ExitCode == int(exitUnseen), len(r.Steps) > 0; {
	case succeeded && begun:
		r.NoteDone()
		r.Result, r.Changed = "done", true
	case begun:
		r.Result, r.Changed = "failed", true
	case r.ExitCode != 0:
		r.Result = "refused"
	case len(r.Plan) > 0:
		r.Result, r.Changed = "planned", true
	default:
		r.Result = "unchanged"
	}
}

// cutOption removes an option that precedes "--".
func cutOption(args []string, name string) (rest []string, found bool) {
	end := slices.Index(args, "--")
	if end < 0 {
		end = len(args)
	}
	options := slices.DeleteFunc(slices.Clone(args[:end]), func(arg string) bool { return arg == "--"+name })
	return append(options, args[end:]...), len(options) < end
}

// printsOwnJSON reports whether --json gives the verb's own object.
func (v verb) printsOwnJSON(args []string) bool {
	return slices.Contains([]string{"status", "check", "mon", "sim", "timeline"}, v.Name) || v.Name == "drill" && v.uses(args, "", []string{"standby"})
}

// withResult runs a verb, and carries out the scriptOptions. It returns the exit code.
func (p Program) withResult(v verb, args []string, runVerb func(p Program, args []string) int) int {
	args, detailed := cutOption(args, "detailed-exitcode")
	asJSON := false
	if !v.printsOwnJSON(args) {
		args, asJSON = cutOption(args, "json")
	}
	if !asJSON && !detailed {
		return runVerb(p, args)
	}
	r := result{Verb: v.Name, Record: run.Record{Diff: []run.FileDiff{}, Plan: []string{}, Steps: []run.StepResult{}}, Output: []string{}}
	p.record = &r.Record
	stop := func() (stdout, stderr string) { return "", "" }
	if asJSON {
		var err error
		if stop, err = p.Capture(); err != nil {
			return p.exit("hb "+v.Name, err)
		}
		p.Terminal = false
	}
	r.ExitCode = runVerb(p, args)
	stdout, stderr := stop()
	if r.ExitCode != 0 {
		r.Error, stderr = redact.Text(strings.TrimSpace(stderr)), ""
	}
	for line := range strings.Lines(stdout + stderr) {
		r.Output = append(r.Output, redact.Text(strings.TrimSuffix(line, "\n")))
	}
	if r.judge(); detailed && r.Changed && r.ExitCode == 0 {
		r.ExitCode = int(exitChanged)
	}
	if asJSON {
		if err := json.NewEncoder(p.Out).Encode(r); err != nil {
			return p.exit("hb "+v.Name, err)
		}
	}
	return r.ExitCode
}

// adopt takes a line that the verb has printed on a peer with --json. It returns the peer's error message.
func (c *call) adopt(line string) (message string) {
	var r result
	if json.Unmarshal([]byte(line), &r) != nil {
		return line
	}
	for _, text := range r.Output {
		c.Printf("%s", text)
	}
	c.Record.Diff, c.Record.Plan, c.Record.Steps = append(c.Record.Diff, r.Diff...), append(c.Record.Plan, r.Plan...), append(c.Record.Steps, r.Steps...)
	return r.Error
}
