package tools

import (
	"bufio"
	"context"
	"crypto/rand"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"os/signal"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"time"

	"golang.org/x/sys/unix"

	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/heartbeatd/config/sysenv"
	"example.org/classicha.git/heartbeatd/daemon/state"
	"example.org/classicha.git/heartbeatd/remote"
	"example.org/classicha.git/heartbeatd/setup"
	"example.org/classicha.git/internal/getopt"
	"example.org/classicha.git/internal/redact"
)

var initOptions = getopt.Table{
	{Name: "group", Value: "LINE", Help: "a further line of haresources"},
	{Name: "set", Value: "LINE", Help: "a line of ha.cf or haext.cf as you want it"},
	{Name: "join", Value: "HOST", Of: "NODE", Help: "take the configuration of HOST, which is a node already"},
	{Letter: 'd', Name: "dir", Value: "DIR", Help: "write it to DIR [" + config.HADir + "]"},
	{Letter: 'y', Name: "yes", Help: "do not ask before it is written"},
	{Letter: 'h', Name: "help", Help: "this text"},
}

var initUsageText = `usage: hb_init [--node NAME=ADDRESS]... [--vip IP/MASK[/NIC]] [--service NAME]... [--drbd DISK:MOUNT]
               [--fence [NODE=]TYPE:PARAMETERS]... [--witness HOST] [--group LINE]... [--set LINE]... [-y] [-d DIR]
       hb_init --join HOST [-y]
Writes the first configuration of a cluster: ha.cf, haresources, authkeys, haext.cf, and drbd.conf for a
mirrored disk. It asks for what is missing: six questions. The first node serves when all is well.

` + initOptions.Help(20) + `
An existing file is kept as FILE.DATE. Exit code: 0 written; 1 not written; 2 wrong usage.
`

// Exit codes of hb_init.
const (
	initDone  = 0
	initNot   = 1
	initUsage = 2
)

// question is an option, and what it is asked for with.
type question struct {
	option, text string
	needed       bool
	take         func(a *setup.Answers, s string) error
}

var questions = []question{
	{"node", "The two machines, as NAME=ADDRESS NAME=ADDRESS; the first one serves when all is well", true, (*setup.Answers).AddNode},
	{"vip", "The address of the service, which moves with it, as 10.0.0.3/24", false, (*setup.Answers).SetAddress},
	{"service", "Its services in the order of their start: scripts or units, such as mysql apache2", false, (*setup.Answers).AddService},
	{"drbd", "A disk that both machines have and that is to be mirrored, as /dev/sdb1:/data", false, (*setup.Answers).SetDisk},
	{"fence", "How each machine is reset, as serv-a=fence_ipmilan:ip=10.0.1.1,username=admin,password=secret", false, (*setup.Answers).AddDevice},
	{"witness", "A third machine that decides when the two lose each other", false, (*setup.Answers).SetWitness},
}

// lines are options that nobody is asked for.
var lines = []question{
	{option: "group", take: (*setup.Answers).AddGroup},
	{option: "set", take: (*setup.Answers).Set},
}

// allInitOptions are also those that answer the questions.
func allInitOptions() getopt.Table {
	all := slices.Clone(initOptions)
	for _, q := range questions {
		all = append(all, getopt.Row{Name: q.option, Value: "ANSWER", Help: q.text})
	}
	return all
}

// initializing is one call of hb_init.
type initializing struct {
	dir            string
	usual          bool // it is the directory that heartbeat reads
	yes, person    bool
	in             *bufio.Reader
	stdout, stderr io.Writer
	ctx            context.Context

	closed map[string]fs.FileMode // with --join: the permissions that each file lacks on the other node
}

// HbInit is hb_init. dir is the directory that heartbeat reads. It returns the exit code.
func HbInit(args []string, dir string, stdin io.Reader, stdout, stderr io.Writer) int {
	i := &initializing{dir: dir, usual: true, person: isPerson(stdin), in: bufio.NewReader(stdin), stdout: stdout, stderr: stderr}
	var given [][2]string
	join := ""
	p := allInitOptions().Command("hb_init", initUsageText, args, stdout, stderr)
	for o := range p.Options {
		switch {
		case o.Arg == "" && (o.Short == 'd' || o.Long == "join"): // a variable that is not set must not mean the files in use
			return i.fail(initUsage, errors.New("-d or --join is empty; write a name behind it, or leave it out"))
		case o.Short == 'd':
			i.dir, i.usual = o.Arg, filepath.Clean(o.Arg) == filepath.Clean(dir)
		case o.Short == 'y':
			i.yes = true
		case o.Long == "join":
			join = o.Arg
		default:
			given = append(given, [2]string{o.Long, o.Arg})
		}
	}
	if p.Done {
		return p.Exit
	}
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, unix.SIGTERM, unix.SIGHUP)
	defer stop()
	i.ctx = ctx
	if words := p.Operands(); len(words) > 0 {
		return i.fail(initUsage, fmt.Errorf("unexpected argument %q; a machine is named with --node %[1]s=ADDRESS, a service with --service %[1]s", words[0]))
	}
	if join != "" {
		if len(given) > 0 {
			return i.fail(initUsage, fmt.Errorf("--join %s: its configuration says all; leave out --%s", join, given[0][0]))
		}
		return i.join(join)
	}
	var a setup.Answers
	for _, q := range slices.Concat(questions, lines) { // nodes first: the others are compared with them
		for _, g := range given {
			if g[0] != q.option {
				continue
			}
			if err := q.take(&a, g[1]); err != nil {
				return i.fail(initUsage, fmt.Errorf("--%s: %w", q.option, err))
			}
		}
	}
	if i.person && a.Incomplete() && len(a.Nodes) != 1 { // no question mends half of an answer
		if err := i.ask(&a, given); err != nil {
			return i.fail(initNot, err)
		}
	}
	if err := a.Check(); err != nil {
		return i.fail(initUsage, err)
	}
	return i.write(&a)
}

func (i *initializing) fail(code int, err error) int {
	_, _ = fmt.Fprintf(i.stderr, "hb_init: %s\n", redact.Text(err.Error()))
	return code
}

var errEnded = errors.New("interrupted; nothing was written")

// ask puts the questions that no option has answered. An answer that cannot be used gets its sentence, and the question comes again.
func (i *initializing) ask(a *setup.Answers, given [][2]string) error {
	for n, q := range questions {
		if slices.ContainsFunc(given, func(g [2]string) bool { return g[0] == q.option }) {
			continue
		}
		_, _ = fmt.Fprintf(i.stdout, "%d of %d. %s", n+1, len(questions), q.text)
		if !q.needed {
			_, _ = io.WriteString(i.stdout, " (nothing: none)")
		}
		for before := *a; ; *a = before {
			_, _ = io.WriteString(i.stdout, "\n> ")
			line, ok := readAnswer(i.ctx, i.in)
			if !ok {
				_, _ = fmt.Fprintln(i.stdout)
				return errEnded
			}
			var err error
			for _, s := range splitAnswer(q.option, line) {
				err = errors.Join(err, q.take(a, s))
			}
			if q.needed && err == nil && len(a.Nodes) < 2 {
				err = errors.New("a cluster has two machines; name both, with a blank between them")
			}
			if err == nil {
				break
			}
			_, _ = fmt.Fprint(i.stdout, redact.Text(err.Error()))
		}
	}
	return nil
}

// splitAnswer has one word for each machine, service or device.
func splitAnswer(option, line string) []string {
	if line = strings.TrimSpace(line); line == "" {
		return nil
	}
	if option == "vip" || option == "drbd" || option == "witness" {
		return []string{line}
	}
	return strings.Fields(line)
}

// write completes the answers with what this machine knows, shows the files, and writes them.
func (i *initializing) write(a *setup.Answers) int {
	a.Keys = newKeys(1)
	secret := make([]byte, secretBytes)
	_, _ = rand.Read(secret)
	a.Secret = hex.EncodeToString(secret)
	guess := ""
	if a.Links = linksOf(a.Nodes); len(a.Links) == 0 && !a.HasMedia() {
		a.Links, guess = []string{"eth0"}, "eth0 is a guess: this machine has none of these addresses; correct the line bcast in ha.cf"
	}
	files := a.Files()
	if err := understood(files, a.Nodes[0].Name); err != nil {
		return i.fail(initUsage, err)
	}
	var names []string
	for _, n := range a.Nodes {
		names = append(names, n.Name)
	}
	if code := i.put(files, strings.Join(names, " and ")); code != initDone {
		return code
	}
	if guess != "" {
		_, _ = fmt.Fprintln(i.stdout, guess)
	}
	others := names[1:]
	if host, _ := os.Hostname(); slices.Contains(names, strings.ToLower(host)) {
		others = slices.DeleteFunc(slices.Clone(names), func(n string) bool { return n == strings.ToLower(host) })
	}
	if i.usual {
		Check(i.dir, i.stdout, i.stderr)
	}
	_, _ = fmt.Fprintf(i.stdout, "next: ha_propagate %s; hb_check --peer all\n", strings.Join(others, " "))
	if a.Disk != "" {
		_, _ = fmt.Fprintln(i.stdout, "the disk: tutorial/first-mirror.md says how it gets its metadata and its first sync")
	}
	return initDone
}

// understood reads the files as heartbeat would.
func understood(files []setup.File, host string) error {
	text := map[string]config.File{}
	for _, f := range files {
		text[f.Name] = config.File{Name: f.Name, Data: []byte(f.Text), Mode: 0o600}
	}
	_, found := config.Load(config.Files{HA: text[config.HACfName], Authkeys: text[config.AuthkeysName], Haresources: text[config.HaresourcesName], Ext: text[config.ExtName]},
		config.Env{Hostname: host})
	if n := slices.IndexFunc(found, func(f config.Finding) bool { return f.Refuse || f.Level == config.Fail }); n >= 0 {
		return errors.New(found[n].Sentence())
	}
	return nil
}

// join takes the files of another node.
func (i *initializing) join(host string) int {
	if err := remote.CheckHost(host); err != nil {
		return i.fail(initUsage, err)
	}
	shell := remote.Open(i.person)
	defer shell.Close()
	set, err := shell.Read(i.ctx, host, i.dir)
	if err != nil {
		return i.fail(initNot, err)
	}
	ha := set.Find(config.HACfName)
	if ha == nil || set.Find(config.AuthkeysName) == nil {
		return i.fail(initNot, fmt.Errorf("%s has no configuration yet; run hb_init there first, or here without --join", host))
	}
	own := sysenv.Env(i.dir).Hostname
	c, _ := config.ParseHA(ha.Path, ha.Data, config.Env{Hostname: own})
	if !slices.Contains(c.Nodes, strings.ToLower(own)) {
		return i.fail(initNot, fmt.Errorf("%s is no node in ha.cf of %s (%s); add \"node %[1]s\" there, and try again", own, host, strings.Join(c.Nodes, ", ")))
	}
	var files []setup.File
	i.closed = map[string]fs.FileMode{}
	for _, f := range set {
		files = append(files, setup.File{Name: f.Name, Text: string(f.Data)})
		i.closed[f.Name] = fs.ModePerm &^ f.Mode
	}
	if code := i.put(files, strings.Join(c.Nodes, " and ")); code != initDone {
		return code
	}
	Check(i.dir, i.stdout, i.stderr)
	return initDone
}

// place is where a file belongs: those of DRBD stand beside the directory of heartbeat.
func (i *initializing) place(name string) string {
	if strings.HasPrefix(name, "drbd.") && i.usual {
		return filepath.Join(filepath.Dir(filepath.Clean(i.dir)), name)
	}
	return filepath.Join(i.dir, name)
}

// put shows the files, asks, and writes them. Old ones get the date behind their names.
func (i *initializing) put(files []setup.File, nodes string) int {
	var there []string
	for _, f := range files {
		if _, err := os.Lstat(i.place(f.Name)); !errors.Is(err, fs.ErrNotExist) {
			there = append(there, f.Name)
		}
	}
	if !i.yes && (i.usual || len(there) > 0) {
		if !i.person {
			return i.fail(initUsage, errors.New("there is no terminal to ask on; write -y to write the files without a question, or -d DIR for a new directory"))
		}
		for _, f := range files {
			text := config.RedactFile(f.Name, f.Text)
			if f.Name == config.AuthkeysName {
				text = "(secret, and not shown)\n"
			}
			_, _ = fmt.Fprintf(i.stdout, "# ==> %s\n%s", i.place(f.Name), text)
		}
		if len(there) > 0 {
			_, _ = fmt.Fprintf(i.stdout, "%s: there already; kept with the date behind the name\n", strings.Join(there, ", "))
		}
		_, _ = fmt.Fprint(i.stdout, "Write them? [y/N] ")
		if answer, _ := readAnswer(i.ctx, i.in); !isYes(answer) {
			return i.fail(initNot, errors.New("nothing was written"))
		}
	}
	date := time.Now().Format("20060102-150405")
	var names []string
	for _, f := range files {
		if err := replaceFile(i.place(f.Name), f, fileMode(f)&^i.closed[f.Name], date); err != nil {
			return i.fail(initNot, fmt.Errorf("%w; written so far: %s", err, strings.Join(append(names, "nothing else"), ", ")))
		}
		names = append(names, f.Name)
	}
	names[0] = i.place(names[0])
	_, _ = fmt.Fprintf(i.stdout, "%s: written for %s\n", strings.Join(names, "  "), nodes)
	return initDone
}

// deviceLine is a STONITH device with parameters, among which its password is.
var deviceLine = regexp.MustCompile(`(?m)^\s*stonith_host([ \t]+\S+){3}`)

// fileMode keeps a file with secrets from other users.
func fileMode(f setup.File) fs.FileMode {
	if f.Name == config.AuthkeysName || strings.HasPrefix(f.Name, "drbd.") || deviceLine.MatchString(f.Text) || config.HasSecrets(f.Name, f.Text) {
		return 0o600
	}
	return 0o644
}

func replaceFile(path string, f setup.File, mode fs.FileMode, date string) error {
	if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
		return err
	}
	err := os.Link(path, path+"."+date)
	for n := 1; errors.Is(err, fs.ErrExist); n++ { // twice in a second
		err = os.Link(path, fmt.Sprintf("%s.%s.%d", path, date, n))
	}
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return fmt.Errorf("%s cannot be kept: %w", path, err)
	}
	return state.WriteDurably(path, []byte(f.Text), mode)
}
