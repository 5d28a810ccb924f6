package host

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"os/signal"
	"os/user"
	"slices"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/heartbeatd/node/ctl"
	"example.org/classicha.git/internal/proc"
	"example.org/classicha.git/internal/screen"
)

// This file has what hb needs from its own process.

// IsRoot reports whether this process runs as root.
func IsRoot() bool { return os.Geteuid() == 0 }

// WithSudo replaces this process by hb under sudo. It keeps the operator's ssh agent.
func WithSudo(args []string) error {
	sudo, err := exec.LookPath("sudo")
	self, selfErr := os.Executable()
	if err != nil || selfErr != nil {
		return errors.New("only root may run this command")
	}
	command := []string{self, "hb"}
	if link, _ := exec.LookPath("hb"); withoutLinks(link) == self { // A rule of sudo names that path.
		command = []string{link}
	}
	return syscall.Exec(sudo, slices.Concat([]string{"sudo", "--preserve-env=SSH_AUTH_SOCK"}, command, args), os.Environ())
}

// operatorVariable passes the operator to a verb that continues on another node.
const operatorVariable = "HA_OPERATOR"

// Operator returns the account that has called sudo, or else the one that has logged in.
func Operator() string {
	id, _ := os.ReadFile("/proc/self/loginuid")
	login, err := user.LookupId(string(id))
	if err != nil {
		login = &user.User{Username: "root"}
	}
	return cmp.Or(os.Getenv("SUDO_USER"), os.Getenv(operatorVariable), login.Username)
}

// HasLimitedSudo reports whether sudo has let an account run this process, and would not give it a shell.
func HasLimitedSudo(ctx context.Context) bool {
	account := os.Getenv("SUDO_USER")
	if account == "" {
		return false
	}
	_, err := proc.Output(ctx, time.Minute, "sudo", "-n", "-l", "-U", account, "/bin/sh")
	return err != nil
}

// WorkDir returns the current directory, or "" if it is gone.
func WorkDir() string {
	dir, _ := os.Getwd()
	return dir
}

// Interruptible returns a context that ends with SIGINT or SIGTERM.
func Interruptible() (context.Context, context.CancelFunc) {
	return signal.NotifyContext(context.Background(), os.Interrupt, unix.SIGTERM)
}

// IsTerminal reports whether a reader or a writer is a terminal.
func IsTerminal(stream any) bool {
	f, _ := stream.(*os.File)
	return screen.IsTerminal(f)
}

// Display returns how to lay out text for w.
func Display(w io.Writer) (width int, colour bool) {
	if !IsTerminal(w) {
		return 80, false
	}
	width, _ = screen.SizeOf(w.(*os.File))
	return width, os.Getenv("NO_COLOR") == "" && os.Getenv("TERM") != "dumb"
}

// ServeAsk is "hb --ask": it passes a request from hb on another node to the local daemon, and prints the reply.
func ServeAsk(out io.Writer, request string, args []string) error {
	ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
	defer cancel()
	var reply json.RawMessage
	if err := ctl.Do(ctx, config.ControlSocket, &reply, request, args...); err != nil {
		return err
	}
	_, err := fmt.Fprintf(out, "%s\n", bytes.TrimSpace(reply))
	return err
}

// HideInput turns the echo of a terminal off. It does nothing with any other reader.
func HideInput(in io.Reader) (restore func()) {
	if !IsTerminal(in) {
		return func() {}
	}
	fd := int(in.(*os.File).Fd())
	normal, err := unix.IoctlGetTermios(fd, unix.TCGETS)
	if err != nil {
		return func() {}
	}
	silent := *normal
	silent.Lflag &^= unix.ECHO
	_ = unix.IoctlSetTermios(fd, unix.TCSETS, &silent)
	return func() { _ = unix.IoctlSetTermios(fd, unix.TCSETS, normal) }
}
