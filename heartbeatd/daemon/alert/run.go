package alert

import (
	"context"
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

	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/internal/hlog"
	"example.org/classicha.git/internal/proc"
)

const (
	killGrace = time.Second // between TERM and KILL
	mostSaid  = 4 << 10     // of a program's output is looked at
)

// markName is in the environment of a program and of all that it starts.
const markName = "HA_alert_run"

// tell runs the program of one line for one alert.
func (q *Queue) tell(l config.AlertLine, a told) {
	path, args, input := l.Program, l.Args, ""
	if l.Address != "" {
		if path = q.o.Mail; path == "" {
			return // said at the start
		}
		args, input = letter(path, l.Address, q.o.Node, a)
	}
	if pgid, ok := q.killed[path]; ok && proc.GroupRuns(pgid) {
		q.o.Log.Log(hlog.Warn, fmt.Sprintf("alert: %s is not run, because its previous call cannot be killed (%s)", path, a.Reason))
		return
	}
	delete(q.killed, path)
	ctx, cancel := context.WithTimeout(q.ctx, q.o.limit)
	defer cancel()
	said, err := q.run(ctx, path, args, append(slices.Clone(q.o.Env), environ(l, q.o.Node, a)...), input)
	switch {
	case err == nil:
	case q.ctx.Err() != nil:
		q.o.Log.Log(hlog.Warn, fmt.Sprintf("alert: %s was killed, because heartbeat is stopping (%s)", path, a.Reason))
	case ctx.Err() != nil:
		q.o.Log.Log(hlog.Warn, fmt.Sprintf("alert: %s was killed with its child processes: it ran for more than %s (%s)", path, q.o.limit, a.Reason))
	default:
		if said != "" {
			said = ": " + said
		}
		q.o.Log.Log(hlog.Warn, fmt.Sprintf("alert: %s: %v%s (%s)", path, err, said, a.Reason))
	}
}

// run waits for the end of a program. What that has left in the background goes on: a mail server may deliver there.
// When ctx ends, nothing of it is left.
func (q *Queue) run(ctx context.Context, path string, args, env []string, input string) (said string, err error) {
	mark := markName + "=" + strconv.Itoa(os.Getpid()) + "." + strconv.FormatInt(time.Now().UnixNano(), 36)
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
		return q.o.Start(cmd)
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
			if q.killed == nil {
				q.killed = map[string]int{}
			}
			q.killed[path] = cmd.Process.Pid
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
