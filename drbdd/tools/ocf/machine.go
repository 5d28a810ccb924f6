package ocf

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"time"

	"example.org/classicha.git/drbdd/control"
	"example.org/classicha.git/drbdd/daemon"
	"example.org/classicha.git/drbdd/replica"
	"example.org/classicha.git/internal/install"
)

// Machine is all that the agent has to do with.
type Machine struct {
	Hostname string
	Getenv   func(name string) string
	// Run runs a program with further variables. Its error has what the program said, and its ExitCode.
	Run func(env []string, argv ...string) (string, error)
	// Volumes are those of a resource; none if the daemon does not have it.
	Volumes func(resource string) ([]replica.VolumeView, error)
	// Remembers tells whether a daemon that has ended left the resource up.
	Remembers func(resource string) (bool, error)
	// StartDaemon returns when one listens.
	StartDaemon func() error
}

// System is this machine.
func System() Machine {
	s := system{daemon.MachineSettings()}
	s.Socket = cmp.Or(os.Getenv("DRBDD_SOCKET"), s.Socket)
	name, _ := os.Hostname() // Pacemaker tells its own name for the node, too
	return Machine{Hostname: name, Getenv: os.Getenv, Run: s.run, Volumes: s.volumes, Remembers: s.Remembers, StartDaemon: s.startDaemon}
}

type system struct{ daemon.Settings }

func (s system) command(argv ...string) *exec.Cmd {
	cmd := exec.Command(argv[0], argv[1:]...)
	cmd.Env = append(os.Environ(), "DRBDD_SOCKET="+s.Socket)
	return cmd
}

func (s system) run(env []string, argv ...string) (string, error) {
	cmd := s.command(argv...)
	cmd.Env = append(cmd.Env, env...)
	out, err := cmd.CombinedOutput()
	if err != nil { // the reason first: Pacemaker cuts the line short
		err = fmt.Errorf("%s (%s: %w)", strings.TrimSpace(string(out)), strings.Join(argv, " "), err)
	}
	return string(out), err
}

func (s system) volumes(resource string) ([]replica.VolumeView, error) {
	a, err := control.Call(context.Background(), s.Socket, control.Request{Cmd: "status", Resource: resource, Minor: -1})
	switch {
	case err != nil, a.Error == control.ErrResourceUnknown:
		return nil, err
	case len(a.Resources) != 1:
		return nil, fmt.Errorf("drbdd did not report the status of %s: %s%s", resource, a.Usage, control.ErrorText(a.Error))
	}
	return a.Resources[0].View.Volumes, nil
}

func (s system) listens() bool {
	_, err := s.volumes("")
	return !control.NotRunning(err)
}

// startDaemon leaves it to systemd where that runs, so that it is not in Pacemaker's control group.
func (s system) startDaemon() error {
	if install.Systemd() {
		_, err := s.run(nil, "systemctl", "start", "drbdd.service")
		return err
	}
	if err := os.MkdirAll(s.RunDir, 0o755); err != nil {
		return err
	}
	// Not a pipe: the daemon outlives us.
	said, err := os.Create(filepath.Join(s.RunDir, "start.err"))
	if err != nil {
		return err
	}
	cmd := s.command("drbdd", "--socket="+s.Socket)
	cmd.Dir, cmd.Stderr = "/", said
	cmd.SysProcAttr = &syscall.SysProcAttr{Setsid: true} // Pacemaker kills the process group of an action that is late
	if err := errors.Join(cmd.Start(), said.Close()); err != nil {
		return err
	}
	ended := make(chan error, 1)
	go func() { ended <- cmd.Wait() }()
	for !s.listens() {
		select {
		case <-time.After(glance):
		case err := <-ended:
			if s.listens() { // the agent of another resource was faster
				return nil
			}
			text, _ := os.ReadFile(said.Name())
			return errors.Join(errors.New(string(text)), err)
		}
	}
	return nil
}
