package compose

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"

	"example.org/classicha.git/internal/proc"
)

const (
	outputMax  = 64 << 20 // bytes of a program's output that are read
	causeLines = 3        // lines of a failed program's output that go into the error
)

// program is an engine or a Compose tool.
type program struct {
	words []string // such as docker compose
	dir   string   // the working directory; "" is the root directory
	env   []string // added to the environment
}

func (p program) String() string { return strings.Join(p.words, " ") }

// run returns what the program has printed. The output goes to files, because helpers of Podman outlive the call.
// When ctx ends, the whole process group is killed: no child may start a container after the stop that follows.
func (p program) run(ctx context.Context, args ...string) (stdout, stderr string, err error) {
	var files [2]*os.File
	for i := range files {
		if files[i], err = proc.MemFile("compose-output"); err != nil {
			return "", "", err
		}
		defer func() { _ = files[i].Close() }()
	}
	dir := cmp.Or(p.dir, "/")
	err = proc.Run(ctx, proc.Command{
		Path: p.words[0], Args: slices.Concat(p.words[1:], args), Dir: dir, Stdout: files[0], Stderr: files[1], DieWithCaller: true,
		Env: slices.Concat([]string{"HOME=/root"}, slices.DeleteFunc(os.Environ(), belongsToDaemon), []string{"PWD=" + dir}, p.env),
	}).Failure()
	stdout, stderr = contents(files[0]), contents(files[1])
	switch {
	case err != nil && ctx.Err() != nil:
		err = fmt.Errorf("%v did not finish in time: %w", p, ctx.Err())
	case err != nil:
		err = fmt.Errorf("%v failed: %s", p, cmp.Or(cause(stderr), cause(stdout), err.Error()))
	}
	return stdout, stderr, err
}

// belongsToDaemon reports whether a variable would make Podman act as a part of heartbeat.service.
func belongsToDaemon(variable string) bool {
	name, _, _ := strings.Cut(variable, "=")
	return name == "NOTIFY_SOCKET" || name == "INVOCATION_ID" || strings.HasPrefix(name, "LISTEN_")
}

func contents(f *os.File) string {
	data, _ := io.ReadAll(io.NewSectionReader(f, 0, outputMax)) // A file in memory has no read errors.
	return string(data)
}

// cause returns the last lines of a program's output.
func cause(output string) string {
	lines := strings.FieldsFunc(output, func(r rune) bool { return r == '\n' || r == '\r' })
	return strings.Join(strings.Fields(strings.Join(lines[max(0, len(lines)-causeLines):], " ")), " ")
}
