package control

import (
	"context"
	"maps"
	"testing"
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
