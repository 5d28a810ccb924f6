// Package bringup sets up a cluster or a group. It observes the nodes and performs the steps that package plan has
// decided on, with shell scripts: directly on this node, and over ssh on the others. It holds no rules of its own.
package bringup

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os/exec"
	"strings"
	"syscall"
	"time"

	"example.org/classicha.git/heartbeatd/internal/admin/storage"
	"example.org/classicha.git/heartbeatd/remote"
)

// Cluster is the nodes of a job, as seen from the first.
type Cluster struct {
	Job   *storage.Job
	Dir   string // of heartbeat's configuration
	Shell *remote.Shell
	Out   io.Writer

	Write     func() error            // writes the configuration files on this node
	Propagate func(host string) error // copies them to a peer
	Check     func(hosts []string) error
	Save      func(storage.Progress) error

	// Exec, if it is set, runs the scripts in place of Shell.
	Exec func(ctx context.Context, node, script string) (string, error)
	// DRBDConf, if it is set, is used in place of the nodes' drbd.conf.
	DRBDConf string
	// Advice, if it is set, says how to go on after a failed check, in place of the advice for hb_init.
	Advice string

	hosts []string // by which ssh reaches the nodes; "" for this node
}

// keyAdvice does without ssh-copy-id, which needs the password login that Debian denies to root.
const keyAdvice = `If %[1]s has no ssh key for %[2]s yet:
  1. On %[1]s, unless the file exists: ssh-keygen -t ed25519 -N '' -f /root/.ssh/id_ed25519
  2. On your workstation: ssh root@%[1]s cat .ssh/id_ed25519.pub | ssh root@%[2]s 'mkdir -p -m 700 .ssh; cat >>.ssh/authorized_keys'
     Or append that public key to /root/.ssh/authorized_keys on the console of %[2]s.
  3. On %[1]s, to accept the host key: ssh root@%[2]s true
If root may not log in, do this for an account that has sudo without a password, and use --node=USER@%[2]s=ADDRESS.`

// Reach finds out whether ssh knows each peer by its name or by its address.
func (c *Cluster) Reach(ctx context.Context) error {
	c.hosts = []string{""}
	for _, n := range c.Job.Nodes[1:] {
		login := ""
		if n.User != "" {
			login = n.User + "@"
		}
		host := login + n.Name
		if byName := c.Shell.BecomeRoot(ctx, host); byName != nil {
			host = login + n.Addr.String()
			if byAddress := c.Shell.BecomeRoot(ctx, host); byAddress != nil {
				return fmt.Errorf("cannot log in to %s as %s with ssh\n  by name: %w\n  by address: %w\n%s", n.Name, cmp.Or(n.User, "root"), byName, byAddress, fmt.Sprintf(keyAdvice, c.Job.Nodes[0].Name, n.Name))
			}
		}
		c.hosts = append(c.hosts, host)
	}
	return nil
}

// trust lets a node log in to the others. The cluster works without that, so a failure is only reported.
func (c *Cluster) trust(ctx context.Context, from int) {
	machine := func(n int) remote.Machine { return remote.Machine{Name: c.Job.Nodes[n].Name, Host: c.hosts[n]} }
	for to := range c.hosts {
		if to == from {
			continue
		}
		if err := c.Shell.Trust(ctx, machine(from), machine(to)); err != nil {
			_, _ = fmt.Fprintf(c.Out, "    Warning: %v\n    Until you set it up, hb cannot change the cluster from %s.\n", err, machine(from).Name)
		}
	}
}

// Hosts returns the names by which ssh reaches the peers.
func (c *Cluster) Hosts() []string { return c.hosts[1:] }

// prelude defines the job's variables and the functions that all scripts share.
func (c *Cluster) prelude() string {
	return fmt.Sprintf(`PATH=$PATH:/usr/local/sbin:/usr/sbin:/sbin:/usr/bin:/bin LC_ALL=C
export PATH LC_ALL
cd /
hadir=%s disk=%s dir=%s res=%s device=%s scratch=%s note=%s
`, remote.Quote(c.Dir), remote.Quote(c.Job.Disk), remote.Quote(c.Job.Mount), remote.Quote(c.Job.Resource()), c.Job.Device(), storage.Scratch, noteName) + functions + c.privateConf()
}

// privateConf makes drbdadm read DRBDConf. The file is in /run, so a mirror that is half set up cannot delay a boot.
func (c *Cluster) privateConf() string {
	if c.DRBDConf == "" {
		return ""
	}
	return `drbdadm() { command drbdadm -c "${scratch%/*}/$res.conf" "$@"; }` + "\n"
}

// HandOver ends the use of DRBDConf. The handlers of a mirror read the file from which it was brought up, so that file
// becomes a link to drbd.conf. The mirror then starts at boot.
func (c *Cluster) HandOver(ctx context.Context) error {
	if c.DRBDConf == "" {
		return nil
	}
	c.DRBDConf = ""
	return c.everywhere(ctx, `ln -sf /etc/drbd.conf "${scratch%/*}/$res.conf"
systemctl -q is-enabled drbd || { systemctl -q enable drbdd drbd 2>&1; sync -f /etc; }`)
}

// forEach returns a script that runs another one with each of the directories as $dir.
func forEach(dirs []string, script string) string {
	return "for dir in " + quoteAll(dirs) + "; do\n" + script + "\ndone\n"
}

const functions = `
fail() { echo "$*"; exit 1; }
fingerprint() { [ ! -d "$dir" ] || find "$dir" -xdev -mindepth 1 ! -name "$note" -printf '%p %s %T@\n' | sort | cksum; }
writers() { # the PIDs of the processes that have a file of the data open
	find /proc/[0-9]*/fd -maxdepth 1 -lname "$dir/*" 2>/dev/null | cut -d/ -f3 | sort -un
}
`

// run runs a script on a node and returns what it printed. If the script fails, that output is the error.
func (c *Cluster) run(ctx context.Context, node int, script string) (string, error) {
	script = c.prelude() + script
	name := c.Job.Nodes[node].Name
	if c.Exec != nil {
		return c.Exec(ctx, name, script)
	}
	if node == 0 {
		cmd := exec.CommandContext(ctx, "sh", "-c", script)
		cmd.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
		cmd.WaitDelay = time.Second
		out, err := cmd.CombinedOutput()
		if err != nil && !errors.Is(err, exec.ErrWaitDelay) {
			return "", failure(name, out, err.Error())
		}
		return string(out), nil
	}
	parts, err := c.Shell.Run(ctx, c.hosts[node], "say out\n(\n"+script+"\n) 2>&1\ncode=$?\nsay code\necho $code")
	if err != nil {
		return "", err
	}
	out, _ := parts.Find("out")
	text, _ := parts.Find("code")
	if code := strings.TrimSpace(string(text)); code != "0" {
		return "", failure(name, out, "exit status "+code)
	}
	return string(out), nil
}

func failure(node string, out []byte, status string) error {
	text := strings.TrimSpace(string(out))
	if text == "" {
		text = status
	}
	return fmt.Errorf("%s: %s", node, text)
}

// change runs a script that changes a node, and stops at its first failing command. The lock keeps the script from
// overlapping with one that an interrupted run has left behind, which might still be zeroing the disk.
func (c *Cluster) change(ctx context.Context, node int, script string) (string, error) {
	if c.DRBDConf != "" {
		script = `rm -f "${scratch%/*}/$res.conf"` + "\n(umask 077; {\n" + remote.Print([]byte(c.DRBDConf)) + "\n" + `} >"${scratch%/*}/$res.conf")` + "\n" + script
	}
	return c.run(ctx, node, `set -e
mkdir -p -m 700 "${scratch%/*}"
exec 9>"${scratch%/*}/step.lock"
flock -w 60 9 || fail "a command of an earlier hb_init is still running; wait until it has ended"
`+script)
}
