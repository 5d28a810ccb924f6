package alert

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"

	"example.org/classicha.git/internal/proc"
)

const (
	killGrace = time.Second // between TERM and KILL
	mostSaid  = 4 << 10     // of a program's output is looked at
)

// markName is in the environment of a program and of all that it starts.
const markName = "HA_alert_run"

// deliver sends the mail or runs the program of the line for one alert.
func (r *receiver) deliver(a told) error {
	o, l := r.q.o, r.line
	path, args, input := l.Program, l.Args, ""
	if l.Address != "" {
		if tried, err := r.mailBySMTP(a); tried {
			return err
		}
		if path = o.Mail; path == "" {
			return errors.New("neither sendmail nor mail is installed")
		}
		args, input = letter(path, l.Address, o.Node, a)
	}
	if r.killed != 0 && proc.GroupRuns(r.killed) {
		return fmt.Errorf("%s is not run, because its previous call cannot be killed", path)
	}
	r.killed = 0
	ctx, cancel := context.WithTimeout(r.q.ctx, o.limit)
	defer cancel()
	said, err := r.run(ctx, path, args, append(slices.Clone(o.Env), environ(l, o.Node, a)...), input)
	switch {
	case err == nil:
		return nil
	case ctx.Err() != nil:
		return fmt.Errorf("%s was killed with its child processes: it ran for more than %s", path, o.limit)
	case said != "":
		return fmt.Errorf("%s: %w: %s", path, err, said)
	}
	return fmt.Errorf("%s: %w", path, err)
}

// run waits for the end of a program. What that has left in the background goes on: a mail server may deliver there.
// When ctx ends, nothing of it is left.
func (r *receiver) run(ctx context.Context, path string, args, env []string, input string) (said string, err error) {
	mark := markName + "=" + strconv.Itoa(os.Getpid()) + "." + rand.Text()
	stdin, in, err := os.Pipe()
	if err != nil {
		return "", err
	}
	defer stdin.Close()
	_, err = io.WriteString(in, input) // less than a pipe holds
	in.Close()
	if err != nil {
		return "", err
	}
	out, stdout, err := os.Pipe()
	if err != nil {
		return "", err
	}
	first := make(chan string, 1)
	go listen(out, first)
	cmd, err := proc.StartScript(path, args, func(cmd *exec.Cmd) error {
		cmd.Env, cmd.Dir, cmd.Stdin, cmd.Stdout, cmd.Stderr = append(env, mark), "/", stdin, stdout, stdout
		return r.q.o.Start(cmd)
	})
	stdout.Close()
	if err != nil {
		return "", err
	}
	ended := make(chan error, 1)
	go func() { ended <- cmd.Wait() }()
	select {
	case err = <-ended:
	case <-ctx.Done():
		killAll(mark, syscall.SIGTERM)
		select {
		case <-ended:
		case <-time.After(killGrace):
		}
		for range 10 { // what is killed may just start something
			if killAll(mark, syscall.SIGKILL) == 0 {
				break
			}
			time.Sleep(10 * time.Millisecond)
		}
		if !proc.GroupEnds(cmd.Process.Pid, killGrace) {
			r.killed = cmd.Process.Pid
		}
		return "", ctx.Err()
	}
	if err != nil {
		select {
		case said = <-first:
		case <-time.After(100 * time.Millisecond): // something in the background holds the output
		}
	}
	return said, err
}

// listen takes the output of a program, and of what it has left in the background, as long as somebody can write.
func listen(out *os.File, first chan<- string) {
	defer func() { _ = out.Close() }()
	head, _ := io.ReadAll(io.LimitReader(out, mostSaid))
	line, _, _ := strings.Cut(strings.TrimSpace(string(head)), "\n")
	first <- strings.ToValidUTF8(line, "?")
	_, _ = io.Copy(io.Discard, out)
}

// killAll sends a signal to each process that has the mark, in whatever group or session it is.
func killAll(mark string, sig syscall.Signal) (found int) {
	dirs, _ := filepath.Glob("/proc/[0-9]*")
	for _, dir := range dirs {
		pid, _ := strconv.Atoi(filepath.Base(dir))
		env, _ := os.ReadFile(dir + "/environ")
		if pid != os.Getpid() && strings.Contains("\x00"+string(env), "\x00"+mark+"\x00") {
			found++
			_ = syscall.Kill(pid, sig)
		}
	}
	return found
}
