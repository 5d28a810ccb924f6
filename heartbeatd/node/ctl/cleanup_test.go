package ctl

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"reflect"
	"testing"

	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/cluster/model"
)

func TestCleanup(t *testing.T) {
	want := cluster.CleanupDone{Forgotten: []model.Forgotten{{Resource: "apache2", Node: "serv-b", Failures: 3}}}
	var asked []string
	s := serve(t, Options{Handle: func(_ context.Context, _ Peer, verb string, args []string) (any, error) {
		asked = append(asked, fmt.Sprint(verb, args))
		if len(args) > 0 && args[0] == "apche2" {
			return cluster.CleanupDone{Unknown: true}, nil
		}
		return want, nil
	}})
	ctx := within(t)
	for _, name := range []string{"", "Filesystem::/dev/drbd0::/user::ext3"} {
		if got, err := Cleanup(ctx, s.o.Path, name); err != nil || !reflect.DeepEqual(got, want) {
			t.Errorf("cleanup of %q: %+v %v, want %+v", name, got, err, want)
		}
	}
	if got, err := Cleanup(ctx, s.o.Path, "apche2"); err != nil || !got.Unknown {
		t.Errorf("cleanup of what is no resource: %+v %v", got, err)
	}
	if want := "[cleanup[] cleanup[Filesystem::/dev/drbd0::/user::ext3] cleanup[apche2]]"; fmt.Sprint(asked) != want {
		t.Errorf("the daemon was asked %v, want %s", asked, want)
	}
	if _, err := Cleanup(ctx, s.o.Path, "two words"); err == nil {
		t.Error("a resource with a blank was asked for")
	}
	if _, err := Cleanup(ctx, filepath.Join(t.TempDir(), "ctl"), ""); !errors.Is(err, ErrNotRunning) {
		t.Errorf("without a daemon: %v, want ErrNotRunning", err)
	}
}
