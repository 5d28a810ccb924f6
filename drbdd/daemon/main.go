package daemon

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"os/signal"
	"strings"
	"syscall"

	"golang.org/x/sys/unix"

	"example.org/classicha.git/docs"
	"example.org/classicha.git/drbdd/blockdev/flusher"
	"example.org/classicha.git/drbdd/replica"
	"example.org/classicha.git/internal/getopt"
	"example.org/classicha.git/internal/hlog"
	"example.org/classicha.git/internal/memlock"
	"example.org/classicha.git/internal/release"
	"example.org/classicha.git/internal/sdnotify"
	"example.org/classicha.git/internal/writer"
)

// Options are those of the daemon, and the words of drbdd.cf.
func Options() getopt.Table {
	t := getopt.Table{
		{Letter: 'f', Value: "FILE", Help: "read FILE instead of /etc/drbdd.cf"},
		{Name: "check", Help: "check the settings and exit"},
		{Name: "reexec", Help: "replace the running drbdd with this program; I/O pauses briefly"},
		{Name: "give-up", Value: "DEVICE", Help: "remove a ublk device (drbd0, ublkb0) whose drbdd is gone; waiting I/O fails"},
		{Letter: 'V', Name: "version", Help: "print the DRBD version that drbdd implements and its own version"},
		{Letter: 'h', Name: "help", Help: "print this help"},
	}
	for _, n := range SettingNames() {
		t = append(t, getopt.Row{Name: n, Value: "VALUE"})
	}
	return t
}

const usage = `usage: drbdd [-f FILE] [--SETTING=VALUE ...] [--reexec]
       drbdd [-f FILE] --check
       drbdd --give-up=DEVICE
       drbdd --install | --uninstall

drbdd replicates the block devices that drbdadm and drbdsetup configure.
It encrypts the connection to another drbdd. In drbd.conf, tls yes requires that.

  -f FILE          read the settings from FILE instead of /etc/drbdd.cf
  --SETTING=VALUE  override a setting of that file, such as evict-after
                   or scrub; see drbdd.cf(5)
  --check          check the settings and exit
  --reexec         replace the running drbdd with this program;
                   I/O pauses briefly
  --give-up        remove a ublk device whose drbdd is gone; waiting I/O fails
                   (DEVICE is drbd0, or the kernel's name ublkb0)
  --install        install this program with its links, scripts and units
  --uninstall      remove the installed files
`

const settingsFile = "/etc/drbdd.cf"

// Main is the daemon.
func Main(args []string, stdout, stderr io.Writer) int {
	file, given := settingsFile, false
	var words [][2]string
	reexec, check, lost := false, false, ""
	p := Options().Parse("drbdd", args)
	for o, ok := p.Next(); ok; o, ok = p.Next() {
		word, value, isWord := strings.Cut(strings.TrimPrefix(o.Word, "--"), "=")
		switch {
		case o.Short == 'h':
			_, _ = io.WriteString(stdout, usage)
			return 0
		case o.Short == 'V':
			_, _ = fmt.Fprintf(stdout, "drbdd %s (api:1/proto:86-101)\n%s\n", Version, ownVersion())
			return 0
		case o.Long == "reexec" && o.Err == nil:
			reexec = true
		case o.Long == "check" && o.Err == nil:
			check = true
		case o.Short == 'f' && o.Err == nil:
			file, given = o.Arg, true
		case o.Long == "give-up" && o.Err == nil:
			lost = strings.TrimPrefix(o.Arg, "/dev/")
		case o.Long != "" && o.Err == nil:
			words = append(words, [2]string{o.Long, o.Arg})
		case o.Short == 0 && isWord: // Set says what is wrong with its name
			words = append(words, [2]string{word, value})
		default:
			return noOption(o.Word, stderr)
		}
	}
	if rest := p.Operands(); len(rest) > 0 {
		return noOption(rest[0], stderr)
	}
	set, err := (&settingsSource{file: file, required: given, overrides: words}).load(stderr)
	if err == nil {
		err = errors.Join(set.tlsFiles().Check(), set.snapshots.Refusal())
	}
	facility, known := hlog.ParseFacility(set.Facility)
	if err == nil && !known && lost == "" {
		err = fmt.Errorf("unknown logfacility %q; use a syslog facility such as daemon or local0, or none", set.Facility)
	}
	if err == nil && check {
		return 0
	}
	if err == nil && lost != "" {
		if err = giveUp(set, lost); err == nil {
			return 0
		}
	}
	if err != nil {
		fmt.Fprintln(stderr, "drbdd:", err)
		return 1
	}
	return run(set, facility, reexec, stderr)
}

func noOption(word string, stderr io.Writer) int {
	_, _ = fmt.Fprintf(stderr, "drbdd: %q is not an option\n%s", word, usage)
	return 2
}

func ownVersion() string { return release.Line("drbdd", "DRBD "+Version) }

func run(set Settings, facility hlog.Facility, reexec bool, stderr io.Writer) int {
	writerErr := writer.Start((*exec.Cmd).Start)
	defer writer.Abandon(logFlush)
	log := hlog.New(hlog.Options{Entity: "drbd"}, hlog.Config{Facility: facility, LogFile: set.LogFile, Stderr: terminal(stderr), Owner: "root"})
	defer log.Close()
	s := NewServer(set, log)
	if writerErr != nil {
		s.logf(replica.Warn, "drbd", "%v; a hanging file system can prevent drbdd from exiting", writerErr)
	}
	s.protect()
	if err := s.lockPID(reexec); err != nil {
		fmt.Fprintln(stderr, "drbdd:", err)
		return 1
	}
	defer s.writePID("")
	s.publishSettings("", "")
	ctx, stop := signal.NotifyContext(context.Background(), syscall.SIGTERM, syscall.SIGINT)
	defer stop()
	if systemd := sdnotify.FromEnv(); systemd != "" {
		_ = os.Unsetenv(sdnotify.Variable) // The socket is not meant for child processes.
		go s.feedWatchdog(ctx, systemd)
	}
	s.logf(replica.Info, "drbd", "initialized. Version: %s (api:1/proto:86-101)", Version)
	s.logf(replica.Info, "drbd", "%s", ownVersion())
	if err := set.snapshots.Check(); err != nil {
		s.logf(replica.Error, "drbd", "drbdd.cf: %v", err)
	}
	if err := s.Run(ctx); err != nil {
		fmt.Fprintln(stderr, "drbdd:", err)
		return 1
	}
	s.logf(replica.Info, "drbd", "exiting; I/O on open devices waits for the next drbdd")
	return 0
}

// terminal is where lines go besides the log: a person who started the daemon by
// hand wants to see them, a service manager has them from syslog.
func terminal(w io.Writer) io.Writer {
	if f, ok := w.(*os.File); ok {
		if _, err := unix.IoctlGetTermios(int(f.Fd()), unix.TCGETS); err == nil {
			return w
		}
	}
	return nil
}

// protect keeps the daemon able to write when the machine is short of memory: the
// memory may only be had by writing through it.
func (s *Server) protect() {
	warn := func(what string, err error) {
		if err != nil {
			s.logf(replica.Warn, "drbd", "%s: %v", what, err)
		}
	}
	if s.set.MLock {
		warn("cannot lock memory", memlock.All())
		memlock.Release(docs.Manual)
	}
	if err := flusher.Protect(); err != nil {
		s.logf(replica.Warn, "drbd", "drbdd and its devices may hang forever when memory is low: %v", err)
	}
	warn("oom_score_adj", os.WriteFile("/proc/self/oom_score_adj", []byte("-1000"), 0o644))
}
