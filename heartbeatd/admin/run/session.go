// Package run gives the verbs of hb access to all nodes. It connects to them, keeps a second operator out, and shows
// and carries out a list of steps.
package run

import (
	"bufio"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"example.org/classicha.git/heartbeatd/admin/files"
	"example.org/classicha.git/heartbeatd/admin/host"
	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/heartbeatd/status/health"
)

// Options are those that all verbs have.
type Options struct {
	Title    string // This is the verb with its operands. Options are left out, because they may contain passwords.
	Command  string // This command repeats the verb. Its secrets are redacted.
	Public   string // This is Command without the values that may have a secret which cannot be recognized.
	Terminal bool   // An operator can be asked, even if In is no terminal.
	Resumes  bool   // hb-resume.service runs the verb.
	Preview  bool
	Yes      bool
	Without  []string // These hosts are not contacted.
	Record   *Record
	In       io.Reader
	Out      io.Writer
}

// Session is one run of a verb.
type Session struct {
	Options
	Dir   string   // This is heartbeat's configuration directory on every node.
	Local string   // This node runs the verb.
	Nodes []string // These are all nodes in the order of ha.cf, including those that cannot be reached.
	Here  host.Local

	// Removals has, for each peer, the paths of which the confirmed plan has said that they are removed there.
	Removals map[string][]string

	network host.Network
	hosts   map[string]host.Host // by name
	missing map[string]error
	release func() // It is set while this verb has the lock.
	steps   int
	audited bool // The event records have the command.
	input   *bufio.Reader

	output  sync.Mutex
	printed time.Time
}

// New returns a session that has contacted no other host.
func New(network host.Network, dir string, o Options) *Session {
	here := network.Local()
	s := &Session{Options: o, Dir: dir, Local: strings.ToLower(here.Env().Hostname), Here: here, network: network, missing: map[string]error{}}
	s.hosts = map[string]host.Host{s.Local: here}
	return s
}

// Open contacts the nodes. One that does not answer is no error; see RequireAll.
func Open(ctx context.Context, network host.Network, dir string, o Options) (*Session, error) {
	s := New(network, dir, o)
	if v, err := s.View(ctx, s.Local); err == nil { // The files may be half edited.
		s.Local = cmp.Or(v.Node, s.Local) // The daemon keeps its name if the host gets another.
		s.hosts = map[string]host.Host{s.Local: s.Here}
		for _, n := range v.Nodes {
			if n.Type != "ping" {
				s.Nodes = append(s.Nodes, n.Name)
			}
		}
	} else if text, err := s.Here.ReadText(ctx, filepath.Join(dir, config.HACfName)); err == nil {
		ha, _ := config.ParseHA(config.HACfName, []byte(text), config.Env{Hostname: s.Local})
		s.Nodes = ha.Nodes
	}
	if !slices.Contains(s.Nodes, s.Local) {
		s.Nodes = append(s.Nodes, s.Local)
	}
	for _, node := range s.Nodes {
		if node != s.Local && !slices.Contains(o.Without, node) {
			s.missing[node] = s.Rejoin(ctx, node)
		}
	}
	s.explainMissing(ctx)
	return s, ctx.Err()
}

// errFenced marks a node that the cluster has fenced and that does not answer.
var errFenced = errors.New("has been fenced and cannot be reached")

// explainMissing adds the cluster's verdict to the reason why a node cannot be reached. One that refuses the login is up
// again, whatever the cluster believes.
func (s *Session) explainMissing(ctx context.Context) {
	for node, cause := range s.missing {
		if cause == nil || errors.Is(cause, host.ErrNoLogin) {
			continue
		}
		for _, viewer := range s.Reached() {
			v, _ := s.On(viewer).View(ctx)
			switch i := slices.IndexFunc(v.Nodes, func(n cluster.NodeView) bool { return n.Name == node }); {
			case i < 0 || errors.Is(s.missing[node], errFenced):
			case v.Nodes[i].Fenced:
				s.missing[node] = fmt.Errorf(`%s %w; start it, or replace it with "hb node add %[1]s"`, node, errFenced)
			case v.Nodes[i].Status == "dead": // The daemon also forgets a fence operation when it restarts.
				s.missing[node] = fmt.Errorf("%w\nheartbeat on %s reports %s as dead, but has no proof that it is off", cause, viewer, node)
			}
		}
	}
}

// Env returns what a files.Set needs to parse and edit its files.
func (s *Session) Env() files.Env {
	memo, _ := s.Here.(files.Memo)
	return files.Env{Dir: s.Dir, Heartbeat: s.Here.Env(), DRBD: s.Here.DRBDEnv(), Memo: memo}
}

// Reach makes a host that is not a node available under a name. login is [USER@]HOST.
func (s *Session) Reach(ctx context.Context, name, login string) error {
	return s.dial(ctx, host.Login{Name: name, Target: login})
}

func (s *Session) dial(ctx context.Context, to host.Login) error {
	if err := host.CheckLogin(to.Name); err != nil {
		return err
	}
	h, err := s.network.Dial(ctx, to)
	if err == nil {
		s.hosts[to.Name] = h
	}
	return err
}

// Join is Reach for a node. It checks the host's name, and adds it to Nodes.
func (s *Session) Join(ctx context.Context, node, login string) error {
	return s.join(ctx, host.Login{Name: node, Target: login})
}

// Rejoin is Join for a member of the cluster. It tries all of its links.
func (s *Session) Rejoin(ctx context.Context, node string) error {
	return s.join(ctx, host.Login{Name: node, Target: node, Addresses: s.Here.PeerAddresses()})
}

// LeaveOutFenced adds the nodes to Without that the cluster has fenced and that do not answer.
func (s *Session) LeaveOutFenced() {
	for _, node := range s.Nodes {
		if errors.Is(s.missing[node], errFenced) {
			s.Printf(`%s %v, so it is left out. If it misses a change of files, run "hb apply" when it is back.`, node, errFenced)
			s.Without = append(s.Without, node)
		}
	}
}

func (s *Session) join(ctx context.Context, to host.Login) error {
	node := to.Name
	if err := s.dial(ctx, to); err != nil {
		return err
	}
	name, err := s.On(node).NodeName(ctx)
	if err == nil && !strings.EqualFold(name, node) {
		err = fmt.Errorf("ssh to %s leads to a host with the name %q; correct /etc/hosts or the name of that host", node, name)
	}
	if err != nil {
		delete(s.hosts, node)
		return err
	}
	delete(s.missing, node)
	if !slices.Contains(s.Nodes, node) {
		s.Nodes = append(s.Nodes, node)
	}
	return nil
}

// On returns a node or another host that was reached. For any other name, each request fails with the reason.
func (s *Session) On(name string) host.Host {
	if err := s.Unreachable(name); err != nil {
		return s.network.Absent(err)
	}
	return s.hosts[name]
}

// Reached returns the nodes that answer, the local one first. It leaves out those in Without.
func (s *Session) Reached() []string {
	list := []string{s.Local}
	for _, node := range s.Nodes {
		if s.hosts[node] != nil && node != s.Local && !slices.Contains(s.Without, node) {
			list = append(list, node)
		}
	}
	return list
}

// Unreachable returns why a node cannot be used, or nil.
func (s *Session) Unreachable(node string) error {
	if _, ok := s.hosts[node]; ok {
		return nil
	}
	return cmp.Or(s.missing[node], fmt.Errorf("this command needs %s, which was left out", node))
}

// RequireAll fails if a node cannot be reached and is not in Without.
func (s *Session) RequireAll() error {
	for _, node := range s.Nodes {
		if err := s.Unreachable(node); err != nil && !slices.Contains(s.Without, node) {
			return fmt.Errorf("%w\nNothing was changed. If %s is down, repeat the command with --without=%[2]s, and run \"hb apply\" when it is back", err, node)
		}
	}
	return nil
}

// Trust lets root on one host log in to another.
func (s *Session) Trust(ctx context.Context, from, to string) error {
	return s.network.Trust(ctx, s.On(from), s.On(to))
}

// TestLogin fails unless root on one host can log in to another by its name.
func (s *Session) TestLogin(ctx context.Context, from, to string) error {
	_, err := s.network.Dial(ctx, host.Login{Name: from, Target: to, Via: s.On(from)})
	return err
}

// View returns the status as a node sees it. Its Health is always set.
func (s *Session) View(ctx context.Context, node string) (cluster.View, error) {
	v, err := s.On(node).View(ctx)
	if err != nil {
		return v, err
	}
	verdict := health.WithoutInterruption(v)
	v.Health = &verdict
	return v, nil
}
