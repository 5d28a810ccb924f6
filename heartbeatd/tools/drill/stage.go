package drill

import (
	"bufio"
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"iter"
	"os"
	"os/exec"

	"example.org/classicha.git/heartbeatd/service/drillstate"
	"example.org/classicha.git/heartbeatd/tools/sandbox"
	"example.org/classicha.git/internal/infile"
)

// StageOption is the first argument of the drill's own processes. The program must pass the others to Stage.
const StageOption = "--drill-stage"

type kind string

// The first six kinds of events are printed. The last event of a drill is failed, broken or finished.
const (
	succeeded kind = "ok"
	skipped   kind = "SKIP"
	noted     kind = "note"
	warned    kind = "WARN"
	failed    kind = "FAIL"
	printed   kind = "printed" // This is a line of the operator's command.
	locked    kind = "locked"
	begun     kind = "begun"
	broken    kind = "broken" // The drill itself does not work, which says nothing about the service.
	finished  kind = "finished"
)

type event struct {
	Kind          kind
	Subject, Text string
	Output        []string
	Fault         drillstate.Fault // of a step that has failed
	Claims        []sandbox.Claim  // of a drill that has finished
}

// send ignores an error, which means that the reader has died and this process is being killed.
func send(e event) {
	if line, err := json.Marshal(e); err == nil {
		_, _ = os.Stdout.Write(append(line, '\n'))
	}
}

// events reads the output of a stage. Any other line, such as a complaint of systemd, becomes a note.
func events(r io.Reader) iter.Seq[event] {
	return func(yield func(event) bool) {
		lines := bufio.NewScanner(r)
		lines.Buffer(nil, infile.State)
		for lines.Scan() {
			var e event
			if json.Unmarshal(lines.Bytes(), &e) != nil || e.Kind == "" {
				e = event{Kind: noted, Text: lines.Text()}
			}
			if !yield(e) {
				return
			}
		}
	}
}

func stage(ctx context.Context, args ...string) *exec.Cmd {
	cmd := exec.CommandContext(ctx, "/proc/self/exe", append([]string{StageOption}, args...)...)
	cmd.Args[0], cmd.Dir = "hb_drill-"+args[0], "/"
	return cmd
}

// Stage is the main function of the drill's own processes.
func Stage(args []string) int {
	if err := runStage(context.Background(), args); err != nil {
		send(event{Kind: broken, Text: err.Error()})
		return 1
	}
	return 0
}

func runStage(ctx context.Context, args []string) error {
	switch {
	case len(args) == 2 && args[0] == "warden" && os.Getpid() == 1:
		return runWarden(ctx, drillstate.Lock(args[1]))
	case len(args) == 1 && args[0] == "init" && os.Getpid() == 1:
		return runInit(ctx)
	case len(args) == 1 && args[0] == "agent" && os.Getppid() == 1:
		return runAgent(ctx)
	}
	return errors.New(StageOption + " is internal; run hb drill --standby")
}

func readJob() (job Job, err error) {
	err = json.NewDecoder(os.Stdin).Decode(&job)
	return job, err
}

// runInit has a file as its input, and rewinds it for the agent. No goroutine could feed a pipe, since init becomes systemd.
func runInit(ctx context.Context) error {
	job, err := readJob()
	if err != nil {
		return err
	}
	if _, err := os.Stdin.Seek(0, io.SeekStart); err != nil {
		return err
	}
	agent := stage(ctx, "agent")
	agent.Stdin, agent.Stdout, agent.Stderr = os.Stdin, os.Stdout, os.Stderr
	err = sandbox.Boot(job.Sandbox, agent, func(dir, why string) {
		send(event{Kind: noted, Subject: dir + " is not mounted in the drill", Text: why})
	})
	return fmt.Errorf("sandbox: %w", err)
}

// output runs a program. Its error has the program's own complaint.
func output(ctx context.Context, name string, args ...string) (string, error) {
	out, err := exec.CommandContext(ctx, name, args...).Output()
	if exit, ok := errors.AsType[*exec.ExitError](err); ok {
		err = fmt.Errorf("%s: %w: %s", name, err, bytes.TrimSpace(exit.Stderr))
	}
	return string(bytes.TrimSpace(out)), err
}
