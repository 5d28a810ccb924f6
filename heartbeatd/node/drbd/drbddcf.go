package drbd

import (
	"context"
	"os"
	"os/exec"
	"path"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"example.org/classicha.git/drbdd/config/drbddcf"
	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/internal/infile"
)

// CheckSettings returns the findings of hb_check about drbdd.cf: what the installed drbdd says about it, and what the running
// one does not use. It leaves out a line that known already reports.
func CheckSettings(ctx context.Context, c *config.Config, known config.Findings) config.Findings {
	const file = "/etc/" + drbddcf.Name
	if f, refused := refusalOf(ctx, file, c.HA.Node); refused {
		if slices.ContainsFunc(known, func(k config.Finding) bool {
			return k.Level == config.Fail && k.Pos.File == file && k.Pos.Line == f.Pos.Line
		}) {
			return nil
		}
		return config.Findings{f}
	}
	answer, err := askDrbdd(ctx)
	if err != nil {
		return nil
	}
	var up []string
	for _, r := range answer.Resources {
		up = append(up, r.View.Name)
	}
	return unusedSettings(file, drbddcf.RunDir, c.HA.Node, up)
}

var errorPlace = regexp.MustCompile(`^\S+:(\d+):(\d+): `)

// refusalOf lets drbdd parse a file.
func refusalOf(ctx context.Context, file, node string) (f config.Finding, refused bool) {
	program, err := exec.LookPath("drbdd")
	if err != nil {
		program = "/usr/sbin/drbdd"
	}
	if _, err := os.Stat(file); err != nil {
		return f, false
	}
	out, err := exec.CommandContext(ctx, program, "-f", file, "--check").CombinedOutput()
	why := drbddcf.Refusal(string(out))
	if err == nil || why == "" || os.Geteuid() != 0 && strings.Contains(why, "permission denied") {
		return f, false
	}
	f = config.Finding{Level: config.Fail, Stage: config.StageCheck, Pos: config.Pos{File: file}}
	if m := errorPlace.FindStringSubmatch(why); m != nil {
		f.Pos.Line, _ = strconv.Atoi(m[1])
		f.Pos.Col, _ = strconv.Atoi(m[2])
		why = why[len(m[0]):]
	}
	why, f.Remedy, _ = strings.Cut(why, "; ")
	f.Text = "drbdd would not start on " + node + ": " + why
	return f, true
}

func unusedSettings(file, runDir, node string, up []string) config.Findings {
	read := func(name string) string {
		data, _ := infile.Read(name, infile.Config)
		return string(data)
	}
	if _, err := infile.Read(file, infile.Config); os.IsPermission(err) {
		return nil
	}
	running, known := drbddcf.Published(read(path.Join(runDir, drbddcf.Name)), read(path.Join(runDir, drbddcf.PIDName)))
	keys := drbddcf.Pending(running, read(file), up)
	if !known || len(keys) == 0 {
		return nil
	}
	return config.Findings{{Level: config.Warn, Stage: config.StageCheck, Pos: config.Pos{File: file},
		Text: "drbdd on " + node + " runs with other settings for " + strings.Join(keys, ", "), Remedy: `run "hb apply"`}}
}
