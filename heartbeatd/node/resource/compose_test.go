package resource

import (
	"slices"
	"testing"
	"time"
)

func TestComposeObstacle(t *testing.T) {
	e := withSystemd(t, quick(Options{}))
	e.script("Compose", `[ "$*" = "/srv/bad podman check" ] || { echo "INFO: all is well"; exit 0; }; echo "ERROR: image web:1 is missing" >&2; exit 1`)
	for word, want := range map[string]string{"Compose::/srv/good": "", "Compose::/srv/bad::podman": "image web:1 is missing"} {
		if got := e.r.Obstacle(t.Context(), group("node1", word), 0); got != want {
			t.Errorf("%s: got %q, want %q", word, got, want)
		}
	}
}

func TestDockerStopsAfterCompose(t *testing.T) {
	e := withSystemd(t, quick(Options{}))
	check := func(word string, want ...string) {
		t.Helper()
		if got := e.r.units(t.Context(), []Group{group("node1", word)}); !slices.Equal(got, want) {
			t.Errorf("%s orders the units %q, want %q", word, got, want)
		}
	}
	check("Compose::/srv/app")
	e.file("docker.service")
	check("Compose::/srv/app", "docker.service")
	check("Compose::/srv/app::podman")
}

func TestGuestLearnsOfItsFailedMonitor(t *testing.T) {
	e := withSystemd(t, quick(Options{KillAfter: func(Resource) time.Duration { return 20 * time.Second }}))
	e.script("VirtualMachine", `echo running; [ "$HA_KILL_AFTER" = 20000 ]`)
	if res := e.r.GiveGroup(t.Context(), group("node1", "VirtualMachine::/srv/vm/web"), GroupOptions{}); !res.OK {
		t.Errorf("the stop has not got the variable: %v", res)
	}
}
