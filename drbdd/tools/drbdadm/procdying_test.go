package drbdadm

import (
	"context"
	"net"
	"os"
	"path/filepath"
	"testing"

	"example.org/classicha.git/drbdd/control"
)

// A killed daemon still accepts connections for a moment, and then resets them. Its file is already out of date.
func TestProcOfDyingDaemon(t *testing.T) {
	b := newBench(t, onePair)
	if err := os.WriteFile(b.env.ProcFile, []byte("version: 8.4.11\n 0: cs:Connected\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	socket := filepath.Join(t.TempDir(), "ctl")
	listener, err := new(net.ListenConfig).Listen(t.Context(), "unix", socket)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = listener.Close() })
	go func() {
		if conn, err := listener.Accept(); err == nil {
			_ = listener.Close()
			_ = conn.Close()
		}
	}()
	b.env.Status = func(context.Context) ([]control.Resource, error) {
		_, err := control.Call(t.Context(), socket, control.Request{Cmd: "status"})
		return nil, err
	}
	b.expect(t, "proc", 20)
	if b.out.Len() > 0 {
		t.Errorf("drbdadm printed the text of the killed daemon: %q", &b.out)
	}
}
