package tools

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"example.org/classicha.git/heartbeatd/admin/storage"
	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/heartbeatd/config/check"
	"example.org/classicha.git/heartbeatd/fencing/bucket"
	"example.org/classicha.git/heartbeatd/fencing/witness"
	"example.org/classicha.git/heartbeatd/node/ctl"
	"example.org/classicha.git/heartbeatd/node/resource"
	"example.org/classicha.git/heartbeatd/node/state"
	"example.org/classicha.git/heartbeatd/node/sysenv"
	"example.org/classicha.git/internal/screen"
	"example.org/classicha.git/internal/wording"
)

// Check reads the configuration in dir and prints everything that can be said
// about it: OK, WARN or FAIL, the place, what is wrong and what to write
// instead. Nothing is started or changed; as root, the network is asked for a second
// whether another machine has an address of haresources. more finds what stands in no file. The result is the exit code: 0 all
// good, 1 warnings, 2 failures.
func Check(dir string, stdout, stderr io.Writer, more ...Finder) int {
	found, host, err := findings(dir, more...)
	if err != nil {
		_, _ = fmt.Fprintf(stderr, "heartbeatd: %v\n", err)
		return 2
	}
	out, _ := stdout.(*os.File)
	colour := screen.IsTerminal(out) && os.Getenv("NO_COLOR") == ""
	width := 0
	if screen.IsTerminal(out) {
		width, _ = screen.SizeOf(out)
	}
	text := screen.Encode(checkReport(dir, host, found, width), 0, colour)
	if _, err := io.WriteString(stdout, text); err != nil {
		_, _ = fmt.Fprintf(stderr, "heartbeatd: printing the findings: %v\n", err)
		return 2
	}
	return found.ExitCode()
}

// checkBucket tests a witness in a bucket. For the configuration in use, it shares the record of an unsafe store with the
// daemon, so that neither accepts a store that the other has caught.
func checkBucket(dir string, c *config.Config) error {
	ctx := context.Background()
	if filepath.Clean(dir) != config.HADir || os.Geteuid() != 0 {
		return bucket.Check(ctx, c)
	}
	err := bucket.CheckInUse(ctx, c, config.StateDir)
	if _, unsafe := errors.AsType[*bucket.Unsafe](err); unsafe {
		_ = ctl.Do(ctx, filepath.Join(config.RunDir, "ctl"), nil, "bucket") // A daemon that starts later reads the record.
	}
	return err
}

// findings looks at the files in dir, and at what more looks at. host is the name of this machine.
func findings(dir string, more ...Finder) (found config.Findings, host string, err error) {
	env := sysenv.CheckEnv(dir)
	if os.Geteuid() == 0 {
		env.Answering = sysenv.Answering // asks the network
	}
	runner, err := resource.New(resource.Options{HaDir: filepath.Dir(env.ScriptDir), Env: []string{"OCF_ROOT=" + ocfRoot(dir)}})
	if err != nil {
		return nil, env.Hostname, err
	}
	defer func() { _ = runner.Close() }()
	env.Locate = func(r config.Resource) error {
		_, err := runner.Locate(resource.Resource{Word: r.Raw, Script: r.Script, Args: r.Args})
		return err
	}
	env.Agent = func(g config.Group, i int) (problem, remedy string) {
		return runner.AgentProblem(resource.FromConfig(g), i)
	}
	env.Witness = witness.Examine
	env.Bucket = func(c *config.Config) error { return checkBucket(dir, c) }
	c, _ := config.Load(sysenv.Files(dir), env.Env)
	watchdog := examineWatchdog(c, dir)
	env.WatchdogInUse = func(device string) (problem, remedy string) {
		return storage.Watchdog{Holder: watchdog.Holder}.Obstacle(device)
	}
	found = check.Files(sysenv.Files(dir), env)
	if !found.Refused() {
		found = append(withSettingsAdvice(found, c, dir, watchdog), nodeFindings(c, dir)...)
		for _, find := range more {
			found = append(found, find(c, found)...)
		}
		found = withoutRepeatedBoot(found, env.Node())
	}
	if _, err := state.ReadTestOptions(filepath.Join(dir, "OnlyForTesting")); err != nil {
		found = append(found, config.Finding{Level: config.Fail, Refuse: true, Stage: config.StageCheck, Pos: config.Pos{File: filepath.Join(dir, "OnlyForTesting")},
			Text: err.Error(), Remedy: "correct or remove the file, which is only meant for tests"})
	}
	secrets := c.Secrets()
	for i, f := range found {
		found[i].Text, found[i].Remedy = secrets.Text(wording.OneLine(f.Text)), secrets.Text(wording.OneLine(f.Remedy))
	}
	return found, env.Hostname, nil
}

// checkFiles is the order of the files in the report.
var checkFiles = []string{config.HACfName, config.AuthkeysName, config.ExtName, config.HaresourcesName}

// levelStyle is the colour of a level.
var levelStyle = map[config.Level]screen.Style{
	config.OK: screen.Green, config.Warn: screen.Yellow | screen.Bold, config.Fail: screen.Red | screen.Bold,
}

// checkReport lays the findings out: one line each with level, place and text,
// the remedy below the text. Long texts are folded at width columns (0: never).
func checkReport(dir, node string, found config.Findings, width int) []screen.Line {
	lines := []screen.Line{screen.Text(fmt.Sprintf("Configuration in %s, as %s would read it", dir, node), screen.Plain), nil}
	shown := shownFindings(found)
	place := func(f config.Finding) string {
		pos := f.Pos
		pos.File = fileOf(f)
		return pos.String()
	}
	textCol := 0
	for _, f := range shown {
		textCol = max(textCol, len("FAIL  ")+len(place(f))+2)
	}
	counts := map[config.Level]int{}
	for _, f := range found {
		counts[f.Level]++
	}
	for _, f := range shown {
		head := screen.Text(f.Level.String(), levelStyle[f.Level]).Pad(len("FAIL  ")).Add(place(f), screen.Plain)
		for i, part := range fold(f.Text, width-textCol) {
			if i > 0 {
				head = nil
			}
			lines = append(lines, pad(head, textCol).Add(part, screen.Plain))
		}
		if f.Remedy == "" {
			continue
		}
		for i, part := range fold(f.Remedy, width-textCol-3) {
			mark := "-> "
			if i > 0 {
				mark = "   "
			}
			lines = append(lines, pad(nil, textCol).Add(mark+part, screen.Dim))
		}
	}
	sum := fmt.Sprintf("%s, %s", plural(counts[config.Fail], "failure"), plural(counts[config.Warn], "warning"))
	switch {
	case found.Refused():
		sum += ": heartbeatd would not start"
	case counts[config.Fail] > 0:
		sum += ": heartbeatd would start, but not everything would work"
	case counts[config.Warn] == 0:
		sum = "Everything is in order"
	}
	style := levelStyle[max(config.OK, found.Worst())]
	return append(lines, nil, screen.Text(sum, style))
}

// pad is Line.Pad for empty lines too.
func pad(l screen.Line, col int) screen.Line {
	if len(l) == 0 {
		return screen.Line{{Text: strings.Repeat(" ", col)}}
	}
	return l.Pad(col)
}

func plural(n int, what string) string {
	return wording.Count(n, what, what+"s")
}

// fold cuts text at blanks into parts of at most width columns; a width below 20
// does not fold.
func fold(text string, width int) []string {
	if width < 20 {
		return []string{text}
	}
	var out []string
	line := ""
	for _, w := range strings.Fields(text) {
		if line != "" && len(line)+1+len(w) > width {
			out = append(out, line)
			line = ""
		}
		if line != "" {
			line += " "
		}
		line += w
	}
	return append(out, line)
}

// fileOf is the name of a finding's file, without its directory.
func fileOf(f config.Finding) string { return f.Pos.File[strings.LastIndexByte(f.Pos.File, '/')+1:] }

// shownFindings are those for people, in the order of the files and their lines.
func shownFindings(found config.Findings) config.Findings {
	shown := slices.DeleteFunc(slices.Clone(found), func(f config.Finding) bool {
		// What the original logs at every start is no finding for people.
		return f.Level == config.Info && len(f.Original) > 0
	})
	slices.SortStableFunc(shown, func(a, b config.Finding) int {
		first := func(f config.Finding) int { // the summary of a file leads
			if f.Level == config.OK {
				return 0
			}
			return 1
		}
		file := func(f config.Finding) int { // drbd.conf and what it includes come last
			if i := slices.Index(checkFiles, fileOf(f)); i >= 0 {
				return i
			}
			return len(checkFiles)
		}
		return cmp.Or(cmp.Compare(file(a), file(b)), cmp.Compare(fileOf(a), fileOf(b)),
			cmp.Compare(first(a), first(b)), cmp.Compare(a.Pos.Line, b.Pos.Line), cmp.Compare(a.Pos.Col, b.Pos.Col))
	})
	return shown.Capped()
}
