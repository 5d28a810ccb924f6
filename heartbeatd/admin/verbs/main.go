package verbs

import (
	"context"
	"errors"
	"fmt"
	"io"
	"path"
	"slices"
	"strings"

	"al.essio.dev/pkg/shellescape"

	"example.org/classicha.git/heartbeatd/admin/host"
	"example.org/classicha.git/heartbeatd/admin/linktrial"
	"example.org/classicha.git/heartbeatd/admin/report"
	"example.org/classicha.git/heartbeatd/admin/run"
	"example.org/classicha.git/internal/getopt"
	"example.org/classicha.git/internal/redact"
)

// Program is hb with its surroundings.
type Program struct {
	Dir      string // This is heartbeat's configuration directory.
	Network  host.Network
	Commands map[string]func(args []string) int
	// PlanSwitchover says what hb_standby or hb_takeover would do.
	PlanSwitchover func(command string, args []string, stderr io.Writer) (string, error)
	Check          Checker
	// TimelineNeedsRoot reports whether the caller cannot read all that this command line asks for.
	TimelineNeedsRoot func(args []string) bool
	// HasLimitedSudo reports whether the operator may run only certain commands as root.
	HasLimitedSudo func(context.Context) bool
	// Capture collects what is written to Out and Err, until stop is called.
	Capture  func() (stop func() (stdout, stderr string), err error)
	Terminal bool // An operator can be asked.
	In       io.Reader
	Out, Err io.Writer

	record  *run.Record
	workDir string // The verb has begun in this directory, which it may have left.
}

// call is one use of a verb.
type call struct {
	*run.Session
	Args    []string
	workDir string
	network host.Network
	options map[string][]string // by long name

	expected expectations // It is nil unless the verb changes the cluster, and its result is still to be judged.
}

func (c *call) has(option string) bool { return len(c.options[option]) > 0 }

// value returns the last value of an option, or "".
func (c *call) value(option string) (last string) {
	for _, value := range c.options[option] {
		last = value
	}
	return last
}

// absolute returns the path that the operator means.
func (c *call) absolute(name string) string {
	if path.IsAbs(name) {
		return path.Clean(name)
	}
	return path.Join(c.workDir, name)
}

// exitCode is an error that sets the exit code. It prints nothing unless it is wrapped.
type exitCode int

func (exitCode) Error() string { return "" }

const (
	exitFailed exitCode = 1
	exitUsage  exitCode = 2
	exitUnseen exitCode = 3
)

func usageError(format string, args ...any) error {
	return fmt.Errorf("%s%w", fmt.Sprintf(format, args...), exitUsage)
}

// Main returns the exit code.
func (p Program) Main(args []string) int {
	switch {
	case len(args) == 0:
		code := p.Main([]string{"status"})
		_, _ = io.WriteString(p.Out, "\n"+shortIndex())
		return code
	case args[0] == "--ask" && len(args) > 1:
		return p.exit("hb", host.ServeAsk(p.Out, args[1], args[2:]))
	case args[0] == linktrial.Option && len(args) == 2:
		return p.exit("hb", linktrial.Serve(p.Out, args[1]))
	case args[0] == "--record-demand" && len(args) > 2:
		return p.exit("hb", p.recordDemand(context.Background(), args[1], args[2:]))
	case args[0] == "help" && len(args) > 1:
		args = append(slices.Clone(args[1:]), "--help")
	case args[0] == "help":
		args = []string{"--help"}
	}
	v, rest, ok := lookup(args)
	if !ok {
		return p.exit("hb", p.help(args))
	}
	if !p.Network.Local().IsRoot() && p.needsRoot(v, rest) {
		return p.exit("hb "+v.Name, host.WithSudo(args))
	}
	p.workDir = host.WorkDir()
	return p.withResult(v, rest, func(p Program, args []string) int { return p.runVerb(v, args) })
}

func (p Program) needsRoot(v verb, args []string) bool {
	if v.Access == readsNode || slices.Contains(args, "--help") || slices.Contains(args, "-h") {
		return false
	}
	return v.Name != "timeline" || p.TimelineNeedsRoot(args)
}

func (p Program) runVerb(v verb, rest []string) int {
	if v.Name == initVerb.Name {
		return p.Init(v.translate(rest), p.Check)
	}
	if v.Plan != nil {
		return p.exit("hb "+v.Name, p.alias(context.Background(), v, rest))
	}
	if v.Command != "" {
		return p.Commands[v.Command](v.translate(rest))
	}
	if v.Access != changesCluster {
		ctx, stop := host.Interruptible()
		defer stop()
		return p.exit("hb "+v.Name, p.run(ctx, v, rest))
	}
	ctx, finish, err := host.Detach(p.Dir)
	if err != nil {
		return p.exit("hb "+v.Name, err)
	}
	defer finish()
	p.Out, p.Err = host.Lasting(p.Out), host.Lasting(p.Err)
	return p.exit("hb "+v.Name, p.run(ctx, v, rest))
}

func (p Program) exit(name string, err error) int {
	if err == nil || errors.Is(err, run.ErrPreview) {
		return 0
	}
	if err.Error() != "" {
		_, _ = fmt.Fprintf(p.Err, "%s: %v\n", name, err)
	}
	code := exitFailed
	errors.As(err, &code)
	return int(code)
}

// parse reads a command line. The call has no session yet.
func (p Program) parse(v verb, args []string) (*call, run.Options, error) {
	c, table := &call{workDir: p.workDir, network: p.Network, options: map[string][]string{}}, v.allOptions()
	line := table.Command("hb "+v.Name, v.help(), args, p.Out, p.Err)
	for o := range line.Options {
		row := table[slices.IndexFunc(table, func(r getopt.Row) bool { return r.Name == o.Long || o.Long == "" && r.Letter == o.Short })]
		c.options[row.Name] = append(c.options[row.Name], o.Arg)
	}
	if line.Done {
		return nil, run.Options{}, exitCode(line.Exit)
	}
	c.Args = line.Operands()
	if !v.accepts(len(c.Args)) {
		return nil, run.Options{}, usageError("the usage is %q; see \"hb help %s\"", v.usage(), v.Name)
	}
	o := run.Options{Title: "hb " + v.Name, Command: v.repetition(c, func(_, value string) string { return quoted(value) }), Public: v.repetition(c, public),
		Preview: c.has("dry-run"), Yes: c.has("yes"), Without: c.options["without"],
		Resumes: c.has("resume"), Terminal: p.Terminal, Record: p.record, In: p.In, Out: p.Out}
	if len(c.Args) > 0 && !strings.Contains(v.Operands, "COMMAND") {
		o.Title += " " + redact.Word(c.Args[0])
	}
	return c, o, nil
}

// public hides a value whose name in the usage text stands for free text.
func public(name, value string) string {
	if slices.ContainsFunc([]string{"COMMAND", "CHECK", "DEVICE", "URL", "REPOSITORY"}, func(free string) bool { return strings.Contains(name, free) }) {
		return "..."
	}
	return quoted(value)
}

// repetition returns the command line without -y. show gets each value, with its name in the usage text.
func (v verb) repetition(c *call, show func(name, value string) string) string {
	words := []string{"hb", v.Name}
	for _, o := range slices.Concat(v.Options, commonOptions[2:]) {
		for _, value := range c.options[o.Name] {
			if o.Value == "" {
				words = append(words, "--"+o.Name)
			} else {
				words = append(words, "--"+o.Name+"="+show(o.Value, value))
			}
		}
	}
	if slices.ContainsFunc(c.Args, isOption) {
		words = append(words, "--")
	}
	for _, arg := range c.Args {
		words = append(words, show(v.Operands, arg))
	}
	return strings.Join(words, " ")
}

// quoted returns a word for a shell, without the secrets that can be recognised.
func quoted(word string) string { return shellescape.Quote(report.Mask(word)) }

func (p Program) run(ctx context.Context, v verb, args []string) error {
	c, o, err := p.parse(v, v.translate(args))
	if err != nil {
		return err
	}
	if v.Access == readsNode {
		c.Session = run.New(p.Network, p.Dir, o)
		return v.Run(ctx, c)
	}
	c.Session, err = run.Open(ctx, p.Network, p.Dir, o)
	defer c.Unlock()
	if err == nil && v.Access != readsCluster { // A report must also describe a failed upgrade.
		err = c.RefuseOldReleases(ctx, c.Reached()...)
	}
	if err == nil && v.SkipsFenced {
		c.LeaveOutFenced()
	}
	if err == nil && v.Access == changesCluster && !o.Preview {
		if err = c.Lock(ctx); err == nil {
			c.noteGroups(ctx)
		}
	}
	if err == nil {
		if err = v.Run(ctx, c); err == nil {
			err = c.requireWorking(ctx)
		}
		c.End(ctx, err)
		c.NoteEnded(ctx, err != nil && !errors.Is(err, exitUnseen))
	}
	if err != nil && ctx.Err() != nil && !errors.Is(err, errDrillInterrupted) {
		return errors.New(`interrupted; "hb status" shows the present state, and the same command continues from there`)
	}
	return err
}

// relay runs hb with these arguments on a peer, and prints its output while it runs. It runs to its end there even if this
// process is killed. Call Unlock first.
func (c *call) relay(ctx context.Context, node string, args []string) error {
	if err := c.RequireHeartbeatd(ctx, "this verb", node); err != nil {
		return err
	}
	c.expected = nil // The peer judges the result.
	show, message := func(line string) { c.Printf("%s", line) }, ""
	if c.Record != nil {
		args, show = slices.Insert(args, 1, "--json"), func(line string) { message += c.adopt(line) }
	}
	code, err := c.On(node).RunVerb(ctx, args, show)
	if ctx.Err() != nil {
		c.Printf("The command continues on %s.", node)
	}
	if err == nil && code != 0 {
		return fmt.Errorf("%s%w", strings.TrimPrefix(message, "hb "+args[0]+": "), exitCode(code))
	}
	return err
}
