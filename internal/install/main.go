package install

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"strings"
	"syscall"

	"example.org/classicha.git/internal/release"
)

// Places say where things go: the variables of "make install".
type Places struct {
	Dest    string // DESTDIR, before all others
	Prefix  string // PREFIX
	Sysconf string // SYSCONFDIR
	Unit    string // UNITDIR
	Udev    string // UDEVDIR
}

// Program is what can be installed.
type Program struct {
	Name  string
	Files func(Places) List
	// Packages of the distributions that have files of the same names.
	Packages []string
	// PID is the process of the daemon that runs on this machine, 0 if there is none.
	PID func() int
	// Next is what to do now, in sentences and commands. Old tells that the daemon that
	// runs is not the installed program.
	Next func(old bool) string
	// Stop is the command that ends the daemon.
	Stop string
}

const usage = `usage: %[1]s --install [DESTDIR=DIR] [PREFIX=/usr] [SYSCONFDIR=/etc] [UNITDIR=DIR] [UDEVDIR=DIR] [PROGRAM=FILE]
       %[1]s --uninstall [DESTDIR=DIR] ...

Installs this program with its links, scripts, units and manual pages.
Files of other software that are replaced are kept as NAME.before. The configuration is not changed.
DESTDIR installs everything below that directory. PROGRAM names a file to install instead of the running program.
--uninstall removes the installed files that have not been modified, and keeps the configuration.
`

// Main is "PROGRAM --install" and "PROGRAM --uninstall"; args begins with that option.
func (p Program) Main(args []string, stdout, stderr io.Writer) int {
	to := Places{Prefix: "/usr", Sysconf: "/etc"}
	self := "/proc/self/exe" // also when the file was replaced meanwhile
	words := map[string]*string{"DESTDIR": &to.Dest, "PREFIX": &to.Prefix, "SYSCONFDIR": &to.Sysconf, "UNITDIR": &to.Unit, "UDEVDIR": &to.Udev, "PROGRAM": &self}
	for _, a := range args[1:] {
		name, value, ok := strings.Cut(a, "=")
		switch word := words[name]; {
		case a == "-h" || a == "--help":
			_, _ = fmt.Fprintf(stdout, usage, p.Name)
			return 0
		case !ok || word == nil:
			_, _ = fmt.Fprintf(stderr, "%[1]s: %[2]s: unknown argument %[3]q\n"+usage, p.Name, args[0], a)
			return 2
		case name != "DESTDIR" && name != "PROGRAM" && value != "" && value[0] != '/':
			_, _ = fmt.Fprintf(stderr, "%s: %s: %s must begin with /: write %s=/%s\n", p.Name, args[0], a, name, value)
			return 2
		default:
			*word = value
		}
	}
	if to.Dest != "" && filepath.Clean(to.Dest) == "/" {
		to.Dest = ""
	}
	to.Unit = cmp.Or(to.Unit, to.Sysconf+"/systemd/system")
	to.Udev = cmp.Or(to.Udev, to.Sysconf+"/udev/rules.d")
	do := p.install
	if args[0] == "--uninstall" {
		do = p.uninstall
	}
	if err := do(to, self, stdout); err != nil {
		_, _ = fmt.Fprintf(stderr, "%s: %s: %v\n", p.Name, args[0], err)
		return 1
	}
	return 0
}

func (p Program) install(to Places, self string, stdout io.Writer) error {
	stop := make(chan os.Signal, 1)
	signal.Notify(stop, syscall.SIGINT, syscall.SIGTERM, syscall.SIGHUP)
	defer signal.Stop(stop)
	w := work{dest: to.Dest, name: p.Name, self: self, interrupted: func() bool { return len(stop) > 0 }}
	list := p.Files(to)
	if err := w.prepare(list); err != nil {
		return fmt.Errorf("%w; nothing was changed%s", err, p.remedy("--install", err))
	}
	// From here on a signal waits: it is a matter of milliseconds.
	err := w.commit()
	for _, k := range w.kept {
		_, _ = fmt.Fprintln(stdout, "kept:", k)
	}
	if err != nil {
		return fmt.Errorf("%w; %d of %d files and links were installed, each of them completely: fix the error, then run the same command again", err, w.changed, w.changed+len(w.new))
	}
	w.removeRetired(list)
	_, _ = fmt.Fprintf(stdout, "%s %s is installed", p.Name, release.Version)
	if to.Dest != "" {
		_, _ = fmt.Fprintf(stdout, " in %s: %d files and links\n", to.Dest, w.changed+w.same)
		return nil
	}
	_, _ = fmt.Fprintf(stdout, ": %d files and links are new, %d were already up to date\n", w.changed, w.same)
	if others := packages(p.Packages); len(others) > 0 {
		_, _ = fmt.Fprintf(stdout, "Files with the same names belong to %s: after the next upgrade or removal of that software, run %s --install again.\n", strings.Join(others, " and "), p.Name)
	}
	old := false
	if pid := p.PID(); pid != 0 {
		runs, errRuns := os.Stat(fmt.Sprintf("/proc/%d/exe", pid))
		is, err := os.Stat(list.program())
		if old = errRuns != nil || err != nil || !os.SameFile(runs, is); old {
			_, _ = fmt.Fprintf(stdout, "The running daemon (PID %d) is still the previous program.\n", pid)
		}
	}
	_, _ = io.WriteString(stdout, p.Next(old))
	return nil
}

func (p Program) uninstall(to Places, _ string, stdout io.Writer) error {
	if to.Dest == "" {
		if found := packages([]string{p.Name}); len(found) > 0 {
			return fmt.Errorf("these files belong to %s: use the package manager instead (such as apt remove %s)", found[0], p.Name)
		}
		if pid := p.PID(); pid != 0 {
			return fmt.Errorf("the daemon is running (PID %d): run %s, then run the same command again", pid, p.Stop)
		}
	}
	w := work{dest: to.Dest, name: p.Name}
	stays, err := w.remove(p.Files(to))
	if err != nil {
		return fmt.Errorf("%w%s", err, p.remedy("--uninstall", err))
	}
	for _, s := range stays {
		_, _ = fmt.Fprintln(stdout, "kept, because it was modified:", s)
	}
	for _, k := range w.kept {
		_, _ = fmt.Fprintln(stdout, "saved by the installation; rename it to restore it:", k)
	}
	_, _ = fmt.Fprintf(stdout, "%s was removed: %d files and links. The configuration was kept.\n", p.Name, w.changed)
	return nil
}

// program is where it goes.
func (l List) program() string {
	for _, it := range l.items {
		if it.mode&program != 0 {
			return it.path
		}
	}
	return ""
}

// remedy is what to type after an error of a command.
func (p Program) remedy(command string, err error) string {
	switch {
	case errors.Is(err, fs.ErrPermission) && os.Geteuid() != 0:
		return ". Run the command as root, or name a directory that you can write to: " + p.Name + " " + command + " DESTDIR=DIR"
	case errors.Is(err, syscall.ENOTDIR):
		return ". A file is in the place of a directory: move the file away"
	case errors.Is(err, syscall.EROFS):
		return ". Make the file system writable (mount -o remount,rw), then run the same command again"
	}
	return ""
}

// packages are those of the names that dpkg or rpm has installed.
func packages(names []string) (found []string) {
	for _, n := range names {
		out, _ := exec.Command("dpkg-query", "-W", "-f", "${db:Status-Status}", n).Output()
		if string(out) == "installed" || exec.Command("rpm", "-q", n).Run() == nil {
			found = append(found, "the package "+n)
		}
	}
	return found
}

// ReloadAdvice is the line that comes before the advice to restart a daemon. It is empty without systemd.
func ReloadAdvice() string {
	if !Systemd() {
		return ""
	}
	return "First run \"systemctl daemon-reload\".\n"
}

// Systemd tells whether systemd runs this machine.
func Systemd() bool { return exists("/run/systemd/system") }
