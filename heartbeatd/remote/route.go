package remote

import (
	"context"
	"crypto/sha256"
	"fmt"
	"os"
	"os/exec"
	"os/user"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"syscall"

	"golang.org/x/term"
)

// This file finds a way to become root on a host.

// route is one way to log in.
type route struct {
	login    string     // USER@HOST
	caller   *user.User // This account has called sudo, and ssh runs with its keys. It is nil for the own account.
	address  string     // It replaces the name of the host.
	keyOf    string     // With an address, known_hosts has the host key under this name.
	prompts  bool
	password string // for sudo
}

func (r route) account() string {
	account, _, _ := strings.Cut(r.login, "@")
	return account
}

// rootShell returns the remote command, and what it reads before the script. An account without sudo gets a plain
// shell, which is enough to read logs.
func (r route) rootShell() (command, input string) {
	switch {
	case r.account() == "root":
		return "sh", ""
	case r.password != "":
		return "sudo -S -k -p '' sh", r.password + "\n"
	}
	return `sh -c 'if sudo -n sh -c : 2>/dev/null </dev/null; then exec sudo -n sh; fi; exec sh'`, ""
}

// refusal says why ssh has certainly not started a script.
type refusal uint8

const (
	notRefused refusal = iota
	noConnection
	noLogin
)

var (
	connectionFailed = regexp.MustCompile(`(?m)^ssh: (Could not resolve|connect to host)`)
	loginFailed      = regexp.MustCompile(`Permission denied \(|Too many authentication|Host key verification failed|Please login as`)
)

func refusalIn(output string) refusal {
	switch {
	case connectionFailed.MatchString(output):
		return noConnection
	case loginFailed.MatchString(output):
		return noLogin
	}
	return notRefused
}

func (s *Shell) routeTo(host string) (route, bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	r, ok := s.routes[host]
	return r, ok
}

func (s *Shell) remember(host string, r route) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.routes == nil {
		s.routes = map[string]route{}
	}
	s.routes[host] = r
}

// connect calls try until a route is not refused. If all are, it returns the first refusal.
func (s *Shell) connect(ctx context.Context, host string, try func(route) attempt) attempt {
	if r, ok := s.routeTo(host); ok {
		return try(r)
	}
	_, name, _ := strings.Cut(login(host), "@")
	places := []route{{}}
	for _, address := range s.addresses {
		places = append(places, route{address: address, keyOf: name}, route{address: address})
	}
	var refused []attempt
	unreachable := map[string]bool{}
	for _, place := range places {
		for r := range s.logins(ctx, host) {
			if unreachable[place.address] || r.prompts && place.address != "" && !unreachable[""] {
				break
			}
			r.address, r.keyOf = place.address, place.keyOf
			a := try(r)
			if a.complete {
				s.remember(host, r)
			}
			if a.refusal == notRefused {
				return a
			}
			refused, unreachable[place.address] = append(refused, a), a.refusal == noConnection
		}
	}
	return refused[0]
}

// logins yields root, the account that ssh is configured to use, and that of the operator who has called sudo. It asks for a
// password only if no key works.
func (s *Shell) logins(ctx context.Context, host string) func(yield func(route) bool) {
	return func(yield func(route) bool) {
		list := []route{{login: login(host)}}
		if !yield(list[0]) {
			return
		}
		callers := []*user.User{nil}
		if u, err := user.Lookup(os.Getenv("SUDO_USER")); err == nil && u.Uid != "0" && os.Geteuid() == 0 {
			callers = append(callers, u)
		}
		for _, caller := range callers {
			r := route{login: host, caller: caller}
			if !strings.Contains(host, "@") {
				r.login = s.configuredAccount(ctx, r) + "@" + host
			}
			if r != list[0] {
				if list = append(list, r); !yield(r) {
					return
				}
			}
		}
		for _, r := range slices.Backward(list) {
			if r.prompts = true; !s.ask || !yield(r) {
				return
			}
		}
	}
}

func (s *Shell) configuredAccount(ctx context.Context, r route) string {
	out, _ := s.ssh(ctx, r, "-G", "--", r.login).Output()
	for line := range strings.Lines(string(out)) {
		if account, ok := strings.CutPrefix(line, "user "); ok {
			return strings.TrimSpace(account)
		}
	}
	return "root"
}

func (s *Shell) ssh(ctx context.Context, r route, args ...string) *exec.Cmd {
	cmd := exec.CommandContext(ctx, "ssh", "-T")
	options := []string{"ConnectTimeout=10", "ServerAliveInterval=5", "ServerAliveCountMax=3"}
	uid := os.Geteuid()
	if r.caller != nil {
		uid, _ = strconv.Atoi(r.caller.Uid)
		gid, _ := strconv.Atoi(r.caller.Gid)
		cmd.Dir, cmd.SysProcAttr = "/", &syscall.SysProcAttr{Credential: &syscall.Credential{Uid: uint32(uid), Gid: uint32(gid)}}
	}
	if !r.prompts {
		options = append(options, "BatchMode=yes")
	}
	if r.address != "" {
		options = append(options, "HostName="+r.address)
	}
	if r.keyOf != "" {
		options = append(options, "HostKeyAlias="+r.keyOf)
	}
	if dir := s.socketDir(uid); dir != "" { // The name of a socket must be short.
		options = append(options, "ControlMaster=auto", "ControlPersist=60", fmt.Sprintf("ControlPath=%s/%.8x", dir, sha256.Sum256([]byte(r.login))))
	}
	for _, o := range options {
		cmd.Args = append(cmd.Args, "-o", o)
	}
	cmd.Args = append(cmd.Args, args...)
	return cmd
}

// socketDir returns "" if each script needs a new connection. It prefers /run, which works when the disk is full.
func (s *Shell) socketDir(uid int) string {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, parent := range []string{"/run", ""} {
		if !s.reuse || s.sockets[uid] != "" {
			break
		}
		if dir, err := os.MkdirTemp(parent, "hb-ssh-"); err == nil && os.Chown(dir, uid, -1) == nil {
			if s.sockets == nil {
				s.sockets = map[int]string{}
			}
			s.sockets[uid] = dir
		}
	}
	return s.sockets[uid]
}

// BecomeRoot logs in to host and makes sure that scripts run as root. On a terminal, it asks for the password of sudo.
func (s *Shell) BecomeRoot(ctx context.Context, host string) error {
	uid, _, err := s.Exec(ctx, host, "id -u", Patience)
	if err != nil || uid == "0\n" {
		return err
	}
	r, _ := s.routeTo(host)
	if !s.ask {
		return fmt.Errorf("%s cannot use sudo without a password; run the command on a terminal, or allow that with NOPASSWD in sudoers", r.login)
	}
	_, _ = fmt.Fprintf(os.Stderr, "[sudo] password for %s: ", r.login)
	password, err := term.ReadPassword(int(os.Stdin.Fd()))
	_, _ = fmt.Fprintln(os.Stderr)
	if err != nil || len(password) == 0 {
		return fmt.Errorf("%s needs a password for sudo", r.login)
	}
	r.password = string(password)
	command, input := r.rootShell()
	cmd := s.ssh(ctx, r, "--", r.login, command+" -c :") // sudo would take the lines of a script for more passwords.
	cmd.Stdin = strings.NewReader(input)
	if out, err := cmd.CombinedOutput(); err != nil {
		return fmt.Errorf("%s cannot use sudo: %s", r.login, strings.Join(strings.Fields(string(out)), " "))
	}
	s.remember(host, r)
	return nil
}
