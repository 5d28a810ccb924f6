// Drbdd is one program with many names: the daemon that mirrors block devices,
// and the commands of DRBD. It is called by a link (drbdadm) or by its own name
// and the command's (drbdd drbdadm).
package main

import (
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"golang.org/x/sys/unix"

	"example.org/classicha.git/drbdd/blockdev/flusher"
	"example.org/classicha.git/drbdd/blockdev/fuse/keeper"
	"example.org/classicha.git/drbdd/daemon"
	"example.org/classicha.git/drbdd/tools/drbdadm"
	"example.org/classicha.git/drbdd/tools/drbdmeta"
	"example.org/classicha.git/drbdd/tools/drbdsetup"
	"example.org/classicha.git/drbdd/tools/ocf"
	"example.org/classicha.git/drbdd/tools/overview"
	"example.org/classicha.git/internal/proc"
)

// commands are the names that we can be called by. A function gets what follows
// the name and returns the exit code.
var commands = map[string]func(name string, args []string) int{
	"drbdadm": func(name string, a []string) int {
		return drbdadm.Main(os.Args[0], a, os.Stdin, os.Stdout, os.Stderr, drbdadm.System())
	},
	"drbdsetup":    setup,
	"drbdsetup-84": setup,
	"drbdsetup-83": setup,
	"drbdmeta": func(_ string, a []string) int {
		return drbdmeta.Main(a, os.Stdin, os.Stdout, os.Stderr)
	},
	"drbd-overview": func(_ string, a []string) int {
		return overview.Main(a, os.Stdout, os.Stderr, overview.System())
	},
	"ocf":    func(_ string, a []string) int { return ocf.Main(a, os.Stdout, os.Stderr, ocf.System()) },
	"keeper": func(_ string, a []string) int { return keeper.Main(append([]string{"keeper"}, a...), os.Stderr) },
}

func setup(name string, a []string) int {
	return drbdsetup.Main(name, a, os.Stdin, os.Stdout, os.Stderr)
}

func main() {
	proc.ReplaceUmask(0o022) // Every account may read the state. Files with data or secrets are created with stricter modes.
	os.Exit(run(filepath.Base(os.Args[0]), os.Args[1:]))
}

func run(name string, args []string) int {
	if name != "drbdadm" && len(args) == 1 && args[0] == "--version" {
		// The other tools of drbd-utils do not know it.
		return daemon.Main(args, os.Stdout, os.Stderr)
	}
	if c := commands[name]; c != nil {
		return c(name, args)
	}
	if len(args) > 0 {
		switch args[0] {
		case "--install", "--uninstall":
			return itself.Main(args, os.Stdout, os.Stderr)
		case "--restart-advice":
			_, _ = os.Stdout.WriteString(restartAdvice())
			return 0
		case "--complete":
			return completion().Main(args[1:], os.Stdout)
		}
		if c := commands[args[0]]; c != nil {
			return c(args[0], args[1:])
		}
		if !strings.HasPrefix(args[0], "-") {
			_, _ = fmt.Fprintf(os.Stderr, "drbdd: unknown command %q; the commands are %s\n", args[0], strings.Join(names(), ", "))
			return 2
		}
	}
	if flusher.MustInherit() {
		_ = flusher.InheritPrctl(unix.PR_SET_IO_FLUSHER) // The daemon checks the result with flusher.Protect, and logs a failure.
	}
	return daemon.Main(args, os.Stdout, os.Stderr)
}

func names() []string {
	return slices.Sorted(maps.Keys(commands))
}
