package host

import (
	"context"
	"strings"

	"example.org/classicha.git/heartbeatd/admin/remote"
	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/heartbeatd/node/sysenv"
)

// network implements Network with ssh.
type network struct{ local *local }

// Open returns the real network. dir is heartbeat's configuration directory on every node. If prompts is set, ssh and
// sudo may ask for passwords.
func Open(dir string, prompts bool) Network {
	return network{&local{machine: machine{name: strings.ToLower(sysenv.Env(dir).Hostname), dir: dir, shell: remote.Open(prompts)}}}
}

func (n network) Local() Local { return n.local }

func (n network) Close() { n.local.shell.Close() }

func (n network) Absent(why error) Host { return &machine{absent: why} }

func (n network) Dial(ctx context.Context, to Login) (Host, error) {
	if err := CheckLogin(to.Target); err != nil {
		return nil, err
	}
	m := &machine{name: to.Name, dir: n.local.dir, shell: n.local.shell, target: to.Target}
	if to.Via != nil {
		m.target = machineOf(to.Via).target
		m.relay = command("ssh", "-T", "-o", "BatchMode=yes", "-o", "ConnectTimeout=10", "-o", "ServerAliveInterval=5", "--", to.Target,
			`sh -c '[ $(id -u) = 0 ] || exec sudo -n sh; exec sh'`)
		return m, m.Ping(ctx)
	}
	identity, err := m.script(request{function: "machine.is_node", args: []string{config.NodeinfoName, to.Name}})
	if err != nil {
		return nil, err
	}
	m.shell.UseLinks(to.Target, to.Addresses, identity)
	return m, m.shell.BecomeRoot(ctx, to.Target)
}

func (n network) Trust(ctx context.Context, from, to Host) error {
	a, b := machineOf(from), machineOf(to)
	for _, m := range []*machine{a, b} {
		if m.absent != nil {
			return m.absent
		}
	}
	return a.shell.Trust(ctx, remote.Machine{Name: a.name, Host: a.target}, remote.Machine{Name: b.name, Host: b.target})
}

// machineOf takes a host of this network.
func machineOf(h Host) *machine {
	if l, ok := h.(*local); ok {
		return &l.machine
	}
	return h.(*machine)
}
