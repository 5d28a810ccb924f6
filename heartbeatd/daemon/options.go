package daemon

import (
	"fmt"
	"io"

	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/internal/getopt"
	"example.org/classicha.git/internal/release"
)

// version is what -V prints and clients are told: the release whose behaviour,
// messages and wire we have. Programs of others compare it.
const version = config.Version + " (node: 958e11be8686759f1b99204c17812f2c2633b169)"

// ownVersion names ours beside it.
func ownVersion() string { return release.Line("heartbeatd", "Heartbeat "+config.Version) }

// Versions is the answer of --version: the line of -V, and ours.
func Versions() string { return version + "\n" + ownVersion() }

// command is what heartbeat was asked to do.
type command uint8

const (
	cmdStart command = iota
	cmdStatus
	cmdKill
	cmdReload
	cmdVersion  // -V
	cmdVersions // --version
	cmdDefaults
	cmdHelp
)

// options are those of the heartbeat command (heartbeat-config 6).
type options struct {
	command    command
	debug      int    // -d, counted
	wiki       bool   // -W
	dump       bool   // -v
	noRealtime bool   // -l
	noManage   bool   // -M
	foreground bool   // -f
	restart    bool   // -R: the daemon executed itself again
	held       string // -C

	handover *handover     // from the previous incarnation, with -R; nil if there is none
	crashed  *configSource // These files were in use when the previous daemon crashed. It may be nil.
}

const usageText = `
Usage: heartbeat [-dDkMrRsvWlVf] [-C Current-resource-state]
	-C only valid with -R
	-r is mutually exclusive with -R
`

// Options are those of the daemon. Another program goes by the letters, and by the usage text above.
var Options = getopt.Table{
	{Letter: 'f', Help: "stay in the foreground"},
	{Letter: 'd', Help: "raise the debug level by one (may be repeated)"},
	{Letter: 'l', Help: "do not use real-time priority"},
	{Letter: 'M', Help: "do not manage resources"},
	{Letter: 'v', Help: "log the configuration at startup"},
	{Letter: 's', Help: "report whether the daemon is running"},
	{Letter: 'k', Help: "stop the daemon and wait until it has exited"},
	{Letter: 'r', Help: "reload the configuration, or start the daemon if it is not running"},
	{Letter: 'D', Help: "print the default values"},
	{Letter: 'W', Help: "with -D: print them as a wiki table"},
	{Letter: 'V', Help: "print the Heartbeat version that heartbeatd is compatible with"},
	{Name: "version", Help: "print the version of heartbeatd as well"},
	{Name: "help", Help: "show this help"},
	{Letter: 'R', Hidden: true}, {Letter: 'C', Value: "CLASS", Hidden: true}, // for the daemon itself
}

// parseOptions returns false after it has printed what is wrong; the exit code is then 2.
func parseOptions(prog string, args []string, stderr io.Writer) (options, bool) {
	var o options
	fail := func() (options, bool) {
		fmt.Fprint(stderr, usageText)
		return o, false
	}
	p := Options.Parse(prog, args)
	p.Stderr = stderr
	bad, reload := false, false
	for opt, ok := p.Next(); ok; opt, ok = p.Next() {
		if opt.Err != nil {
			bad = true
			continue
		}
		switch opt.Long {
		case "version":
			o.command = cmdVersions
		case "help":
			o.command = cmdHelp
		}
		switch opt.Short {
		case 'd':
			o.debug++
		case 'D':
			o.command = cmdDefaults
		case 'k':
			o.command = cmdKill
		case 's':
			o.command = cmdStatus
		case 'r':
			o.command, reload = cmdReload, true
		case 'V':
			o.command = cmdVersion
		case 'M':
			o.noManage = true
		case 'R':
			o.restart = true
		case 'v':
			o.dump = true
		case 'W':
			o.wiki = true
		case 'l':
			o.noRealtime = true
		case 'f':
			o.foreground = true
		case 'C':
			switch opt.Arg {
			case "none", "local", "foreign", "all":
				o.held = opt.Arg
			default:
				bad = true
			}
		}
	}
	if bad || o.held != "" && !o.restart || o.restart && reload {
		return fail()
	}
	return o, true
}

// again are the options with which the daemon executes itself again: as it was
// called, with the class that it holds.
func (o options) again(held string) []string {
	args := []string{"-R", "-C", held}
	for range o.debug {
		args = append(args, "-d")
	}
	for _, f := range []struct {
		set  bool
		word string
	}{{o.noManage, "-M"}, {o.noRealtime, "-l"}, {o.foreground, "-f"}, {o.dump, "-v"}} {
		if f.set {
			args = append(args, f.word)
		}
	}
	return args
}

var helpText = `Usage: heartbeatd [-f] [-d] [-l] [-M] [-v]     run the daemon
       heartbeatd -s | -k | -r                 show its status; stop it; reload or start it
       heartbeatd --check [-C DIR]             check the configuration without starting anything
       heartbeatd -D [-W] | -V | --version     print the defaults; the compatible Heartbeat version; both versions
       heartbeatd --witness [[ADDRESS:]PORT]   run a witness (tie-breaker) for two-node clusters
       heartbeatd --install | --uninstall      install or remove this program with its links, scripts and units
       heartbeatd COMMAND [ARGUMENT...]        run one of the commands, such as hb status

` + Options.Help(17) + `
The configuration is in /etc/ha.d: ha.cf, haresources, authkeys, and haext.cf if it exists.
To operate a cluster, run hb: it shows the status and lists its verbs, such as hb init, hb check and hb move.
`
