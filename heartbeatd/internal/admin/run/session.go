// Package run gives the verbs of hb access to all nodes. It runs scripts there, keeps a second operator out, and shows
// and carries out a list of steps.
package run

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/heartbeatd/config/sysenv"
	"example.org/classicha.git/heartbeatd/daemon/ctl"
	"example.org/classicha.git/heartbeatd/internal/status/health"
	"example.org/classicha.git/heartbeatd/remote"
)

// Options are those that all verbs have.
type Options struct {
	Title   string // This is the verb with its operands. Options are left out, because they may contain passwords.
	Preview bool
	Yes     bool
	Without []string // These hosts are not contacted.
	In      io.Reader
	Out     io.Writer
}

// Session is one run of a verb.
type Session struct {
	Options
	Dir   string   // This is heartbeat's configuration directory on every node.
	Local string   // This node runs the verb.
	Nodes []string // These are all nodes in the order of ha.cf, including those that cannot be reached.
	Shell *remote.Shell

	hosts   map[string]string // the arguments for Shell, by name
	relays  map[string]string // the command with which a peer reaches a host, by name
	missing map[string]error
	lock    *os.File
	steps   int

	output  sync.Mutex
	printed time.Time
}

// Open contacts the nodes. One that does not answer is no error; see RequireAll.
func Open(ctx context.Context, dir string, o Options) (*Session, error) {
	s := &Session{Options: o, Dir: dir, Local: strings.ToLower(sysenv.Env(dir).Hostname), missing: map[string]error{}}
	s.hosts, s.Shell = map[string]string{s.Local: ""}, remote.Open(s.interactive())
	if v, err := s.View(ctx, s.Local); err == nil { // The files may be half edited.
		for _, n := range v.Nodes {
			if n.Type != "ping" {
				s.Nodes = append(s.Nodes, n.Name)
			}
		}
	} else if f := sysenv.Files(dir).HA; f.Err == nil {
		ha, _ := config.ParseHA(f.Name, f.Data, config.Env{Hostname: s.Local})
		s.Nodes = ha.Nodes
	}
	if !slices.Contains(s.Nodes, s.Local) {
		s.Nodes = append(s.Nodes, s.Local)
	}
	s.Shell.KeepOpen(peerAddresses(dir))
	for _, node := range s.Nodes {
		if node != s.Local && !slices.Contains(o.Without, node) {
			s.missing[node] = s.Join(ctx, node, node)
		}
	}
	s.Shell.KeepOpen(nil)
	return s, ctx.Err()
}

// peerAddresses lets the verbs work without DNS.
func peerAddresses(dir string) (list []string) {
	data, _ := os.ReadFile(filepath.Join(config.StateDir, "hb_peer_addresses"))
	_ = json.Unmarshal(data, &list)
	for _, r := range sysenv.Replications(dir) {
		if r.Peer.IsValid() && !slices.Contains(list, r.Peer.String()) {
			list = append(list, r.Peer.String())
		}
	}
	return list
}

// Close releases the lock and the connections.
func (s *Session) Close() {
	s.Shell.Close()
	s.Unlock()
}

// Reach makes a host that is not a node available under a name. login is [USER@]HOST.
func (s *Session) Reach(ctx context.Context, name, login string) error {
	if err := cmp.Or(remote.CheckHost(login), remote.CheckHost(name)); err != nil {
		return err
	}
	err := s.Shell.BecomeRoot(ctx, login)
	if err == nil {
		s.hosts[name] = login
	}
	return err
}

// Join is Reach for a node. It checks the host's name, and adds it to Nodes.
func (s *Session) Join(ctx context.Context, node, login string) error {
	if err := s.Reach(ctx, node, login); err != nil {
		return err
	}
	name, err := s.Run(ctx, node, "head -n 1 "+remote.Quote(s.Dir+"/"+config.NodeinfoName)+" 2>/dev/null | grep . || uname -n")
	if name = strings.TrimSpace(name); err == nil && !strings.EqualFold(name, node) {
		err = fmt.Errorf("ssh to %s leads to a host with the name %q; correct /etc/hosts or the name of that host", node, name)
	}
	if err != nil {
		delete(s.hosts, node)
		return err
	}
	if delete(s.missing, node); !slices.Contains(s.Nodes, node) {
		s.Nodes = append(s.Nodes, node)
	}
	return nil
}

// Host returns the argument by which Shell knows a node. It is empty for the local one.
func (s *Session) Host(node string) string { return s.hosts[node] }

// Reached returns the nodes on which scripts can run, the local one first. It leaves out those in Without.
func (s *Session) Reached() []string {
	list := []string{s.Local}
	for _, node := range s.Nodes {
		if s.hosts[node] != "" && !slices.Contains(s.Without, node) {
			list = append(list, node)
		}
	}
	return list
}

// Unreachable returns why no script can run on a node, or nil.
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
	if err := cmp.Or(s.Unreachable(from), s.Unreachable(to)); err != nil {
		return err
	}
	return s.Shell.Trust(ctx, remote.Machine{Name: from, Host: s.hosts[from]}, remote.Machine{Name: to, Host: s.hosts[to]})
}

// Run runs a script that only reads, as root, and returns its output and its messages. If the script fails, they are the error.
func (s *Session) Run(ctx context.Context, node, script string) (string, error) {
	return s.run(ctx, node, script, remote.Patience)
}

// Change runs a script that stops at its first failing command, and may take hours. If hb is killed, the script continues,
// and the next verb waits for it.
func (s *Session) Change(ctx context.Context, node, script string) (string, error) {
	return s.run(ctx, node, "set -e\nmkdir -p -m 700 "+RunDir+"\nexec 8>>"+stepLock+"\nflock -s 8\n(\nexec 8>&-\n"+script+"\n)\nexit", 7*24*time.Hour)
}

func (s *Session) run(ctx context.Context, node, script string, limit time.Duration) (string, error) {
	if err := s.Unreachable(node); err != nil {
		return "", err
	}
	out, code, err := s.Shell.Exec(ctx, s.hosts[node], s.relayed(node, script), limit)
	if err == nil && code != 0 {
		err = fmt.Errorf("%s: %s", node, cmp.Or(strings.TrimSpace(out), "a command failed with exit code "+strconv.Itoa(code)))
	}
	return out, err
}

// View returns the status as a node sees it. Its Health is always set.
func (s *Session) View(ctx context.Context, node string) (v cluster.View, err error) {
	ctx, cancel := context.WithTimeout(ctx, 30*time.Second)
	defer cancel()
	if node == s.Local {
		if v, err = ctl.View(ctx, config.ControlSocket); err != nil {
			return v, fmt.Errorf("%s: %w", node, err)
		}
	} else if out, err := s.Run(ctx, node, "hb_mon -j"); json.Unmarshal([]byte(out), &v) != nil || v.Node == "" {
		return v, cmp.Or(err, fmt.Errorf("%s: hb_mon has printed no status", node))
	}
	verdict := health.Of(v)
	v.Health = &verdict
	return v, nil
}

// Command returns a line for a script, with every word quoted.
func Command(words ...string) string {
	quoted := make([]string, len(words))
	for i, w := range words {
		quoted[i] = remote.Quote(w)
	}
	return strings.Join(quoted, " ") + "\n"
}

// WriteFile returns a script for Change that replaces a file that only root can read, atomically and durably.
func WriteFile(name, text string) string {
	return "(\numask 077\nfile=" + remote.Quote(name) + "\nmkdir -p \"${file%/*}\"\nrm -f \"$file.new\"\n{\n" + remote.Print([]byte(text)) +
		"\n} | cat >\"$file.new\"\nsync \"$file.new\"\nmv \"$file.new\" \"$file\"\nsync \"${file%/*}\"\n)\n"
}
