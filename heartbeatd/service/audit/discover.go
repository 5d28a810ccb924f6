package audit

import (
	"cmp"
	"fmt"
	"net/netip"
	"path"
	"regexp"
	"slices"
	"strings"
	"sync"

	"example.org/classicha.git/heartbeatd/catalog/services"
	"example.org/classicha.git/heartbeatd/cluster/monitor"
	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/heartbeatd/network/sockets"
)

// This file and the two named discover*.go find the layout of a unit that has no row in package services:
//
//	package, unit, processes --> names, accounts --> files --> the paths in those files --> further files, data

// discovery is what is known about one such unit.
type discovery struct {
	*audit
	s       service
	pkg     Package
	running Running

	names     []string  // Its directories are probably called like one of these.
	accounts  []account // They exclude root.
	arguments []string  // These are the absolute paths on its command lines.
	files     []string
	mentioned []string // These are the absolute paths in those files.
}

type account struct{ name, uid, gid, home string }

// launchers run other programs, so their own names and packages say nothing about a service.
var launchers = regexp.MustCompile(`^((ba|da|z)?sh|env|python.*|perl.*|ruby.*|node.*|java|php.*|lua.*|dotnet|flock|nice|su|runuser|setpriv|docker.*|podman.*|sshd|systemd.*)$`)

func (a *audit) discover(s service) *discovery {
	d := &discovery{audit: a, s: s}
	if a.Package != nil {
		d.pkg = a.Package(a.resolve(cmp.Or(s.unit["SourcePath"], s.unit["FragmentPath"])).path)
	}
	if a.Inspect != nil {
		d.running = a.Inspect(a.writer(s))
	}
	unit, _, _ := strings.Cut(strings.TrimSuffix(s.unit["Id"], ".service"), "@")
	command := s.unit.command()
	d.findAccounts(unit)
	names := append([]string{unit}, d.pkg.Names...)
	if len(command) > 0 {
		names = append(names, path.Base(command[0]))
	}
	for _, name := range append(names, s.unit["User"]) {
		if name != "" && name != "root" && !launchers.MatchString(name) && !slices.Contains(d.names, name) {
			d.names = append(d.names, name)
		}
	}
	d.arguments = pathsIn(" " + strings.Join(slices.Concat(command, d.running.Words), " "))
	d.findFiles()
	return d
}

func (d *discovery) packaged() bool { return len(d.pkg.Names) > 0 }

func (d *discovery) findAccounts(unit string) {
	text, _ := d.read("/etc/passwd")
	for line := range strings.Lines(text) {
		f := strings.Split(line, ":")
		if len(f) == 7 && f[2] != "0" && f[0] != "nobody" &&
			(slices.Contains(d.running.UIDs, f[2]) || slices.Contains([]string{f[0], f[2]}, d.s.unit["User"]) || d.packaged() && f[0] == unit) {
			d.accounts = append(d.accounts, account{f[0], f[2], f[3], f[5]})
		}
	}
}

// complete adds what was found to the layout of a unit, whose Data are those that it declares or has open.
func (d *discovery) complete(l *services.Layout) {
	if guessed := d.dataDirs(); d.packaged() || len(l.Data) == 0 {
		l.Data = outermost(slices.Concat(l.Data, guessed))
	}
	l.Config = slices.DeleteFunc(d.files, func(name string) bool { return services.Within(name, l.Data...) })
	l.Personal, l.Refusal = d.personal(l.Config), cmp.Or(l.Refusal, d.refusal())
	for _, a := range d.accounts {
		l.Accounts = append(l.Accounts, a.name)
	}
	listeners := slices.DeleteFunc(d.running.Listeners, func(s sockets.Listener) bool { return services.IsRandomPort(s.At.Port()) })
	slices.SortFunc(listeners, func(a, b sockets.Listener) int {
		return cmp.Or(cmp.Compare(a.At.Port(), b.At.Port()), a.At.Compare(b.At))
	})
	for _, s := range listeners {
		port := fmt.Sprint(s.At.Port(), map[bool]string{false: "/tcp", true: "/udp"}[s.UDP])
		if !slices.Contains(l.Ports, port) {
			l.Ports = append(l.Ports, port)
		}
	}
	if l.Refusal == "" {
		l.Monitor, l.Greeting = d.greetingCheck(listeners)
	}
	l.Gaps.Data, l.Gaps.MoreData = len(l.Data) == 0 && !d.packaged(), len(l.Data) > 0 && !d.packaged() && d.s.unit["StateDirectory"] == ""
	l.Gaps.Config = slices.ContainsFunc(d.unpackaged(), func(name string) bool { return !services.Within(name, l.Data...) })
	l.Gaps.Check = l.Monitor == ""
}

// earlyTargets are reached before any service starts, so what they pull in is a part of the operating system.
var earlyTargets = []string{"sysinit.target", "network-pre.target", "network-online.target", "local-fs.target"}

func (d *discovery) refusal() string {
	switch {
	case slices.ContainsFunc(d.running.Listeners, func(s sockets.Listener) bool { return !s.UDP && s.At.Port() == 22 && s.At.Addr().IsUnspecified() }):
		return services.AcceptsLogins(d.s.Raw)
	case slices.ContainsFunc(d.s.unit.list("WantedBy", "RequiredBy"), func(target string) bool { return slices.Contains(earlyTargets, target) }):
		return services.RunsOnEachNode(d.s.Raw)
	}
	return ""
}

// greetingCheck returns the monitor for the lowest port that speaks first, and its description. It uses only the loopback
// addresses, because all nodes have them.
func (d *discovery) greetingCheck(listeners []sockets.Listener) (line, text string) {
	const maxPorts = 16
	var targets []netip.AddrPort
	for _, s := range listeners {
		for _, address := range slices.Backward(sockets.LocalAddrs(s.At.Addr(), nil)) { // IPv4 comes first.
			if at := netip.AddrPortFrom(address, s.At.Port()); !s.UDP && d.Greet != nil && len(targets) < maxPorts && !slices.Contains(targets, at) {
				targets = append(targets, at)
			}
		}
	}
	var all sync.WaitGroup
	answers := make([]string, len(targets))
	for i, at := range targets {
		all.Go(func() { answers[i] = d.Greet(at) })
	}
	all.Wait()
	for i, at := range targets {
		if g, known := services.FindGreeting(answers[i]); known && strings.HasPrefix(answers[i], g.Begins) {
			check := monitor.Check{Kind: monitor.TCP, Target: at.String(), Expect: strings.TrimSpace(g.Begins)}
			return services.GreetingOptions + " " + config.CheckText(check), fmt.Sprintf("port %d must greet with %s", at.Port(), check.Expect)
		}
	}
	return "", ""
}
