package verbs

import (
	"context"
	"errors"
	"fmt"
	"io"
	"path"
	"slices"
	"strings"

	"example.org/classicha.git/heartbeatd/admin/files"
	"example.org/classicha.git/heartbeatd/admin/host"
	"example.org/classicha.git/heartbeatd/admin/run"
	"example.org/classicha.git/heartbeatd/admin/setup"
	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/internal/filetext/typed"
	"example.org/classicha.git/internal/getopt"
	"example.org/classicha.git/internal/redact"
)

// initVerb leads to Program.Init, because hb_init has its own options and exit codes.
var initVerb = verb{Name: "init", Summary: "create a cluster of one or more servers", Command: "hb_init", Synonyms: map[string]string{"--disk": "--drbd"}}

// hb add has these options too.
var (
	nameOption    = getopt.Row{Name: "name", Value: "GROUP", Help: "the group's name (default: after its service)"}
	fstypeOption  = getopt.Row{Name: "fstype", Value: "ext4|xfs", Help: "the mirror's file system (default: ext4)"}
	syncOption    = getopt.Row{Name: "sync", Help: "mount it with sync, which also slows databases"}
	asyncOption   = getopt.Row{Name: "async", Help: "accept that a crash loses unsynced writes"}
	sizeOption    = getopt.Row{Name: "size", Value: "SIZE", Help: "keep the mirror in a new file of SIZE, such as 10G"}
	localOption   = getopt.Row{Name: "unmirrored", Value: "DIR", Help: "accept that the data in DIR does not fail over"}
	sameOption    = getopt.Row{Name: "same", Value: "PATH", Help: "also copy and compare PATH, even if it names this node"}
	ownOption     = getopt.Row{Name: "per-node", Value: "PATH", Help: "neither copy nor compare PATH"}
	monitorOption = getopt.Row{Name: "monitor", Value: "CHECK", Help: "the health check of the last service, or none"}
)

// answerOptions describe the cluster. They are taken in this order, because each may refer to those before it.
var answerOptions = []struct {
	getopt.Row
	take func(a *setup.Answers, s string) error
}{
	{getopt.Row{Name: "node", Value: "NAME=ADDRESS", Help: "a node; the first has the data; USER@NAME logs in with sudo"}, (*setup.Answers).AddNode},
	{getopt.Row{Name: "vip", Value: "IP/BITS", Help: "the virtual IP, optionally with /INTERFACE, or none"}, (*setup.Answers).SetAddress},
	{getopt.Row{Name: "service", Value: "NAME", Help: "a systemd unit or resource script; repeat in start order"}, (*setup.Answers).AddService},
	{localOption, (*setup.Answers).AddLocal},
	{sameOption, (*setup.Answers).AddSame},
	{ownOption, (*setup.Answers).AddPerNode},
	{monitorOption, (*setup.Answers).SetCheck},
	{getopt.Row{Name: "drbd", Value: "DISK[:DIR,...]", Help: "mirror DISK and keep the data directories on it"}, (*setup.Answers).SetDisk},
	{sizeOption, (*setup.Answers).SetSize},
	{nameOption, (*setup.Answers).SetName},
	{fstypeOption, (*setup.Answers).SetFSType},
	{syncOption, func(a *setup.Answers, _ string) error { a.Sync = true; return nil }},
	{asyncOption, func(a *setup.Answers, _ string) error { a.Async = true; return nil }},
	{getopt.Row{Name: "replication", Value: "NAME=ADDRESS", Help: "a node's address on the replication link"}, (*setup.Answers).SetReplication},
	{getopt.Row{Name: "encrypt", Value: "yes|no", Help: "encrypt heartbeats and replication (default: yes)"}, (*setup.Answers).SetEncrypt},
	{getopt.Row{Name: "gateway", Value: "ADDRESS", Help: "the router that the active node must reach, or none"}, (*setup.Answers).SetGateway},
	{getopt.Row{Name: "fence", Value: "DEVICE", Help: "a fence device, as NODE=AGENT:NAME=VALUE,..."}, (*setup.Answers).AddDevice},
	{getopt.Row{Name: "witness", Value: "HOST", Help: "a tie-breaker: a third host, or a bucket as in\n's3://BUCKET/PREFIX endpoint=URL secrets=FILE'"}, (*setup.Answers).SetWitness},
	{timingsOption, (*setup.Answers).SetTimings},
	{getopt.Row{Name: "alert", Value: "TARGET", Help: "a mail address or program that receives alerts"}, (*setup.Answers).AddAlert},
	{getopt.Row{Name: "group", Value: "LINE", Help: "an additional line for haresources"}, (*setup.Answers).AddGroup},
	{getopt.Row{Name: "set", Value: "LINE", Help: "a line for ha.cf or haext.cf"}, (*setup.Answers).Set},
}

// InitOptions returns the options of hb_init.
func InitOptions() (all getopt.Table) {
	for _, o := range answerOptions {
		all = append(all, o.Row)
	}
	return append(all, getopt.Table{
		{Name: "apply", Help: "also set up the mirror and start the cluster, on all nodes"},
		{Name: "overwrite", Value: "DISK", Help: "allow --apply to erase DISK although it is not empty"},
		{Name: "join", Value: "HOST", Of: "NODE", Help: "copy the configuration from the existing node HOST"},
		{Letter: 'd', Name: "dir", Value: "DIR", Help: "write the files to DIR instead of " + config.HADir},
		{Letter: 'n', Name: "dry-run", Help: "show the steps of --apply and change nothing"},
		{Letter: 'y', Name: "yes", Help: "do not ask for confirmation; this never erases data"},
		{Letter: 'h', Name: "help", Help: "print this help"},
	}...)
}

var initUsageText = `usage: hb init [OPTION]...
Sets up a new cluster. Run it as root on the node that has the data; it reaches the peer with ssh.
It writes ha.cf, haresources, authkeys, haext.cf and drbd.conf. With --apply it also creates the mirror,
copies the service's data onto it and starts the cluster. Without options it asks questions.
If a run was interrupted, repeat the command or run hb init --apply.

` + strings.Replace(InitOptions().Help(32), "--drbd=", "--disk=", 1) + `
--drbd is the older name of --disk.
To add a node to a cluster, use hb node add.
It never replaces the files of a running cluster. Any other existing file is kept as FILE.DATE.
Exit code: 0 done; 1 refused or failed; 2 wrong usage.
`

// Checker prints what hb_check finds in a directory and on the peers with these logins, and returns its exit code.
type Checker func(dir string, peers []string) int

// initializing is one run of hb init.
type initializing struct {
	*call
	site   host.Surroundings
	check  Checker
	stderr io.Writer

	target    string // The files are written to this directory.
	apply     bool
	overwrite []string
	source    string      // This is the host of --join.
	given     [][2]string // These are the answerOptions of the command line, each with its value.

	// By question, these are the answers of a dialogue whose setup has failed, and those of this one.
	earlier, replies map[string]string

	resumes bool              // The mirror, if it is up, belongs to the unfinished setup that this run corrects.
	logins  map[string]string // These have worked for the peers.

	peerFiles map[string]files.Set // Each peer gets an ha.cf with the names of its own interfaces.
}

// Init is hb_init. It returns the exit code.
func (p Program) Init(args []string, check Checker) int {
	i, err := p.parseInit(args, check)
	if err != nil {
		return p.exit("hb init", withoutSecrets(err))
	}
	ctx, finish := host.Interruptible()
	if i.usual() { // The loss of the terminal must not leave the service stopped.
		finish()
		if ctx, finish, err = host.Detach(p.Dir); err != nil {
			return p.exit("hb init", err)
		}
		i.Out = host.Lasting(i.Out)
	}
	defer finish()
	err = i.run(ctx)
	i.NoteEnded(ctx, err != nil)
	return p.exit("hb init", withoutSecrets(err))
}

func (p Program) parseInit(args []string, check Checker) (*initializing, error) {
	s := run.New(p.Network, p.Dir, run.Options{Title: "hb init", Terminal: p.Terminal, Record: p.record, In: p.In, Out: p.Out})
	i := &initializing{call: &call{Session: s}, site: s.Here.Surroundings(), check: check, stderr: p.Err, target: p.Dir}
	return i, i.readOptions(args)
}

// withoutSecrets keeps only the text and the exit code of an error.
func withoutSecrets(err error) error {
	if err == nil {
		return nil
	}
	code := exitFailed
	errors.As(err, &code)
	return fmt.Errorf("%s%w", redact.Text(err.Error()), code)
}

// complain prints an error that does not end the run.
func (i *initializing) complain(err error) {
	_, _ = fmt.Fprintf(i.stderr, "hb init: %s\n", redact.Text(err.Error()))
}

func (i *initializing) readOptions(args []string) error {
	p := InitOptions().Command("hb init", initUsageText, releasedAbbreviations(args), i.Out, i.stderr)
	for o := range p.Options {
		switch {
		case o.Arg == "" && (o.Short == 'd' || o.Long == "join"): // A variable that is not set must not mean the files in use.
			return usageError("the argument of -d or --join is empty; give a name, or omit the option")
		case o.Short == 'd':
			i.target = o.Arg
		case o.Short == 'y':
			i.Yes = true
		case o.Short == 'n':
			i.apply, i.Preview = true, true
		case o.Long == "apply":
			i.apply = true
		case o.Long == "overwrite":
			i.overwrite = append(i.overwrite, o.Arg)
		case o.Long == "join":
			i.source = o.Arg
		default:
			i.given = append(i.given, [2]string{o.Long, o.Arg})
		}
	}
	if p.Done {
		return exitCode(p.Exit)
	}
	switch words := p.Operands(); {
	case len(words) > 0 && i.has("fence"): // It may be the rest of a password.
		return usageError(`unexpected argument; if a fence password contains a space, quote it twice, as in --fence='...,password="a b"'`)
	case len(words) > 0 && i.has("witness") && strings.Contains(words[0], "="):
		return usageError(`unexpected argument; quote a bucket together with its options, as in --witness='s3://BUCKET/PREFIX endpoint=URL secrets=/PATH'`)
	case len(words) > 0 && i.has("size") && isSizeUnit(words[0]):
		return usageError("unexpected argument %q; write the size without a space, as in --size=10%[1]s", words[0])
	case len(words) > 0:
		return usageError("unexpected argument %q; name a node with --node=%[1]s=ADDRESS, or a service with --service=%[1]s", words[0])
	case i.source != "" && len(i.given) > 0:
		return usageError("--join copies the whole configuration from %s; remove --%s", i.source, i.given[0][0])
	case i.apply && (i.source != "" || !i.usual()):
		return usageError("--apply sets up a new cluster in %s, and cannot be combined with --join or -d", i.Dir)
	}
	return nil
}

func isSizeUnit(word string) bool {
	_, ok := typed.Size("1 " + word)
	return ok
}

// releasedAbbreviations keeps the meaning of abbreviations that later options have made ambiguous.
func releasedAbbreviations(args []string) []string {
	args = slices.Clone(args)
	for n, arg := range args {
		short, _, _ := strings.Cut(arg, "=")
		if long := map[string]string{"--g": "--group", "--dr": "--drbd", "--n": "--node", "--f": "--fence"}[short]; long != "" {
			args[n] = long + arg[len(short):]
		}
	}
	return args
}

// usual reports that the files go to the directory that heartbeat reads.
func (i *initializing) usual() bool { return path.Clean(i.target) == path.Clean(i.Dir) }

func (i *initializing) has(option string) bool {
	return slices.ContainsFunc(i.given, func(g [2]string) bool { return g[0] == option })
}

// offers reports that an operator at a terminal is offered the steps without --apply.
func (i *initializing) offers() bool { return i.Interactive() && !i.Yes && i.usual() }

// run continues the recorded setup, or begins a new one.
func (i *initializing) run(ctx context.Context) error {
	defer i.Unlock()
	switch {
	case i.source != "":
		return i.join(ctx)
	case i.apply && !i.Here.IsRoot():
		return errors.New("--apply must be run as root")
	case i.apply && !i.Yes && !i.Interactive() && !i.Preview:
		return usageError("there is no terminal to ask for confirmation; add -y")
	}
	if i.apply { // A step of a run that was killed may still be writing the files.
		if err := i.AwaitScripts(ctx, i.Local); err != nil {
			return err
		}
	}
	old, err := i.loadRecord(ctx)
	i.loadReplies(ctx)
	switch {
	case err != nil && i.apply:
		return err
	case i.continues(old) && (i.apply || i.offers() && old.begun()) && !i.wantsCorrection(ctx, old):
		return i.bringUp(ctx, old, nil)
	case i.usual() && !i.apply && i.Here.HeartbeatRuns(): // Do not ask questions in vain.
		return refuseInUse(heartbeatIsRunning)
	}
	return i.begin(ctx, old)
}

// begin makes new files. old is the record of an earlier run, or nil.
func (i *initializing) begin(ctx context.Context, old *initRecord) error {
	a, err := i.answers(ctx)
	if err != nil {
		return err
	}
	record := i.newRecord(a, old)
	if i.apply || old.begun() {
		if err := i.mayReplace(old, record); err != nil {
			return err
		}
		if err := i.keepSecrets(ctx, a, old); err != nil {
			return err
		}
		i.resumes = i.offers()
	}
	list := initFiles(a.Files())
	if err := list.understood(a.Nodes[0].Name); err != nil {
		return usageError("%v", err)
	}
	if err := i.refuseNodeAsWitness(a, list); err != nil {
		return err
	}
	i.warnOfGaps(a)
	i.Printf("%s", a.ExpectedOutage())
	if i.apply {
		return i.bringUp(ctx, record, list)
	}
	if err := i.put(ctx, list, a.Names(), nil); err != nil {
		return err
	}
	if i.usual() {
		if err := i.saveRecord(ctx, record); err != nil {
			return err
		}
		if i.offers() && i.Here.IsRoot() && i.site.Systemd && i.Local == a.Nodes[0].Name {
			return i.bringUp(ctx, record, nil)
		}
		i.check(i.Dir, nil)
	}
	i.nextSteps(ctx, record.Job)
	return nil
}

// answers collects the answers from the options, the operator and this machine.
func (i *initializing) answers(ctx context.Context) (*setup.Answers, error) {
	a := new(setup.Answers)
	if i.usual() { // With -d the files may be for other machines.
		a.Layout = i.Here.Layout
	}
	asks := i.Interactive() && (!i.has("node") || !slices.ContainsFunc([]string{"vip", "service", "drbd", "group"}, i.has))
	for _, g := range i.given { // Known early, these keep a wrong answer for a node from being accepted. Errors are reported below.
		switch {
		case i.has("node"):
		case g[0] == "vip":
			_ = a.SetAddress(g[1])
		case g[0] == "witness":
			_ = a.SetWitness(g[1])
		}
	}
	for _, o := range answerOptions {
		if asks && !i.has(o.Name) && (o.Name != "drbd" || !i.has("size")) {
			if err := i.ask(ctx, a, o.Name); err != nil {
				return nil, err
			}
		}
		for _, g := range i.given {
			if g[0] != o.Name {
				continue
			}
			if err := o.take(a, g[1]); err != nil {
				return nil, usageError("--%s: %v", o.Name, err)
			}
		}
	}
	if err := a.Check(); err != nil {
		return nil, usageError("%v", err)
	}
	if err := i.askPasswords(ctx, a); err != nil {
		return nil, err
	}
	if err := i.detect(ctx, a); err != nil {
		return a, err
	}
	if err := a.CheckTimings(); err != nil {
		return nil, usageError("--timings: %v", err)
	}
	return a, nil
}
