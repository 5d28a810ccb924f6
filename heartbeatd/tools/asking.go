package tools

import (
	"fmt"
	"io"

	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/internal/getopt"
)

// askOptions are those of the commands that only ask the daemon: hb_cleanup, hb_link, hb_maint.
var askOptions = getopt.Table{
	{Letter: 'h', Name: "help", Help: "show this help"},
	{Name: "socket", Value: "PATH", Help: "control socket [" + config.ControlSocket + "]"},
}

// Exit codes that they have in common.
const (
	askUsage      = 2
	askUnanswered = 3
)

// asking reads their options, and leaves the other words to do. It returns the exit code.
func asking(name, usage string, args []string, stdout, stderr io.Writer, do func(socket string, words []string, stdout, stderr io.Writer) int) int {
	socket := config.ControlSocket
	p := askOptions.Command(name, usage, args, stdout, stderr)
	for o := range p.Options {
		socket = o.Arg // --socket is the only one
	}
	if p.Done {
		return p.Exit
	}
	return do(socket, p.Operands(), stdout, stderr)
}

// unanswered says why the daemon could not be asked. It returns the exit code.
func unanswered(name, socket string, err error, stderr io.Writer) int {
	_, _ = fmt.Fprintf(stderr, "%s: %s\n", name, hbmonSentence(hbmonOptions{socket: socket}, err))
	return askUnanswered
}
