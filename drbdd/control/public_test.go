package control

import (
	"context"
	"maps"
	"net"
	"strings"
	"testing"
	"time"
)

func TestPublicSocketOnlyReads(t *testing.T) {
	path, options := t.TempDir()+"/ctl", map[string]string{"shared-secret": "x", "protocol": "C"}
	l, err := ServePublic(path, func(_ context.Context, _ Request, reply func(Answer) error) {
		_ = reply(Answer{Resources: []Resource{{Net: options}}})
	})
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = l.Close() }()
	for _, cmd := range []string{"primary", "down", "probe", "view", "save-changes"} {
		if a, err := Call(t.Context(), path+publicSuffix, Request{Cmd: cmd}); err != nil || a.Error != ErrPermission {
			t.Errorf("%s: got %+v, %v", cmd, a, err)
		}
	}
	a, err := Call(t.Context(), path+publicSuffix, Request{Cmd: "show"})
	if err != nil || len(a.Resources) != 1 || !maps.Equal(a.Resources[0].Net, map[string]string{"protocol": "C"}) || len(options) != 2 {
		t.Errorf("got %+v, %v; the daemon has %v", a, err, options)
	}
}

func TestOneUserCannotFillThePublicSocket(t *testing.T) {
	path := t.TempDir() + "/ctl"
	l, err := ServePublic(path, func(_ context.Context, _ Request, reply func(Answer) error) { _ = reply(Answer{}) })
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = l.Close() }()
	var idle net.Conn
	for range publicUserConns {
		conn, err := net.Dial("unix", path+publicSuffix)
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { _ = conn.Close() })
		idle = conn
	}
	ask := func() (Answer, error) { return Call(t.Context(), path+publicSuffix, Request{Cmd: "show"}) }
	if a, err := ask(); !strings.Contains(a.Usage, "of this user") {
		t.Fatalf("got %+v, %v; want a refusal", a, err)
	}
	_ = idle.Close()
	for range 500 {
		if a, err := ask(); err == nil && a.Usage == "" {
			return
		}
		time.Sleep(10 * time.Millisecond)
	}
	t.Error("a closed connection still counts")
}
