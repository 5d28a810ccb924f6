// Package remote compares the configuration of the nodes and brings it to the others, over ssh.
//
// The other node needs no program of ours, only ssh, sh and the small tools of every Unix: it may run Heartbeat 3.0.6.
// A script goes there on standard input, and begins to act when all of it has arrived. What it has to say stands
// between lines with a number that nobody can guess, so that greetings of a login do no harm. A name or a text in a
// script is always quoted: see Quote and Print.
package remote

import (
	"bytes"
	"context"
	"crypto/rand"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"time"
)

// Patience is how long one script may take.
const Patience = 2 * time.Minute

// ErrCut is a connection that ended before the script did: it may have done its work, or not.
var ErrCut = errors.New("the connection was lost")

// Shell runs scripts on other nodes, as root there.
type Shell struct {
	ask    bool   // for passwords: a person is there
	shared string // directory of connections that are used again, so that a password is asked once
	hosts  []string
}

// Open prepares for a person who can be asked for a password, or for nobody.
func Open(ask bool) *Shell {
	s := &Shell{ask: ask}
	if ask {
		s.shared, _ = os.MkdirTemp("", "hb-ssh-") // without it each script asks again
	}
	return s
}

// Close ends the connections.
func (s *Shell) Close() {
	for _, h := range s.hosts {
		ctx, cancel := context.WithTimeout(context.Background(), 5*time.Second)
		_ = exec.CommandContext(ctx, "ssh", append(s.options(h), "-O", "exit", "--", login(h))...).Run()
		cancel()
	}
	if s.shared != "" {
		_ = os.RemoveAll(s.shared)
	}
}

// CheckHost says what is wrong with the name of a machine.
func CheckHost(host string) error {
	_, name, at := strings.Cut(host, "@")
	if !at {
		name = host
	}
	odd := func(r rune) bool { return r <= ' ' || r > '~' || strings.ContainsRune("\"'`$;&|<>(){}*?\\!#", r) }
	if name == "" || strings.HasPrefix(host, "-") || strings.HasPrefix(name, "-") || strings.ContainsFunc(host, odd) {
		return fmt.Errorf("%q is not a valid host name; use the name of a node from ha.cf", host)
	}
	return nil
}

// login is root's, as with the original, unless another one is named.
func login(host string) string {
	if strings.Contains(host, "@") {
		return host
	}
	return "root@" + host
}

func (s *Shell) options(host string) []string {
	o := []string{"-T", "-o", "ConnectTimeout=10", "-o", "ServerAliveInterval=5", "-o", "ServerAliveCountMax=3"}
	switch {
	case !s.ask:
		o = append(o, "-o", "BatchMode=yes")
	case s.shared != "":
		// The name of a socket is short, and ssh does not look to whom it leads.
		path := filepath.Join(s.shared, fmt.Sprintf("%.8x", sha256.Sum256([]byte(host))))
		o = append(o, "-o", "ControlMaster=auto", "-o", "ControlPersist=60", "-o", "ControlPath="+path)
	}
	return o
}

// Part is one thing that a script had to say.
type Part struct {
	Name string
	Text []byte
}

// Parts are in the order in which they were said.
type Parts []Part

// Find is the text of a part; ok says that there is one.
func (p Parts) Find(name string) (text []byte, ok bool) {
	i := slices.IndexFunc(p, func(p Part) bool { return p.Name == name })
	if i < 0 {
		return nil, false
	}
	return p[i].Text, true
}

// prelude of each script. A login by ssh often lacks the directories of root's programs.
const prelude = `PATH=$PATH:/usr/local/sbin:/usr/sbin:/sbin:/usr/local/bin:/usr/bin:/bin
export PATH
LC_ALL=C
export LC_ALL
say() { printf '\n%s %s\n' "$mark" "$1"; }
`

// newMark is a number that stands in no file.
func newMark() string {
	number := make([]byte, 16)
	_, _ = rand.Read(number)
	return hex.EncodeToString(number)
}

// framed is the text for a shell that reads it from its input. In braces nothing is run before the last of them was read.
func framed(mark, script string) string {
	return "{\nmark=" + mark + "\n" + prelude + "(\n" + script + "\n) </dev/null\nsay end\nexit 0\n}\n"
}

// Run runs a script on host. In it, "say NAME" begins a part. It has no standard input. The error is a sentence that
// names the host.
func (s *Shell) Run(ctx context.Context, host, script string) (Parts, error) {
	return s.run(ctx, host, script, Patience)
}

func (s *Shell) run(ctx context.Context, host, script string, limit time.Duration) (Parts, error) {
	if err := CheckHost(host); err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	if s.shared != "" && !slices.Contains(s.hosts, host) {
		s.hosts = append(s.hosts, host)
	}
	mark := newMark()
	cmd := exec.CommandContext(ctx, "ssh", append(s.options(host), "--", login(host), "sh")...)
	cmd.Stdin = strings.NewReader(framed(mark, script))
	var out, errs bytes.Buffer
	cmd.Stdout, cmd.Stderr = &out, &errs
	cmd.WaitDelay = 2 * time.Second // a shared connection may keep standard error
	err := cmd.Run()
	parts := split(out.Bytes(), mark)
	if n := len(parts); n > 0 && parts[n-1].Name == "end" {
		return parts[:n-1], nil
	}
	return parts, trouble(ctx, host, err, errs.String(), len(parts) > 0)
}

// split takes the output apart at the lines with the mark.
func split(out []byte, mark string) (parts Parts) {
	pieces := bytes.Split(out, []byte("\n"+mark+" "))
	for _, p := range pieces[1:] { // a greeting stands before the first
		name, text, _ := bytes.Cut(p, []byte("\n"))
		parts = append(parts, Part{Name: string(name), Text: text})
	}
	return parts
}

// trouble makes a sentence of what ssh said.
func trouble(ctx context.Context, host string, err error, said string, begun bool) error {
	_, name, _ := strings.Cut(login(host), "@")
	has := func(words ...string) bool {
		return slices.ContainsFunc(words, func(w string) bool { return strings.Contains(strings.ToLower(said), w) })
	}
	last := strings.TrimSpace(said)
	last = strings.TrimSpace(last[strings.LastIndexByte(last, '\n')+1:])
	switch {
	case errors.Is(err, exec.ErrNotFound):
		return fmt.Errorf("ssh is not installed on this node; install the OpenSSH client (openssh-client on Debian)")
	case !begun && has("syntax error", "unexpected end", "unexpected eof", "unterminated"): // sh, of a script without its end
		return fmt.Errorf("%s: the connection was lost before the command had started", name)
	case errors.Is(ctx.Err(), context.Canceled):
		return fmt.Errorf("%s: interrupted: %w", name, ErrCut)
	case begun:
		return fmt.Errorf("%s: %w", name, ErrCut)
	case ctx.Err() != nil:
		return fmt.Errorf("%s: the node did not answer within %s: %w", name, Patience, ErrCut)
	case has("host key verification", "identification has changed"):
		return fmt.Errorf("%s: its ssh host key is unknown or has changed; check the key with: ssh %s", name, login(host))
	case has("permission denied", "too many authentication"):
		return fmt.Errorf("%s: the ssh login failed; append this node's public key (ssh-keygen creates one) to ~/.ssh/authorized_keys of %s, from its console or from a host that can log in there", name, login(host))
	case has("could not resolve", "name or service not known"):
		return fmt.Errorf("%s: the host name cannot be resolved; add it to /etc/hosts or DNS", name)
	case has("connect to host"):
		return fmt.Errorf("%s: ssh cannot connect (%s); check that the node is up and that sshd is running on it", name, last)
	case last != "":
		return fmt.Errorf("%s: %w (%s)", name, ErrCut, last)
	}
	return fmt.Errorf("%s: %w (%v)", name, ErrCut, err)
}
