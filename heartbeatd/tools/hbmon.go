package tools

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/signal"
	"strconv"
	"strings"
	"time"

	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/heartbeatd/node/ctl"
	"example.org/classicha.git/heartbeatd/node/local"
	"example.org/classicha.git/heartbeatd/node/resource"
	"example.org/classicha.git/heartbeatd/node/state"
	"example.org/classicha.git/heartbeatd/status/overview"
	"example.org/classicha.git/heartbeatd/tools/hbmonview"
	"example.org/classicha.git/internal/getopt"
	"example.org/classicha.git/internal/screen"

	"golang.org/x/sys/unix"
)

// Exit codes of hb_mon.
const (
	hbmonFine       = 0
	hbmonNotRunning = 1
	hbmonUsage      = 2
)

var hbmonTable = getopt.Table{
	{Letter: '1', Name: "once", Help: "print the status once: a summary, then the format of crm_mon -1"},
	{Letter: '1', Name: "one-shot", Hidden: true},
	{Letter: 'v', Name: "verbose", Help: "show detailed tables, live or with -1"},
	{Letter: 's', Name: "status", Help: "print only the summary, with the exit code of a Nagios plugin"},
	{Letter: 'j', Name: "json", Help: "print the status once as one line of JSON"},
	{Name: "html", Value: "FILE", Help: "write the status to FILE as an HTML page"},
	{Name: "metrics", Help: "print the Prometheus metrics once"},
	{Letter: 'w', Name: "watch", Help: "with -j or --html: repeat at every change, until interrupted"},
	{Letter: 'c', Name: "counters", Help: "also show counters (dropped messages, retransmissions ...)"},
	{Letter: 'i', Name: "interval", Value: "SEC", Help: "refresh the live display at least this often [2], or the page [30]"},
	{Letter: 'C', Name: "colour", Value: "WHEN", Of: "auto|always|never", Help: "auto, always or never [auto]"},
	{Letter: 'C', Name: "color", Value: "WHEN", Of: "auto|always|never", Hidden: true},
	{Letter: 'h', Name: "help", Help: "show this help"},
	{Name: "socket", Value: "PATH", Help: "control socket [" + config.ControlSocket + "]"},
	{Letter: 'r', Hidden: true}, {Letter: 'f', Hidden: true}, {Letter: 'n', Hidden: true}, {Letter: 'A', Hidden: true},
}

var hbmonUsageText = `usage: hb mon [-1 [-v] | -s | -j [-w] | --metrics | --html=FILE [-w]] [-c] [-i SECONDS] [-C WHEN]
Shows the cluster status as this node sees it: nodes, links, resource groups and problems.

` + hbmonTable.Help(24) + `  -r -f -n -A           ignored; accepted for compatibility with crm_mon

Without -1, -s, -j, --metrics or --html, the display is live: q or Ctrl-C quits, v and c show or hide the
details and the counters, the arrow and page keys scroll, and Ctrl-L redraws the screen.
Exit code: 0 the status was shown; 1 heartbeat is not running or does not answer; 2 usage error.
With -s: 0 OK or BUSY, 1 WARNING, 2 CRITICAL, 3 unknown or usage error.
`

// hbmonOptions is the command line.
type hbmonOptions struct {
	once, status, json, watch, counters, metrics bool

	verbose bool // tables
	crm     bool // called as crm_mon is

	html     string        // file of the page
	interval time.Duration // 0: not said
	colour   string
	socket   string
}

// HbMon is hb_mon; args is without the program's name. It returns the exit code.
func HbMon(args []string, stdin *os.File, stdout, stderr io.Writer) int {
	o, exit, done := hbmonParse(args, stdout, stderr)
	if done {
		return exit
	}
	out, _ := stdout.(*os.File)
	onTerminal := screen.IsTerminal(out) && os.Getenv("TERM") != "dumb"
	colour := o.colour == "always" || (o.colour == "auto" && onTerminal && os.Getenv("NO_COLOR") == "")
	switch {
	case o.status:
		return hbmonStatus(o, stdout)
	case o.metrics:
		return hbmonMetrics(o, stdout, stderr)
	case o.html != "":
		ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, unix.SIGTERM)
		defer stop()
		return hbmonHTML(ctx, o, stderr)
	case o.json:
		return hbmonJSON(o, stdout, stderr)
	case o.once, !onTerminal, !screen.IsTerminal(stdin):
		return hbmonOnce(o, colour, out, stdout, stderr)
	}
	return hbmonLive(o, colour, stdin, out, stderr)
}

func hbmonParse(args []string, stdout, stderr io.Writer) (o hbmonOptions, exit int, done bool) {
	o = hbmonOptions{colour: "auto", socket: config.ControlSocket}
	p := hbmonTable.Parse("hb mon", args)
	p.Stderr = stderr
	bad := func(format string, a ...any) (hbmonOptions, int, bool) {
		if format != "" {
			_, _ = fmt.Fprintf(stderr, "hb mon: "+format+"\n", a...)
		}
		_, _ = fmt.Fprintln(stderr, "Try 'hb mon --help'.")
		if hbmonIsPlugin(args) {
			return o, pluginUnknown, true
		}
		return o, hbmonUsage, true
	}
	for opt, ok := p.Next(); ok; opt, ok = p.Next() {
		switch {
		case opt.Err != nil:
			return bad("")
		case opt.Short == '1':
			o.once = true
		case opt.Short == 'v':
			o.verbose = true
		case opt.Short == 'r', opt.Short == 'f', opt.Short == 'n', opt.Short == 'A':
			o.crm = true
		case opt.Short == 's':
			o.status = true
		case opt.Long == "html":
			if o.html = opt.Arg; o.html == "" {
				return bad("--html needs a file name")
			}
		case opt.Long == "metrics":
			o.metrics = true
		case opt.Short == 'j':
			o.json = true
		case opt.Short == 'w':
			o.watch = true
		case opt.Short == 'c':
			o.counters = true
		case opt.Short == 'h':
			io.WriteString(stdout, hbmonUsageText)
			return o, hbmonFine, true
		case opt.Short == 'i':
			n, err := strconv.ParseFloat(opt.Arg, 64)
			if err != nil || !(n >= 0.1 && n <= 3600) {
				return bad("%q is not a valid interval; use 0.1 to 3600 seconds", opt.Arg)
			}
			o.interval = time.Duration(n * float64(time.Second))
		case opt.Short == 'C':
			if opt.Arg != "auto" && opt.Arg != "always" && opt.Arg != "never" {
				return bad("%q is not a valid colour mode; use auto, always or never", opt.Arg)
			}
			o.colour = opt.Arg
		case opt.Long == "socket":
			o.socket = opt.Arg
		}
	}
	switch {
	case len(p.Operands()) > 0:
		return bad("unexpected argument %q", p.Operands()[0])
	case o.once && o.json:
		return bad("-1 and -j cannot be combined")
	case o.status && (o.once || o.json || o.html != ""), o.html != "" && (o.once || o.json):
		return bad("only one of -1, -s, -j and --html is allowed")
	case o.metrics && (o.once || o.json || o.status || o.html != ""):
		return bad("--metrics cannot be combined with -1, -s, -j or --html")
	case o.watch && !o.json && o.html == "":
		return bad("-w needs -j or --html")
	}
	return o, 0, false
}

func hbmonOnce(o hbmonOptions, colour bool, out *os.File, stdout, stderr io.Writer) int {
	v, err := ctl.View(context.Background(), o.socket)
	if err != nil {
		if o.crm { // check_crm and its copies read nothing else
			_, _ = fmt.Fprintf(stdout, "Connection to cluster failed: %s\n", hbmonSentence(o, err))
		}
		return hbmonFail(o, err, stderr)
	}
	text, width := "", 0
	if o.verbose || o.counters {
		width = hbmonWidth(out)
		// Not cut: a pipe may go to grep, and a terminal can wrap a long word.
		text = screen.Encode(hbmonview.Render(v, hbmonview.Options{Width: width, Counters: o.counters, Zone: time.Local}), 0, colour)
	} else {
		text = hbmonview.Classic(v, hbmonview.ClassicOptions{Colour: colour, Zone: time.Local, Agent: resource.AgentOf})
	}
	text += screen.Encode(restartLines(pendingRestarts(localDaemons(o.socket)), v, width), 0, colour)
	if _, err := io.WriteString(stdout, text); err != nil {
		return hbmonNotRunning
	}
	return hbmonFine
}

func hbmonWidth(out *os.File) int {
	width := 0
	if screen.IsTerminal(out) {
		width, _ = screen.SizeOf(out)
	} else if n, err := strconv.Atoi(os.Getenv("COLUMNS")); err == nil && n > 0 {
		width = n
	}
	if width <= 0 {
		width = 80
	}
	return width
}

func hbmonJSON(o hbmonOptions, stdout, stderr io.Writer) int {
	ctx := context.Background()
	c, err := ctl.Dial(ctx, o.socket)
	if err != nil {
		return hbmonFail(o, err, stderr)
	}
	defer c.Close()
	var restarts restartCache
	once := errors.New("one line is enough")
	err = c.Watch(ctx, 0, func(line []byte, v cluster.View) error {
		if _, err := stdout.Write(withRestarts(line, withRemedies(restarts.get(o.socket), v))); err != nil {
			return errHbmonOutput
		}
		if !o.watch {
			return once
		}
		return nil
	})
	switch {
	case errors.Is(err, once), errors.Is(err, errHbmonOutput):
		return hbmonFine // the reader of a pipe has enough, too
	}
	return hbmonFail(o, err, stderr)
}

var errHbmonOutput = errors.New("the output was closed")

func hbmonFail(o hbmonOptions, err error, stderr io.Writer) int {
	_, _ = fmt.Fprintf(stderr, "hb mon: %s\n", hbmonSentence(o, err))
	return hbmonNotRunning
}

// hbmonSentence says why there is no view. The original has no control socket,
// so a running heartbeat without one is most likely that.
func hbmonSentence(o hbmonOptions, err error) string {
	if !errors.Is(err, ctl.ErrNotRunning) {
		return err.Error()
	}
	if hbmonOriginal(o) {
		if pid, s := state.CheckPID(config.PIDFile); s == state.Running {
			return fmt.Sprintf("heartbeat is running on this machine (pid %d), but %s does not exist: it is still starting, or it is the original Heartbeat; try cl_status", pid, o.socket)
		}
	}
	if o.socket == config.ControlSocket {
		if pid := local.BootWait(os.DirFS("/proc")); pid != "" {
			return hbmonAdvice(local.Cause(err, o.socket, config.HADir))
		}
	}
	return ctl.ErrNotRunning.Error()
}

// hbmonAdvice puts a cause and its steps on one line, with each command in quotes.
func hbmonAdvice(cause overview.Problem) string {
	text := cause.Text + "."
	for _, step := range cause.Next {
		text += " " + step.Sentence()
		if step.Command != "" {
			text += ` "` + strings.ReplaceAll(step.Command, " && ", `" and "`) + `"`
		}
	}
	return text
}

// hbmonUnknown is the status while there is no view.
func hbmonUnknown(o hbmonOptions, err error) overview.Status {
	cause := local.Cause(err, o.socket, config.HADir)
	return overview.Unknown(cause.Subject, time.Now(), cause)
}
