package tools

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"os/signal"
	"path/filepath"
	"slices"
	"strings"

	"example.org/classicha.git/heartbeatd/internal/admin/host"
	"example.org/classicha.git/heartbeatd/internal/admin/run"

	"golang.org/x/sys/unix"

	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/heartbeatd/config/sysenv"
	"example.org/classicha.git/heartbeatd/internal/audit"
	"example.org/classicha.git/heartbeatd/remote"
	"example.org/classicha.git/heartbeatd/setup"
	"example.org/classicha.git/internal/getopt"
	"example.org/classicha.git/internal/redact"
)

// answerOptions describe the cluster. They are taken in this order, because each may refer to those before it.
var answerOptions = []struct {
	getopt.Row
	take func(a *setup.Answers, s string) error
}{
	{getopt.Row{Name: "node", Value: "NAME=ADDRESS", Help: "a node; the first has the data; USER@NAME logs in with sudo"}, (*setup.Answers).AddNode},
	{getopt.Row{Name: "vip", Value: "IP/BITS", Help: "the virtual IP, optionally with /INTERFACE, or none"}, (*setup.Answers).SetAddress},
	{getopt.Row{Name: "service", Value: "NAME", Help: "a systemd unit or resource script; repeat in start order"}, (*setup.Answers).AddService},
	{getopt.Row{Name: "drbd", Value: "DISK[:DIR,...]", Help: "mirror DISK and keep the data directories on it"}, (*setup.Answers).SetDisk},
	{getopt.Row{Name: "replication", Value: "NAME=ADDRESS", Help: "a node's address on the replication link"}, (*setup.Answers).SetReplication},
	{getopt.Row{Name: "encrypt", Value: "yes|no", Help: "encrypt heartbeats and replication (default: yes)"}, (*setup.Answers).SetEncrypt},
	{getopt.Row{Name: "gateway", Value: "ADDRESS", Help: "the router that the active node must reach, or none"}, (*setup.Answers).SetGateway},
	{getopt.Row{Name: "fence", Value: "DEVICE", Help: "a fence device, as NODE=AGENT:NAME=VALUE,..."}, (*setup.Answers).AddDevice},
	{getopt.Row{Name: "witness", Value: "HOST", Help: "a tie-breaker: a third host, or a bucket as in\n's3://BUCKET/PREFIX endpoint=URL secrets=FILE'"}, (*setup.Answers).SetWitness},
	{getopt.Row{Name: "timings", Value: "normal|slow", Help: "slow tolerates pauses of a virtual machine"}, (*setup.Answers).SetTimings},
	{getopt.Row{Name: "alert", Value: "TARGET", Help: "a mail address or program that receives alerts"}, (*setup.Answers).AddAlert},
	{getopt.Row{Name: "group", Value: "LINE", Help: "an additional line for haresources"}, (*setup.Answers).AddGroup},
	{getopt.Row{Name: "set", Value: "LINE", Help: "a line for ha.cf or haext.cf"}, (*setup.Answers).Set},
}

func allInitOptions() (all getopt.Table) {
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

var initUsageText = `usage: hb_init [OPTION]...
       hb_init --join=HOST [-y] [-d DIR]
Sets up a new cluster. Run it as root on the node that has the data; it reaches the peer with ssh.
It writes ha.cf, haresources, authkeys, haext.cf and drbd.conf. With --apply it also creates the mirror,
copies the service's data onto it and starts the cluster. Without options it asks questions.
If a run was interrupted, repeat the command or run hb_init --apply.

` + allInitOptions().Help(32) + `
It never replaces the files of a running cluster. Any other existing file is kept as FILE.DATE.
Exit code: 0 done; 1 refused or failed; 2 wrong usage.
`

// Exit codes of hb_init.
const (
	initDone  = 0
	initNot   = 1
	initUsage = 2
)

// initializing is one call of hb_init.
type initializing struct {
	dir, systemDir     string // where the files are written, and the directory that heartbeat reads
	yes, person, apply bool
	preview            bool
	overwrite          []string
	given              [][2]string // the answerOptions of the command line: name and value
	stdin              io.Reader
	in                 *bufio.Reader
	stdout, stderr     io.Writer
	ctx                context.Context
	session            *run.Session // All steps share it, so that ssh asks for a password only once.

	logins map[string]string // ssh reaches each peer by this name.

	earlier, replies map[string]string // the answers of a dialogue whose setup failed, and of this one, by question

	joins   bool                   // --join was given.
	resumes bool                   // The mirror, if it is up, belongs to the unfinished setup that this call corrects.
	closed  map[string]fs.FileMode // with --join: the permissions that each file lacks on the other node
}

// HbInit is hb_init. dir is the directory that heartbeat reads. It returns the exit code.
func HbInit(args []string, dir string, stdin io.Reader, stdout, stderr io.Writer) int {
	i := &initializing{dir: dir, systemDir: dir, person: isPerson(stdin), stdin: stdin, in: bufio.NewReader(stdin), stdout: stdout, stderr: stderr}
	join := ""
	p := allInitOptions().Command("hb_init", initUsageText, releasedAbbreviations(args), stdout, stderr)
	for o := range p.Options {
		switch {
		case o.Arg == "" && (o.Short == 'd' || o.Long == "join"): // a variable that is not set must not mean the files in use
			return i.fail(initUsage, errors.New("the argument of -d or --join is empty; give a name, or omit the option"))
		case o.Short == 'd':
			i.dir = o.Arg
		case o.Short == 'y':
			i.yes = true
		case o.Short == 'n':
			i.apply, i.preview = true, true
		case o.Long == "apply":
			i.apply = true
		case o.Long == "overwrite":
			i.overwrite = append(i.overwrite, o.Arg)
		case o.Long == "join":
			join = o.Arg
		default:
			i.given = append(i.given, [2]string{o.Long, o.Arg})
		}
	}
	if p.Done {
		return p.Exit
	}
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, unix.SIGTERM, unix.SIGHUP)
	defer stop()
	network := host.Open(i.dir, i.person)
	defer network.Close()
	i.ctx, i.session = ctx, run.New(network, i.dir, run.Options{In: stdin, Out: stdout})
	switch words := p.Operands(); {
	case len(words) > 0 && i.has("fence"): // It may be the rest of a password.
		return i.fail(initUsage, errors.New(`unexpected argument; if a fence password contains a space, quote it twice, as in --fence='...,password="a b"'`))
	case len(words) > 0 && i.has("witness") && strings.Contains(words[0], "="):
		return i.fail(initUsage, errors.New(`unexpected argument; quote a bucket together with its options, as in --witness='s3://BUCKET/PREFIX endpoint=URL secrets=/PATH'`))
	case len(words) > 0:
		return i.fail(initUsage, fmt.Errorf("unexpected argument %q; name a node with --node=%[1]s=ADDRESS, or a service with --service=%[1]s", words[0]))
	case join != "" && len(i.given) > 0:
		return i.fail(initUsage, fmt.Errorf("--join copies the whole configuration from %s; remove --%s", join, i.given[0][0]))
	case i.apply && (join != "" || !i.usual()):
		return i.fail(initUsage, fmt.Errorf("--apply sets up a new cluster in %s, and cannot be combined with --join or -d", dir))
	case join != "":
		i.joins = true
		return i.join(join)
	}
	return i.run()
}

// releasedAbbreviations keeps the meaning of abbreviations that later options have made ambiguous.
func releasedAbbreviations(args []string) []string {
	args = slices.Clone(args)
	for n, arg := range args {
		short, _, _ := strings.Cut(arg, "=")
		if long := map[string]string{"--g": "--group", "--dr": "--drbd"}[short]; long != "" {
			args[n] = long + arg[len(short):]
		}
	}
	return args
}

// usual reports that the files go to the directory that heartbeat reads.
func (i *initializing) usual() bool { return filepath.Clean(i.dir) == filepath.Clean(i.systemDir) }

func (i *initializing) has(option string) bool {
	return slices.ContainsFunc(i.given, func(g [2]string) bool { return g[0] == option })
}

func (i *initializing) say(format string, args ...any) {
	_, _ = fmt.Fprintf(i.stdout, format+"\n", args...)
}

func (i *initializing) fail(code int, err error) int {
	_, _ = fmt.Fprintf(i.stderr, "hb_init: %s\n", redact.Text(err.Error()))
	return code
}

// agrees asks a question that only a clear yes answers with yes.
func (i *initializing) agrees(question string) bool {
	_, _ = fmt.Fprintf(i.stdout, "%s [y/N] ", question)
	answer, _ := readAnswer(i.ctx, i.in)
	return isYes(answer)
}

// run continues the recorded setup, or begins a new one.
func (i *initializing) run() int {
	offer := i.person && !i.yes && i.usual() // An operator at a terminal is offered the steps without --apply.
	if i.apply {
		if os.Geteuid() != 0 {
			return i.fail(initNot, errors.New("--apply must be run as root"))
		}
		if !i.yes && !i.person && !i.preview {
			return i.fail(initUsage, errors.New("there is no terminal to ask for confirmation; add -y"))
		}
	}
	old, err := i.loadRecord()
	i.loadReplies()
	switch {
	case err != nil && i.apply:
		return i.fail(initNot, err)
	case i.continues(old) && (i.apply || offer && old.begun()) && !i.wantsCorrection(old):
		return i.bringUp(old, nil)
	}
	if reason := heartbeatInUse(); reason != "" && i.usual() && !i.apply { // Do not ask questions in vain.
		return i.fail(initNot, refuseInUse(reason))
	}
	a, code := i.answers()
	if a == nil {
		return code
	}
	record := i.newRecord(a, old)
	if i.apply || old.begun() {
		if err := i.mayReplace(old, record); err != nil {
			return i.fail(initNot, err)
		}
		i.keepSecrets(a, old)
		i.resumes = offer
	}
	files := a.Files()
	if err := understood(files, a.Nodes[0].Name); err != nil {
		return i.fail(initUsage, err)
	}
	i.warnOfGaps(a)
	i.say("%s", a.ExpectedOutage())
	if i.apply {
		return i.bringUp(record, files)
	}
	if code := i.put(files, strings.Join(a.Names(), " and ")); code != initDone {
		return code
	}
	if i.usual() {
		if err := i.saveRecord(record); err != nil {
			return i.fail(initNot, err)
		}
	}
	if offer && os.Geteuid() == 0 && i.isFirst(record.Job) && hasSystemd() {
		return i.bringUp(record, nil)
	}
	if i.usual() {
		Check(i.dir, i.stdout, i.stderr)
	}
	i.nextSteps(record.Job)
	return initDone
}

// answers collects the answers from the options, the operator and this machine. If that fails, it returns an exit code.
func (i *initializing) answers() (*setup.Answers, int) {
	a := new(setup.Answers)
	if i.usual() { // With -d the files may be for other machines.
		a.Layout = audit.System(sysenv.Env(i.dir).Hostname, i.dir, nil).Layout
	}
	// The nodes, or every resource, are missing.
	nodes := len(slices.DeleteFunc(slices.Clone(i.given), func(g [2]string) bool { return g[0] != "node" }))
	asks := i.person && (nodes == 0 || !slices.ContainsFunc([]string{"vip", "service", "drbd", "group"}, i.has))
	for _, g := range i.given { // Known early, these keep a wrong answer for a node from being accepted. Errors are reported below.
		switch {
		case nodes > 0:
		case g[0] == "vip":
			_ = a.SetAddress(g[1])
		case g[0] == "witness":
			_ = a.SetWitness(g[1])
		}
	}
	for _, o := range answerOptions {
		if asks && !i.has(o.Name) {
			if err := i.ask(a, o.Name); err != nil {
				return nil, i.fail(initNot, err)
			}
		}
		for _, g := range i.given {
			if g[0] != o.Name {
				continue
			}
			if err := o.take(a, g[1]); err != nil {
				return nil, i.fail(initUsage, fmt.Errorf("--%s: %w", o.Name, err))
			}
		}
	}
	if err := a.Check(); err != nil {
		return nil, i.fail(initUsage, err)
	}
	if err := i.askPasswords(a); err != nil {
		return nil, i.fail(initNot, err)
	}
	i.detect(a)
	return a, initDone
}

// join takes the files of another node.
func (i *initializing) join(host string) int {
	if err := remote.CheckHost(host); err != nil {
		return i.fail(initUsage, err)
	}
	shell := remote.Open(i.person)
	defer shell.Close()
	set, err := shell.Read(i.ctx, host, i.systemDir)
	if err != nil {
		return i.fail(initNot, err)
	}
	ha := set.Find(config.HACfName)
	if ha == nil || set.Find(config.AuthkeysName) == nil {
		return i.fail(initNot, fmt.Errorf("%s has no configuration yet; run hb_init there first, or run it here without --join", host))
	}
	own := sysenv.Env(i.systemDir).Hostname
	c, _ := config.ParseHA(ha.Path, ha.Data, config.Env{Hostname: own})
	if !slices.Contains(c.Nodes, strings.ToLower(own)) {
		return i.fail(initNot, fmt.Errorf("%s is not a node in the ha.cf of %s (its nodes are %s); add \"node %[1]s\" there and try again", own, host, strings.Join(c.Nodes, ", ")))
	}
	var files []setup.File
	i.closed = map[string]fs.FileMode{}
	for _, f := range set {
		files = append(files, setup.File{Name: f.Name, Text: string(f.Data)})
		i.closed[f.Name] = fs.ModePerm &^ f.Mode
		if f.ACL {
			i.closed[f.Name] |= 0o077
		}
	}
	if code := i.put(files, strings.Join(c.Nodes, " and ")); code != initDone {
		return code
	}
	Check(i.dir, i.stdout, i.stderr)
	i.say("Only the cluster's files were copied. To set up the services and mirrors of this node, run on %s: hb node add %s", host, own)
	return initDone
}
