// Package remote compares the configuration of the nodes and brings it to the others, over ssh.
//
// The other node needs no program of ours, only ssh, sh and the small tools of every Unix: it may run Heartbeat 3.0.6.
// A script goes there on standard input, and begins to act when all of it has arrived. What it has to say stands
// between lines with a number that nobody can guess, so that greetings of a login do no harm. A name or a text in a
// script is always quoted: see shellescape.Quote and Print.
package remote

import (
	"bytes"
	"cmp"
	"context"
	"crypto/rand"
	"encoding/hex"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"time"
)

// Patience is how long one script may take.
const Patience = 2 * time.Minute

// ErrCut is a connection that ended before the script did: it may have done its work, or not.
var ErrCut = errors.New("the connection was lost")

// ErrNoLogin means that a host answers, but that its key is unknown or it has refused the connection or all accounts.
var ErrNoLogin = errors.New("the login has failed")

type loginError struct{ error }

func (loginError) Unwrap() error { return ErrNoLogin }

// Shell runs scripts on other nodes, as root there.
type Shell struct {
	ask   bool // for passwords: a person is there
	reuse bool // Connections stay open, so that a password is asked once.

	asksSudo atomic.Bool // The caller asks for the password of sudo if an account needs one.

	mu        sync.Mutex
	links     map[string]links // by host
	opened    map[route]bool   // These have had a connection.
	routes    map[string]route // by host, once a script has run there
	addresses []string
	sockets   map[int]string // the directories of open connections, by the local account that runs ssh
}

// Open prepares for a person who can be asked for a password, or for nobody.
func Open(ask bool) *Shell {
	return &Shell{ask: ask, reuse: ask}
}

// KeepOpen prepares for many scripts: it reuses connections, and tries these addresses for a host that it cannot reach by
// name. The caller must check which host has answered.
func (s *Shell) KeepOpen(addresses []string) { s.reuse, s.addresses = true, addresses }

// Close ends the connections.
func (s *Shell) Close() {
	for r := range s.opened {
		if s.reuse {
			ctx, cancel := context.WithTimeout(context.Background(), 5*time.Second)
			_ = s.ssh(ctx, r, "-O", "exit", "--", r.login).Run()
			cancel()
		}
	}
	for _, dir := range s.sockets {
		_ = os.RemoveAll(dir)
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
	a := s.connect(ctx, host, script)
	if a.complete {
		return a.parts, nil
	}
	err := trouble(ctx, host, a.err, a.stderr, len(a.parts) > 0)
	if a.refusal == noGreeting || a.refusal == noHostKey || a.refusal == noLogin {
		err = loginError{err}
	}
	return a.parts, err
}

// attempt is the result of sending a script to a shell.
type attempt struct {
	parts    Parts
	complete bool
	stderr   string
	refusal  refusal
	err      error
}

func execute(cmd *exec.Cmd, input, script string) attempt {
	mark := newMark()
	cmd.Stdin = strings.NewReader(input + framed(mark, script))
	var out, errs bytes.Buffer
	cmd.Stdout, cmd.Stderr = &out, &errs
	cmd.WaitDelay = 2 * time.Second // a shared connection may keep standard error
	a := attempt{err: cmd.Run()}
	a.parts, a.stderr = split(out.Bytes(), mark), errs.String()
	if n := len(a.parts); n > 0 && a.parts[n-1].Name == "end" {
		a.parts, a.complete = a.parts[:n-1], true
	} else if n == 0 {
		a.refusal = refusalIn(a.stderr + out.String())
	}
	return a
}

// Exec runs a script on host, or on this machine if host is empty, and returns its output and its exit code. The script
// runs to its end even if this process is killed.
func (s *Shell) Exec(ctx context.Context, host, script string, limit time.Duration) (output string, code int, err error) {
	script = "cd /; umask 022; say begun\nout=$( (\n" + script + "\n) 2>&1 )\ncode=$?\nsay code; printf %s $code; say out; [ -z \"$out\" ] || printf '%s\\n' \"$out\""
	var parts Parts
	if host == "" {
		parts, err = runHere(ctx, script, limit)
	} else {
		parts, err = s.run(ctx, host, script, limit)
	}
	if err != nil {
		return "", 0, err
	}
	out, _ := parts.Find("out")
	text, _ := parts.Find("code")
	code, err = strconv.Atoi(string(text))
	return string(out), code, err
}

// runHere is run on this machine.
func runHere(ctx context.Context, script string, limit time.Duration) (Parts, error) {
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	cmd := exec.CommandContext(ctx, "sh")
	cmd.Dir, cmd.SysProcAttr = "/", &syscall.SysProcAttr{Setsid: true}
	a := execute(cmd, "", script)
	if !a.complete {
		return nil, fmt.Errorf("a command on this node did not finish: %w", cmp.Or(ctx.Err(), a.err))
	}
	return a.parts, nil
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
		return fmt.Errorf("%s: the ssh login failed; append this node's public key (ssh-keygen creates one) to ~/.ssh/authorized_keys of %s, from its console or from a host that can log in there; if it is there, check that its from= has this node's address", name, login(host))
	case has("could not resolve", "name or service not known"):
		return fmt.Errorf("%s: the host name cannot be resolved; add it to /etc/hosts or DNS", name)
	case refusalIn(said) == noGreeting:
		return fmt.Errorf("%s: sshd has not admitted the connection (%s); it does that for a while after failed logins (PerSourcePenalties), "+
			"and when it is overloaded (MaxStartups); wait a minute, and repeat the command", name, last)
	case refusalIn(said) == noConnection:
		return fmt.Errorf("%s: ssh cannot connect (%s); check that the node is up and that sshd is running on it", name, last)
	case last != "":
		return fmt.Errorf("%s: %w (%s)", name, ErrCut, last)
	}
	return fmt.Errorf("%s: %w (%v)", name, ErrCut, err)
}
