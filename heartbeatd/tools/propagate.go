package tools

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/signal"
	"slices"
	"strings"
	"time"

	"golang.org/x/sys/unix"

	"example.org/classicha.git/heartbeatd/admin/host"
	"example.org/classicha.git/heartbeatd/admin/remote"
	"example.org/classicha.git/heartbeatd/admin/run"
	"example.org/classicha.git/heartbeatd/admin/verbs"
	"example.org/classicha.git/heartbeatd/cluster/plan"
	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/heartbeatd/node/ctl"
	"example.org/classicha.git/heartbeatd/node/sysenv"
	"example.org/classicha.git/internal/getopt"
)

var propagateOptions = getopt.Table{
	{Letter: 'n', Name: "compare", Help: "show the differences and change nothing"},
	{Letter: 'y', Name: "yes", Help: "copy without asking for confirmation"},
	{Name: "force", Help: "do not let the services test their files"},
	{Letter: 'h', Name: "help", Help: "show this help"},
}

var propagateUsageText = `usage: ha_propagate [-n] [-y] [--force] [HOST...]
Copies this node's configuration to the other nodes, using ssh as root: ha.cf, haresources, authkeys,
haext.cf, the DRBD configuration, the scripts and units of the resources, and the paths that haext.cf
lists under "same". It shows the differences and asks before it changes anything, and it keeps a
backup of every file that it replaces or removes. Without HOST, it copies to all other nodes in ha.cf.

` + propagateOptions.Help(18) + `
Exit code: 0 the nodes have the same files; 1 a file differs (-n) or was not copied; 2 wrong usage.
`

// HaPropagate is ha_propagate [-n] [-y] [HOST...]. dir is the directory of the configuration, here and there. It returns
// the exit code.
func HaPropagate(args []string, dir string, stdin io.Reader, stdout, stderr io.Writer) int {
	compare, yes, force := false, false, false
	p := propagateOptions.Command("ha_propagate", propagateUsageText, args, stdout, stderr)
	for o := range p.Options {
		switch o.Short {
		case 'n':
			compare = true
		case 'y':
			yes = true
		default:
			force = true
		}
	}
	if p.Done {
		return p.Exit
	}
	if !compare && !yes && !isPerson(stdin) {
		return p.Refuse("there is no terminal on which to ask for confirmation; use -y to copy, or -n to compare only")
	}
	c, found := config.Load(sysenv.Files(dir), sysenv.Env(dir))
	hosts, err := otherNodes(c, p.Operands())
	if err != nil {
		return p.Refuse("%v", err)
	}
	reload := previewReload(dir)
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, unix.SIGTERM, unix.SIGHUP)
	defer stop()
	network := host.Open(dir, isPerson(stdin))
	defer network.Close()
	return verbs.Propagation{
		Session: run.New(network, dir, run.Options{Title: "ha_propagate", Preview: compare, Yes: yes, Out: stdout}),
		Conf:    c, Found: found, Reload: reload, Hosts: hosts, Force: force, Err: stderr,
		Confirm: func(question string) bool { return confirm(ctx, stdin, stdout, question) },
	}.Main(ctx)
}

// previewReload asks the local daemon what it would do with the files in dir. Without an answer, the reload of each node
// still judges them.
func previewReload(dir string) (preview plan.Preview) {
	ctx, cancel := context.WithTimeout(context.Background(), 30*time.Second)
	defer cancel()
	if dir == config.HADir {
		_ = ctl.Do(ctx, config.ControlSocket, &preview, "plan")
	}
	return preview
}

// otherNodes are the machines that a command is for: those that are named, or all other nodes of ha.cf.
func otherNodes(c *config.Config, named []string) ([]string, error) {
	for _, h := range named {
		if err := remote.CheckHost(h); err != nil {
			return nil, err
		}
		if c.HA != nil && strings.EqualFold(h, c.HA.Node) {
			return nil, fmt.Errorf("%s is this node; name another node", h)
		}
	}
	if len(named) > 0 {
		return named, nil
	}
	if c.HA == nil || len(c.HA.Nodes) == 0 {
		return nil, errors.New("ha.cf names no nodes; give the name of the peer as an argument")
	}
	others := slices.DeleteFunc(slices.Clone(c.HA.Nodes), func(n string) bool { return n == c.HA.Node })
	if len(others) == 0 {
		return nil, errors.New("ha.cf names only this node; add a node line for the peer first")
	}
	return others, nil
}
