// Heartbeatd is one program with many names: the daemon, the commands of
// Heartbeat, and our own. It is called by a link (cl_status) or by its own name
// and the command's (heartbeatd cl_status).
package main

import (
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"

	"example.org/classicha.git/heartbeatd/admin/host"
	"example.org/classicha.git/heartbeatd/admin/verbs"
	"example.org/classicha.git/heartbeatd/catalog/fence"
	"example.org/classicha.git/heartbeatd/daemon"
	"example.org/classicha.git/heartbeatd/fencing/witness"
	"example.org/classicha.git/heartbeatd/network/hetzner"
	"example.org/classicha.git/heartbeatd/service/compose"
	"example.org/classicha.git/heartbeatd/service/hbservice"
	"example.org/classicha.git/heartbeatd/service/vm"
	"example.org/classicha.git/heartbeatd/tools"
	"example.org/classicha.git/heartbeatd/tools/drill"
	"example.org/classicha.git/heartbeatd/tools/rehearse/hbsim"
	"example.org/classicha.git/internal/screen"
)

// commands are the names that we can be called by. A function gets what follows the
// name and returns the exit code.
var commands = map[string]func(args []string) int{
	"hb":          nil, // init sets it.
	"cl_status":   func(a []string) int { return tools.ClStatus(a, os.Stdout, os.Stderr) },
	"hb_standby":  func(a []string) int { return tools.HbStandby(a, os.Stdout, os.Stderr) },
	"hb_takeover": func(a []string) int { return tools.HbTakeover(a, os.Stdout, os.Stderr) },
	"hb_mon":      func(a []string) int { return tools.HbMon(a, os.Stdin, os.Stdout, os.Stderr) },
	"hb_cleanup":  func(a []string) int { return tools.HbCleanup(a, os.Stdout, os.Stderr) },
	"hb_maint":    func(a []string) int { return tools.HbMaint(a, os.Stdout, os.Stderr) },
	"hb_link":     func(a []string) int { return tools.HbLink(a, os.Stdout, os.Stderr) },
	"hb_keygen":   func(a []string) int { return tools.HbKeygen(a, daemon.DefaultPaths().Conf, os.Stdout, os.Stderr) },
	"ha_propagate": func(a []string) int {
		return tools.HaPropagate(a, daemon.DefaultPaths().Conf, os.Stdin, os.Stdout, os.Stderr)
	},
	"hb_sim": func(a []string) int { return hbsim.Main(a, daemon.DefaultPaths(), os.Stdout, os.Stderr) },
	"hb_timeline": func(a []string) int {
		p := daemon.DefaultPaths()
		return tools.HbTimeline(a, p.Conf, p.State, os.Stdin, os.Stdout, os.Stderr)
	},
	"hb_init": func(a []string) int {
		return tools.HbInit(a, daemon.DefaultPaths().Conf, os.Stdin, os.Stdout, os.Stderr)
	},
	"hb_convert": func(a []string) int {
		return tools.HbConvert(a, tools.ThisMachine(daemon.DefaultPaths().Conf), os.Stdin, os.Stdout, os.Stderr)
	},
	"hb_service": func(a []string) int {
		p := daemon.DefaultPaths()
		return hbservice.Main(a, p.Conf, p.Run, os.Stdout, os.Stderr)
	},
	"hb_drill":        hbDrill,
	"hb_ra":           func(a []string) int { return tools.HbRa(a, daemon.DefaultPaths().Conf, os.Stdout, os.Stderr) },
	"hb_check":        check,
	"hb_addnode":      func(a []string) int { return tools.HbAddnode(a, os.Stdout, os.Stderr) },
	"hb_delnode":      func(a []string) int { return tools.HbDelnode(a, os.Stdout, os.Stderr) },
	"hb_setweight":    func(a []string) int { return tools.HbSetweight(a, os.Stdout, os.Stderr) },
	"hb_setsite":      func(a []string) int { return tools.HbSetsite(a, os.Stdout, os.Stderr) },
	"ResourceManager": func(a []string) int { return tools.ResourceManager(a, os.Stdout, os.Stderr) },
	"mach_down":       func(a []string) int { return tools.MachDown(a, os.Stdout, os.Stderr) },
	"req_resource":    func(a []string) int { return tools.ReqResource(a, os.Stdout, os.Stderr) },
	"send_arp":        func(a []string) int { return tools.SendArp(a, os.Stdout, os.Stderr) },
	"send_ua":         func(a []string) int { return tools.SendUA(a, os.Stdout, os.Stderr) },
	"findif":          func(a []string) int { return tools.FindIf(a, os.Stdout, os.Stderr) },
	"hb_whohas":       func(a []string) int { return tools.HbWhohas(a, os.Stdout, os.Stderr) },
	"hb_wake":         func(a []string) int { return tools.HbWake(a, os.Stderr) },
	"hb_hetzner":      func(a []string) int { return hetzner.Main(a, daemon.DefaultPaths().Conf, os.Stdout, os.Stderr) },
	"ha_clustermsg":   func(a []string) int { return tools.HaClustermsg(a, os.Stdin, os.Stdout, os.Stderr) },

	"drbd-peer-outdater": func(a []string) int { return tools.PeerOutdater(a, os.Stdout, os.Stderr) },
}

// hb calls the other commands, so it cannot be in their table's initializer.
func init() {
	commands["hb"] = func(args []string) int {
		dir := daemon.DefaultPaths().Conf
		network := host.Open(dir, screen.IsTerminal(os.Stdin))
		defer network.Close()
		return verbs.Program{Dir: dir, Network: network, Commands: commands, PlanSwitchover: tools.PlanSwitchover,
			Check: tools.InitChecker(os.Stdin, os.Stdout, os.Stderr), Capture: host.Capture, HasLimitedSudo: host.HasLimitedSudo,
			TimelineNeedsRoot: func(args []string) bool { return tools.TimelineNeedsRoot(args, daemon.DefaultPaths().State) },
			Terminal:          screen.IsTerminal(os.Stdin), In: os.Stdin, Out: os.Stdout, Err: os.Stderr}.Main(args)
	}
}

func main() { os.Exit(run(filepath.Base(os.Args[0]), os.Args[1:])) }

func run(name string, args []string) int {
	if name == fence.IPMIHelper {
		err := syscall.Exec(fence.IPMITool, fence.IPMIToolCommand(args), os.Environ()) //nolint:gosec // The program is fixed.
		fmt.Fprintf(os.Stderr, "%s: cannot run %s: %v\n", name, fence.IPMITool, err)
		return 1
	}
	if len(args) == 1 && args[0] == "--version" {
		fmt.Println(daemon.Versions())
		return 0
	}
	if name == "crm_mon" { // a link that somebody has made for check_crm
		name = "hb_mon"
	}
	if c := commands[name]; c != nil {
		return c(args)
	}
	if name == "heartbeatd" && len(args) > 0 {
		switch c := commands[args[0]]; {
		case c != nil:
			return c(args[1:])
		case args[0] == "heartbeat":
			return heartbeat(args[1:])
		case !strings.HasPrefix(args[0], "-"):
			fmt.Fprintf(os.Stderr, "heartbeatd: unknown command %q; the commands are heartbeat, %s\n", args[0], strings.Join(names(), ", "))
			return 2
		}
	}
	return heartbeat(args)
}

// mode is something else than the daemon, which the original does not have. It gets the other words.
type mode struct {
	option, about string
	run           func(args []string) int
}

var modes = []mode{
	{"--check", "check the configuration without starting anything", check},
	{"--witness", "run a witness (tie-breaker) for two-node clusters", func(a []string) int {
		p := daemon.DefaultPaths()
		return witness.Main(a, p.Conf, p.State, os.Stderr)
	}},
	{"--install", "install this program with its links, scripts and units", func(a []string) int { return itself.Main(append([]string{"--install"}, a...), os.Stdout, os.Stderr) }},
	{"--uninstall", "remove the installed files", func(a []string) int { return itself.Main(append([]string{"--uninstall"}, a...), os.Stdout, os.Stderr) }},
}

// heartbeat is the daemon, or what the first word says instead; --check may stand anywhere.
func heartbeat(args []string) int {
	if len(args) > 0 && args[0] == "--complete" {
		return completion().Main(args[1:], os.Stdout)
	}
	if len(args) > 0 && args[0] == "--compose" { // for the resource script Compose
		return compose.Main(args[1:], os.Stdout, os.Stderr)
	}
	if len(args) > 0 && args[0] == "--vm" { // for the resource script VirtualMachine
		return vm.Main(args[1:], os.Stdout, os.Stderr)
	}
	if len(args) > 0 && args[0] == drill.StageOption {
		return drill.Stage(args[1:])
	}
	for _, m := range modes {
		if i := slices.Index(args, m.option); i == 0 || i > 0 && m.option == "--check" {
			return m.run(slices.Delete(slices.Clone(args), i, i+1))
		}
	}
	return daemon.Main(args, os.Stdout, os.Stderr)
}

// check is hb_check, and heartbeatd --check.
func check(args []string) int {
	p := daemon.DefaultPaths()
	return tools.HbCheck(args, tools.CheckPlaces{Conf: p.Conf, State: p.State, Run: p.Run}, os.Stdin, os.Stdout, os.Stderr)
}

func hbDrill(args []string) int {
	p := daemon.DefaultPaths()
	return tools.HbDrillAt(args, tools.CheckPlaces{Conf: p.Conf, State: p.State, Run: p.Run}, os.Stdout, os.Stderr)
}

func names() []string {
	return slices.Sorted(maps.Keys(commands))
}
