package sockets

import (
	"net"
	"os"
	"slices"
	"strings"
	"testing"
)

func TestDiagAndProcListTheSameListeners(t *testing.T) {
	opened := 0
	for _, address := range []string{"[::1]:0", "127.0.0.1:0", "127.0.0.2:0"} {
		listener, err := net.Listen("tcp", address)
		if err != nil { // The host may have no IPv6.
			continue
		}
		t.Cleanup(func() { _ = listener.Close() })
		opened++
	}
	got, err := diagListeners()
	if err != nil {
		t.Fatal(err)
	}
	inodes, _ := Inodes(os.Getpid())
	foreign := func(l Listener) bool { return !inodes[l.Inode] }
	got, want := slices.DeleteFunc(got, foreign), slices.DeleteFunc(readListeners(tcpTables, false), foreign)
	if opened == 0 || len(got) != opened || !slices.Equal(got, want) {
		t.Errorf("of %d listeners, sock_diag has %v and /proc has %v", opened, got, want)
	}
}

func FuzzTables(f *testing.F) {
	f.Add("0: 00000000:0050 00000000:0000 0A 0:0 0:0 0 0 0 7\n0: 2 0 00010000 0001 01 7 /run/a b\n")
	f.Fuzz(func(t *testing.T, text string) {
		inodes := map[string]bool{"7": true}
		if slices.Contains(unixListeners(text, inodes), "") {
			t.Error("a socket has no name")
		}
		parseListeners(strings.NewReader(text), false)
		acceptedPorts(text)
		var m DiagMessage
		copy(m[:], text)
		m.listener()
	})
}
