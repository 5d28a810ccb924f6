package unixsock

import (
	"bufio"
	"errors"
	"io"
	"net"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestListen(t *testing.T) {
	path := filepath.Join(t.TempDir(), "ctl")
	dead, err := Listen(path, 0o600)
	if err != nil {
		t.Fatal(err)
	}
	dead.SetUnlinkOnClose(false)
	if _, err := Listen(path, 0o600); !errors.Is(err, ErrInUse) {
		t.Errorf("beside another server: %v, want ErrInUse", err)
	}
	_ = dead.Close()
	l, err := Listen(path, 0o660)
	if err != nil {
		t.Fatalf("the socket of a dead server: %v", err)
	}
	defer func() { _ = l.Close() }()
	if fi, err := os.Stat(path); err != nil || fi.Mode().Perm() != 0o660 {
		t.Errorf("mode %v, %v, want 0660", fi.Mode(), err)
	}
	c, err := net.Dial("unix", path)
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = c.Close() }()
	if p, err := Peer(c); err != nil || int(p.Pid) != os.Getpid() || int(p.Uid) != os.Getuid() {
		t.Errorf("the peer is %+v, %v, want this process", p, err)
	}
}

// What somebody has put in the place of the socket stays.
func TestListenKeepsFiles(t *testing.T) {
	path := filepath.Join(t.TempDir(), "notes")
	if err := os.WriteFile(path, []byte("mine"), 0o600); err != nil {
		t.Fatal(err)
	}
	if _, err := Listen(path, 0o600); err == nil || !strings.Contains(err.Error(), "is not a socket") {
		t.Errorf("got %v", err)
	}
	if b, err := os.ReadFile(path); string(b) != "mine" {
		t.Errorf("the file has %q, %v", b, err)
	}
}

func TestReadLine(t *testing.T) {
	for _, c := range []struct {
		in, line string
		err      error
	}{
		{"one\ntwo\n", "one\n", nil}, {"\n", "\n", nil}, {"", "", io.EOF}, {"cut", "", io.ErrUnexpectedEOF},
		{strings.Repeat("x", 99) + "\n", strings.Repeat("x", 99) + "\n", nil}, {strings.Repeat("x", 100) + "\n", "", ErrTooLong},
	} {
		got, err := ReadLine(bufio.NewReaderSize(strings.NewReader(c.in), 16), 100)
		if string(got) != c.line || err != c.err {
			t.Errorf("%q: %q, %v; want %q, %v", c.in, got, err, c.line, c.err)
		}
	}
}
