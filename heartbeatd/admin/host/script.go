package host

import (
	"cmp"
	"context"
	"embed"
	"fmt"
	"strconv"
	"strings"
	"time"

	"al.essio.dev/pkg/shellescape"

	"example.org/classicha.git/heartbeatd/admin/remote"
)

//go:embed scripts/*.sh
var scripts embed.FS

// changeTime limits a request that changes a host. It may have to copy all the data.
const changeTime = 7 * 24 * time.Hour

// machine implements Host.
type machine struct {
	name   string
	dir    string // This is heartbeat's configuration directory.
	shell  *remote.Shell
	target string // ssh connects to this. It is empty for the local machine.
	relay  string // If it is set, target runs this command to reach the host.
	absent error
}

// request is a call of a shell function.
type request struct {
	function string // This is FILE.FUNCTION, for a function in scripts/FILE.sh.
	args     []string
	inputs   []string      // The function prints one of these with "input INDEX". They may contain any byte.
	changes  bool          // The function stops at its first failing command, and the next verb waits for it.
	limit    time.Duration // It replaces remote.Patience for a function that changes nothing.
}

// read calls a function that changes nothing, and returns what it has printed. If it fails, that is the error.
func (m *machine) read(ctx context.Context, function string, args ...string) (string, error) {
	return m.call(ctx, request{function: function, args: args})
}

// change calls a function that changes the host.
func (m *machine) change(ctx context.Context, function string, args ...string) error {
	_, err := m.call(ctx, request{function: function, args: args, changes: true})
	return err
}

func (m *machine) call(ctx context.Context, r request) (string, error) {
	script, err := m.script(r)
	if err != nil {
		return "", err
	}
	if r.changes {
		return m.exec(ctx, script, changeTime)
	}
	return m.exec(ctx, script, cmp.Or(r.limit, remote.Patience))
}

func (m *machine) script(r request) (string, error) {
	file, function, _ := strings.Cut(r.function, ".")
	var b strings.Builder
	b.WriteString("hadir=" + shellescape.Quote(m.dir) + "\n")
	for _, name := range []string{"common", file} {
		text, err := scripts.ReadFile("scripts/" + name + ".sh")
		if err != nil {
			return "", err
		}
		b.Write(text)
	}
	b.WriteString("input() { case $1 in\n")
	for i, data := range r.inputs {
		fmt.Fprintf(&b, "%d)\n%s\n;;\n", i, remote.Print([]byte(data)))
	}
	b.WriteString("esac; }\n")
	if r.changes {
		b.WriteString("as_step ")
	}
	return b.String() + command(function, r.args...), nil
}

func (m *machine) exec(ctx context.Context, script string, limit time.Duration) (string, error) {
	if m.absent != nil {
		return "", m.absent
	}
	out, code, err := m.shell.Exec(ctx, m.target, m.relayed(script), limit)
	if err == nil && code != 0 {
		err = fmt.Errorf("%s: %s", m.name, cmp.Or(strings.TrimSpace(out), "a command failed with exit code "+strconv.Itoa(code)))
	}
	if code == 127 { // sh has not found a command.
		err = noProgram(err.Error())
	}
	return out, err
}

// relayed returns the script that the target must run so that a script runs on the host. It leaves out the greeting of the login.
func (m *machine) relayed(script string) string {
	if m.relay == "" {
		return script
	}
	return "out=$({\n" + remote.Print([]byte("(\nprintf hb-relay:\n"+script+"\n) </dev/null 2>&1\n")) + "\n} | 2>&1 " + m.relay + `)
code=$?
printf %s "${out#*hb-relay:}"
exit $code`
}

// command returns a line for sh, with every word quoted.
func command(name string, args ...string) string {
	line := shellescape.Quote(name)
	for _, arg := range args {
		line += " " + shellescape.Quote(arg)
	}
	return line + "\n"
}
