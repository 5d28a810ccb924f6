package host

import (
	"context"
	"fmt"
	"io"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"golang.org/x/sys/unix"

	"example.org/classicha.git/heartbeatd/catalog"
	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/heartbeatd/node/sysenv"
)

// A verb may stop the group whose file system it uses, or end the operator's login. The resource script then kills each
// process that has a directory or a file open there. This file keeps that from ending the verb halfway.

// OutputLog gets the output of a verb whose terminal, pipe or output file is gone.
const OutputLog = "/var/log/hb.log"

// Detach is Interruptible for a verb that changes the cluster. It makes the process let go of the file systems of all
// groups. Call finish after the last output.
func Detach(dir string) (ctx context.Context, finish func(), err error) {
	env := sysenv.Env(dir)
	env.Resolve = nil // A switchover must not wait for DNS.
	conf, _ := config.Load(sysenv.Files(dir), env)
	var mounts []string
	if conf != nil && conf.Resources != nil {
		for _, g := range conf.Resources.Groups {
			for _, r := range g.Resources {
				if spec := r.Spec(); spec.Kind == catalog.Mount {
					mounts = append(mounts, withoutLinks(spec.FS.Dir))
				}
			}
		}
	}
	return detach(mounts)
}

func detach(mounts []string) (ctx context.Context, finish func(), err error) {
	if program, on := usedOn(mounts, "exe"); on {
		return nil, nil, fmt.Errorf("nothing was changed, because %s is on the file system of a group, which this verb may stop; run the installed hb", program)
	}
	ignored := []os.Signal{unix.SIGHUP, unix.SIGPIPE}
	_, exposed := usedOn(mounts, "cwd")
	if exposed {
		if err := os.Chdir("/"); err != nil {
			return nil, nil, err
		}
	}
	files, _ := os.ReadDir("/proc/self/fd")
	var copiers []func()
	for _, entry := range files {
		if _, on := usedOn(mounts, "fd/"+entry.Name()); on {
			fd, _ := strconv.Atoi(entry.Name())
			wait, err := handOver(fd)
			if err != nil {
				return nil, nil, fmt.Errorf("nothing was changed, because hb cannot let go of a file on the file system of a group: %w", err)
			}
			exposed, copiers = true, append(copiers, wait)
		}
	}
	ending := []os.Signal{os.Interrupt}
	if exposed { // The callers still use that file system. sudo and timeout pass on the SIGTERM that is meant for them.
		ignored = append(ignored, unix.SIGTERM)
	} else {
		ending = append(ending, unix.SIGTERM)
	}
	signal.Notify(make(chan os.Signal, 1), ignored...)
	ctx, stop := signal.NotifyContext(context.Background(), ending...)
	return ctx, func() {
		stop()
		for _, wait := range copiers {
			wait()
		}
	}, nil
}

// usedOn reports whether a link in /proc/self leads below one of the mount points. It does not access them.
func usedOn(mounts []string, link string) (path string, on bool) {
	path, _ = os.Readlink("/proc/self/" + link)
	return path, slices.ContainsFunc(mounts, func(dir string) bool { return dir != "" && strings.HasPrefix(path+"/", dir+"/") })
}

// handOver gives an output file to a process that may be killed, and writes to that one instead. Any other file is
// replaced by /dev/null. wait returns when the output has been written.
func handOver(fd int) (wait func(), err error) {
	if fd != unix.Stdout && fd != unix.Stderr {
		return func() {}, toNull(fd)
	}
	duplicate, err := unix.FcntlInt(uintptr(fd), unix.F_DUPFD_CLOEXEC, 0)
	if err != nil {
		return nil, err
	}
	file := os.NewFile(uintptr(duplicate), "output")
	defer func() { _ = file.Close() }()
	r, w, err := os.Pipe()
	if err != nil {
		return nil, err
	}
	defer func() { _, _ = r.Close(), w.Close() }()
	cat := exec.Command("cat")
	cat.Stdin, cat.Stdout, cat.SysProcAttr = r, file, &unix.SysProcAttr{Setpgid: true}
	if err := cat.Start(); err != nil {
		return nil, err
	}
	return func() {
		_ = toNull(fd)
		timer := time.AfterFunc(5*time.Second, func() { _ = cat.Process.Kill() })
		_ = cat.Wait()
		timer.Stop()
	}, unix.Dup3(int(w.Fd()), fd, 0)
}

// Lasting returns a writer that appends to OutputLog what w does not take.
func Lasting(w io.Writer) io.Writer { return lasting{w, OutputLog} }

type lasting struct {
	w   io.Writer
	log string
}

func (l lasting) Write(p []byte) (int, error) {
	if n, err := l.w.Write(p); err == nil {
		return n, nil
	}
	f, err := os.OpenFile(l.log, os.O_WRONLY|os.O_APPEND|os.O_CREATE, 0o600)
	if err != nil {
		return 0, err
	}
	defer func() { _ = f.Close() }()
	return f.Write(p)
}

// withoutLinks returns a mount point as /proc shows it. It does not look at the mount point, which may hang.
func withoutLinks(dir string) string {
	for range 8 {
		parent, err := filepath.EvalSymlinks(filepath.Dir(filepath.Clean(dir)))
		if err != nil || !filepath.IsAbs(dir) {
			break
		}
		dir = filepath.Join(parent, filepath.Base(dir))
		target, err := os.Readlink(dir)
		if err != nil {
			break
		}
		if !filepath.IsAbs(target) {
			target = filepath.Join(parent, target)
		}
		dir = target
	}
	return dir
}
