package remote

import (
	"context"
	"crypto/sha256"
	"fmt"
	"net"
	"os"
	"os/exec"
	"os/user"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"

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
	rootOnly bool   // The route is refused unless sudo works without a password.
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
		return leaveHome + "sudo -S -k -p '' sh", r.password + "\n"
	case r.rootOnly:
		return leaveHome + "sh -c '" + trySudo + "echo " + noSudoText + " >&2'", ""
	}
	return leaveHome + "sh -c '" + trySudo + "exec sh'", ""
}

const (
	// The home directory may be on a mirror, and the users of a mirror are killed when its group stops.
	leaveHome     = "cd / && exec "
	trySudo       = "if sudo -n sh -c : 2>/dev/null </dev/null; then exec sudo -n sh; fi; "
	noSudoText    = "hb: no sudo"
	wrongHostText = "hb: wrong host"
)

// refusal says why ssh has certainly not started a script.
type refusal uint8

const (
	notRefused refusal = iota
	noConnection
	noGreeting
	noHostKey
	noLogin
	noSudo
	wrongHost
)

var refusals = []*regexp.Regexp{
	noConnection: regexp.MustCompile(`(?m)^ssh: (Could not resolve|connect to host)|^Connection closed by UNKNOWN`), // The latter comes from a proxy.
	noGreeting:   regexp.MustCompile(`(?m)^(kex_exchange_identification: |Connection closed by \S+ port |Connection timed out during banner)`),
	noHostKey:    regexp.MustCompile(`Host key verification failed`),
	noLogin:      regexp.MustCompile(`Permission denied \(|Too many authentication|Please login as`),
	noSudo:       regexp.MustCompile(noSudoText),
	wrongHost:    regexp.MustCompile(wrongHostText),
}

// endsAddress reports whether no other account can do better at that address.
func (r refusal) endsAddress() bool { return r == noConnection || r == noGreeting }

func refusalIn(output string) refusal {
	for r := noConnection; r <= wrongHost; r++ {
		if refusals[r].MatchString(output) {
			return r
		}
	}
	return notRefused
}

// links are further ways to a host.
type links struct {
	addresses []string
	identity  string
}

// UseLinks is KeepOpen with addresses for one host, which are also tried if its link fails later. They may belong to
// other hosts, so a script runs there only if the script identity succeeds first.
func (s *Shell) UseLinks(host string, addresses []string, identity string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.reuse = true
	put(&s.links, host, links{addresses, identity})
}

func (s *Shell) linksTo(host string) links {
	s.mu.Lock()
	defer s.mu.Unlock()
	if l, ok := s.links[host]; ok {
		return l
	}
	return links{s.addresses, ":"}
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
	put(&s.routes, host, r)
}

func put[K comparable, V any](m *map[K]V, key K, value V) {
	if *m == nil {
		*m = map[K]V{}
	}
	(*m)[key] = value
}

// connect sends a script over the first route that is not refused. If all are, it returns the first refusal.
func (s *Shell) connect(ctx context.Context, host, script string) attempt {
	known, ok := s.routeTo(host)
	logins, addresses := []route{known}, append([]string{""}, s.linksTo(host).addresses...)
	var refused []attempt
	if ok {
		a := s.try(ctx, host, known, script)
		if !a.refusal.endsAddress() {
			return a
		}
		refused, addresses = []attempt{a}, slices.DeleteFunc(addresses, func(a string) bool { return a == known.address })
	}
	own := s.configured(ctx, route{login: host})
	if !ok {
		logins = s.logins(ctx, host, own)
	}
	denied := map[route]bool{} // sshd and fail2ban count each failed login.
	for _, address := range addresses {
		for _, r := range logins {
			plain := route{login: r.login, caller: r.caller, prompts: r.prompts, address: address}
			if denied[plain] || r.prompts && address != "" && !refused[0].refusal.endsAddress() {
				continue
			}
			r.address = address
			a := s.tryKeyNames(ctx, host, r, own.keyNames, script)
			if a.refusal == notRefused {
				return a
			}
			denied[plain] = a.refusal != noSudo
			if a.refusal != noSudo {
				refused = append(refused, a)
			}
			if a.refusal == noLogin && address == "" {
				for _, plain.address = range own.addresses(ctx) {
					denied[plain] = true
				}
			}
			if a.refusal.endsAddress() || a.refusal == wrongHost {
				break
			}
		}
	}
	return refused[0]
}

// tryKeyNames looks for the host key of an address under the names of the host, and then under the address itself.
func (s *Shell) tryKeyNames(ctx context.Context, host string, r route, names []string, script string) attempt {
	if r.address != "" {
		for _, r.keyOf = range names {
			if a := s.try(ctx, host, r, script); a.refusal != noHostKey {
				return a
			}
		}
	}
	r.keyOf = ""
	return s.try(ctx, host, r, script)
}

func (s *Shell) try(ctx context.Context, host string, r route, script string) attempt {
	command, input := r.rootShell()
	if r.address != "" {
		input += "(\n" + s.linksTo(host).identity + "\n) </dev/null || { echo " + wrongHostText + " >&2; exit 1; }\n"
	}
	a := execute(s.ssh(ctx, r, "--", r.login, command), input, script)
	if a.complete {
		s.remember(host, r)
	}
	if a.complete || a.refusal == noSudo || a.refusal == wrongHost {
		s.mu.Lock()
		put(&s.opened, r, true)
		s.mu.Unlock()
	}
	return a
}

// logins returns root, the account that ssh is configured to use, and that of the operator who has called sudo. An
// account comes before root if the configuration names it, or if root has no key to offer. Passwords come last.
func (s *Shell) logins(ctx context.Context, host string, own sshConfig) (list []route) {
	plain := []route{{login: login(host)}}
	as := func(c sshConfig, caller *user.User) route {
		r := route{login: host, caller: caller}
		if !strings.Contains(host, "@") {
			r.login = c.account + "@" + host
		}
		if !slices.Contains(plain, r) {
			plain = append(plain, r)
		}
		return r
	}
	r := as(own, nil)
	if me, err := user.Current(); err == nil && r != plain[0] && own.account != me.Username {
		r.rootOnly = !s.asksSudo.Load()
		list = append(list, r)
	}
	if u, err := user.Lookup(os.Getenv("SUDO_USER")); err == nil && u.Uid != "0" && os.Geteuid() == 0 {
		r := as(s.configured(ctx, route{login: host, caller: u}), u)
		if !own.hasKey {
			list = append(list, r)
		}
	}
	list = append(list, plain...)
	for _, r := range slices.Backward(plain) {
		r.prompts = true
		if s.ask {
			list = append(list, r)
		}
	}
	return list
}

// sshConfig is what the configuration of ssh says about a host.
type sshConfig struct {
	account, hostname, port string
	keyNames                []string // known_hosts may have the host key under these names.
	hasKey                  bool     // ssh has a private key or an agent.
}

// addresses returns those behind the name of the host, as far as they can be found quickly.
func (c sshConfig) addresses(ctx context.Context) []string {
	ctx, cancel := context.WithTimeout(ctx, 2*time.Second)
	defer cancel()
	list, _ := net.DefaultResolver.LookupHost(ctx, c.hostname)
	return list
}

func (s *Shell) configured(ctx context.Context, r route) sshConfig {
	_, name, _ := strings.Cut(login(r.login), "@")
	c := sshConfig{account: "root", hostname: name, port: "22", hasKey: os.Getenv("SSH_AUTH_SOCK") != ""}
	out, _ := s.ssh(ctx, r, "-G", "--", r.login).Output()
	for line := range strings.Lines(string(out)) {
		switch key, value, _ := strings.Cut(strings.TrimSpace(line), " "); key {
		case "user":
			c.account = value
		case "port":
			c.port = value
		case "hostname":
			c.hostname = value
		case "identityfile":
			if me, err := user.Current(); err == nil && strings.HasPrefix(value, "~/") {
				value = me.HomeDir + value[1:]
			}
			_, err := os.Stat(value)
			c.hasKey = c.hasKey || err == nil || strings.ContainsAny(value, "%$") // ssh expands these later.
		}
	}
	if c.port != "22" {
		c.keyNames = []string{"[" + c.hostname + "]:" + c.port}
	}
	c.keyNames = slices.Compact(append(c.keyNames, c.hostname, name))
	return c
}

func (s *Shell) ssh(ctx context.Context, r route, args ...string) *exec.Cmd {
	cmd := exec.CommandContext(ctx, "ssh", "-T")
	options := []string{"ConnectTimeout=10", "ServerAliveInterval=5", "ServerAliveCountMax=3"}
	if r.address != "" {
		options[0] = "ConnectTimeout=3" // A dead host costs this time on each of its heartbeat links.
	}
	cmd.Dir = "/"
	uid, persist := os.Geteuid(), "60"
	if r.caller != nil {
		uid, _ = strconv.Atoi(r.caller.Uid)
		gid, _ := strconv.Atoi(r.caller.Gid)
		cmd.SysProcAttr = &syscall.SysProcAttr{Credential: &syscall.Credential{Uid: uint32(uid), Gid: uint32(gid)}}
	}
	if r.caller != nil || r.account() != "root" && strings.Contains(r.login, "@") {
		persist = "2h" // The keys may be in a home directory that a switchover takes away.
	}
	if !r.prompts {
		options = append(options, "BatchMode=yes")
	}
	if r.address != "" {
		options = append(options, "HostName="+strings.ReplaceAll(r.address, "%", "%%"))
	}
	if r.keyOf != "" {
		options = append(options, "HostKeyAlias="+r.keyOf)
	}
	if dir := s.socketDir(uid); dir != "" { // The name of a socket must be short.
		options = append(options, "ControlMaster=auto", "ControlPersist="+persist, fmt.Sprintf("ControlPath=%s/%.8x", dir, sha256.Sum256([]byte(r.login+" "+r.address))))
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
			put(&s.sockets, uid, dir)
		}
	}
	return s.sockets[uid]
}

// BecomeRoot logs in to host and makes sure that scripts run as root. On a terminal, it asks for the password of sudo.
func (s *Shell) BecomeRoot(ctx context.Context, host string) error {
	s.asksSudo.Store(s.ask)
	uid, _, err := s.Exec(ctx, host, "id -u", Patience)
	if err != nil || uid == "0\n" {
		return err
	}
	r, _ := s.routeTo(host)
	err = s.askSudo(ctx, host, r)
	if err != nil && s.ask && r.login != login(host) { // The account may have come before root.
		if s.try(ctx, host, route{login: login(host), address: r.address, keyOf: r.keyOf}, ":").complete {
			return nil
		}
	}
	return err
}

func (s *Shell) askSudo(ctx context.Context, host string, r route) error {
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
