// Package proc runs child processes and reads what /proc says about them. A caller of Run states its limits, and Run
// enforces them. No other package signals a process group.
package proc

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"slices"
	"strings"
	"syscall"

	"golang.org/x/sys/unix"
)

// StartScript runs a program in a process group of its own; start completes the command
// and starts it. A script without a "#!" line is given to the shell, as a shell does.
func StartScript(path string, args []string, start func(*exec.Cmd) error) (*exec.Cmd, error) {
	cmd, err := startInGroup(path, args, start)
	if errors.Is(err, syscall.ENOEXEC) {
		return startInGroup("/bin/sh", append([]string{path}, args...), start)
	}
	return cmd, err
}

func startInGroup(path string, args []string, start func(*exec.Cmd) error) (*exec.Cmd, error) {
	cmd := exec.Command(path, args...)
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	return cmd, start(cmd)
}

// ExitStatus is that of the shell: 128 and the number of a signal, 127 for what never ran.
func ExitStatus(st *os.ProcessState) int {
	if st == nil {
		return 127
	}
	if ws, ok := st.Sys().(syscall.WaitStatus); ok && ws.Signaled() {
		return 128 + int(ws.Signal())
	}
	return st.ExitCode()
}

// Getenv is the value of a name in an environment: the last one, as for a process that gets it.
func Getenv(env []string, name string) string {
	for _, kv := range slices.Backward(env) {
		if k, v, ok := strings.Cut(kv, "="); ok && k == name {
			return v
		}
	}
	return ""
}

// MemFile makes a file in memory for the output of programs. They append, so they go on
// at its new end when it was emptied.
func MemFile(name string) (*os.File, error) {
	fd, err := unix.MemfdCreate(name, unix.MFD_CLOEXEC)
	if err != nil {
		return nil, err
	}
	if _, err := unix.FcntlInt(uintptr(fd), unix.F_SETFL, unix.O_APPEND); err != nil {
		_ = unix.Close(fd)
		return nil, err
	}
	return os.NewFile(uintptr(fd), name), nil
}

// ReadHead returns the beginning of a memory file, at most limit bytes.
func ReadHead(f *os.File, limit int) string {
	b := make([]byte, limit)
	n, _ := f.ReadAt(b, 0)
	return string(b[:n])
}

// Head keeps the first Limit bytes of what a program prints.
type Head struct {
	Limit int
	Bytes []byte
}

func (h *Head) Write(p []byte) (int, error) {
	h.Bytes = append(h.Bytes, p[:min(len(p), h.Limit-len(h.Bytes))]...)
	return len(p), nil
}

// Stat is the state (a letter) and the parent of a process; "" and 0 if there is no such process.
func Stat(pid int) (state string, parent int) {
	b, _ := os.ReadFile(fmt.Sprintf("/proc/%d/stat", pid))
	// PID (COMMAND) STATE PARENT ...: the command may have blanks and brackets.
	_, _ = fmt.Sscan(string(b[bytes.LastIndexByte(b, ')')+1:]), &state, &parent)
	return state, parent
}
