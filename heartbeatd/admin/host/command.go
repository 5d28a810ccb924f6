package host

import (
	"context"
	"crypto/rand"
	"strconv"
	"strings"
	"time"

	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/internal/wording"
)

// CommandLog has the output of the last RunCommand on a host.
const CommandLog = "/var/log/hb-rolling.log"

// Commands runs programs that take long. They write to a file on the host, so they survive the loss of the connection.
// Meanwhile, show gets each line of that file, without control characters.
type Commands interface {
	// RunVerb runs hb with these arguments and without a terminal, and returns its exit code.
	RunVerb(ctx context.Context, args []string, show func(line string)) (code int, err error)
	// RunCommand runs the operator's script, unless the host has already run one with this ID successfully.
	RunCommand(ctx context.Context, id, script string, show func(line string)) error
}

// RunVerb does not count as a step, because the verb would wait for its end.
func (m *machine) RunVerb(ctx context.Context, args []string, show func(string)) (code int, err error) {
	log := RunDir + "/output." + rand.Text()
	err = m.follow(ctx, log, show, func() error {
		out, err := m.call(ctx, request{function: "command.run_verb", args: append([]string{log, operatorVariable + "=" + Operator()}, args...), limit: changeTime})
		if err == nil {
			code, err = strconv.Atoi(strings.TrimSpace(out))
		}
		return err
	})
	_, _ = m.read(ctx, "command.remove_log", log)
	return code, err
}

func (m *machine) RunCommand(ctx context.Context, id, script string, show func(string)) error {
	if err := m.change(ctx, "command.remove_log", CommandLog); err != nil {
		return err
	}
	return m.follow(ctx, CommandLog, show, func() error {
		return m.change(ctx, "command.run_command", CommandLog, config.StateDir+"/changes/progress/rolling-command", id, script)
	})
}

// follow calls run, and meanwhile shows the lines that appear in a file.
func (m *machine) follow(ctx context.Context, file string, show func(string), run func() error) (result error) {
	done := make(chan error, 1)
	go func() { done <- run() }()
	for shown, ended := 0, false; !ended; {
		select {
		case result = <-done:
			ended = true
		case <-time.After(time.Second):
		}
		out, err := m.read(ctx, "command.read_log", file, strconv.Itoa(shown+1))
		if err != nil {
			continue
		}
		for line := range strings.Lines(strings.TrimSuffix(out, ".\n")) {
			if ended || strings.HasSuffix(line, "\n") {
				shown++
				show(strings.Map(printable, strings.TrimRight(line, "\r\n")))
			}
		}
	}
	return result
}

func printable(r rune) rune {
	if wording.IsUnprintable(r) {
		return ' '
	}
	return r
}
