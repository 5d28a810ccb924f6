package getopt

import (
	"fmt"
	"io"
)

// exitUsage is the exit code for a command line that cannot be used.
const exitUsage = 2

// Command reads the command line of a command of our own. They all answer -h, and an
// option that they do not know, in the same way.
type Command struct {
	*Parser
	Done bool // one of the two was answered: the command ends
	Exit int  // with this code

	help   string
	stdout io.Writer
}

// Command starts on args, which do not contain the program's name. help is what -h prints.
func (t Table) Command(prog, help string, args []string, stdout, stderr io.Writer) *Command {
	c := &Command{Parser: t.Parse(prog, args), help: help, stdout: stdout}
	c.Stderr = stderr
	return c
}

// Options yields the options in their order, until the command is Done.
func (c *Command) Options(yield func(Opt) bool) {
	for o, ok := c.Next(); ok; o, ok = c.Next() {
		switch {
		case o.Err != nil:
			_, _ = fmt.Fprintf(c.Stderr, "Try '%s --help'.\n", c.prog)
			c.Done, c.Exit = true, exitUsage
		case o.Short == 'h':
			_, _ = io.WriteString(c.stdout, c.help)
			c.Done = true
		}
		if c.Done || !yield(o) {
			return
		}
	}
}

// Refuse says why the command cannot do what it was asked for, and returns the exit code 2.
func (c *Command) Refuse(format string, args ...any) int {
	_, _ = fmt.Fprintf(c.Stderr, "%s: %s\n", c.prog, fmt.Sprintf(format, args...))
	return exitUsage
}
