package proc

import (
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"testing"
)

// TestScriptWithAnOddName: it has no "#!" line, gives itself a name that looks like the fields behind it, and is killed.
func TestScriptWithAnOddName(t *testing.T) {
	path := filepath.Join(t.TempDir(), "script")
	if err := os.WriteFile(path, []byte("printf 'a) Z 1 (' >/proc/$$/comm; echo; kill -STOP $$\n"), 0o700); err != nil {
		t.Fatal(err)
	}
	var out io.Reader
	cmd, err := StartScript(path, nil, func(cmd *exec.Cmd) error {
		out, _ = cmd.StdoutPipe()
		return cmd.Start()
	})
	if err != nil {
		t.Fatal(err)
	}
	_, _ = out.Read(make([]byte, 1))
	pid := cmd.Process.Pid
	if state, parent := Stat(pid); state == "" || state == "Z" || parent != os.Getpid() {
		t.Errorf("state %q, parent %d, want a living child of ours", state, parent)
	}
	_ = cmd.Process.Kill()
	_ = cmd.Wait()
	if got := ExitStatus(cmd.ProcessState); got != 137 {
		t.Errorf("exit status %d, want 137", got)
	}
	if state, parent := Stat(pid); state != "" || parent != 0 {
		t.Errorf("state %q, parent %d of a process that is gone", state, parent)
	}
}
