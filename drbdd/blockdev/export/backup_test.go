package export

import (
	"net"
	"strings"
	"testing"
	"time"

	"example.org/classicha.git/drbdd/blockdev/blocktest"
)

func TestBackupClients(t *testing.T) {
	m := blocktest.NewMem(4 << 20)
	t.Cleanup(m.Close)
	// Every client would miss these timeouts.
	s, _ := serve(t, m, Options{ForBackup: true, MaxConns: 16, HandshakeTimeout: time.Nanosecond, WriteTimeout: time.Nanosecond})
	for range 16 {
		c := dial(t, s.Device(), true)
		defer c.close()
		if _, err := c.ReadAt(make([]byte, 1<<20), 0); err != nil {
			t.Fatal(err)
		}
	}
	nc, err := net.Dial("unix", s.Device())
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = nc.Close() }()
	if err := (&nbdClient{nc: nc}).handshake(); err == nil || !strings.Contains(err.Error(), "limit of 16 connections") {
		t.Errorf("one client too many gets %v", err)
	}
}
