package compose

import (
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// newerTool behaves like podman-compose 1.3.0. TestRecipeEngines runs the real versions.
const newerTool = `#!/bin/sh
podman=podman
for arg; do
	case $arg in
	--help) echo "  --profile profile" ;;
	--profile=prod) worker="worker: {profiles: [prod]}" ;;
	--podman-path=*) podman=${arg#*=} ;;
	config) echo "services: {web: {}, $worker}" ;;
	up) "$podman" create --name=web --requires=migrate --label a=b box; "$podman" create --label a=b box --requires=own ;;
	esac
done
`

const recordingPodman = `#!/bin/sh
case "$1 $2" in
create* | "pod rm") echo "$*$HA_COMPOSE_PODMAN" >>"$HA_RSCTMP/calls" ;;
"pod inspect") case $5 in empty) echo pod_app 0 ;; used) echo pod_app 1 ;; foreign) echo other 0 ;; esac ;;
esac
`

func TestNewerPodmanCompose(t *testing.T) {
	dir := t.TempDir()
	write := func(name, text string) {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o700); err != nil {
			t.Fatal(err)
		}
	}
	write("podman-compose", newerTool)
	write("podman", recordingPodman)
	write("compose.yaml", "services: {web: {}, worker: {profiles: [prod]}}")
	t.Setenv("PATH", dir)
	t.Setenv("HA_RSCTMP", dir)
	a, tool := &agent{path: dir, stdout: io.Discard}, program{words: []string{"podman-compose"}}
	var p *project
	for _, profiles := range []string{"other,prod", "*"} {
		write(".env", "COMPOSE_PROFILES="+profiles)
		var err error
		if p, err = a.load(t.Context(), podman, tool); err != nil || len(p.services) != 2 {
			t.Fatalf("with the profiles %s: got %+v, %v", profiles, p, err)
		}
	}
	write("compose.yaml", "include: [more.yaml]")
	if _, err := a.load(t.Context(), podman, tool); err == nil || !strings.Contains(err.Error(), "name each profile") {
		t.Errorf("the profiles are unknown, but got %v", err)
	}

	_, err := a.create(t.Context(), p, &record{}, storage{}) // It fails at the end, because the stand-in lists no container.
	for _, pod := range []string{"empty", "used", "foreign"} {
		c := container{engine: podman, Pod: pod}
		c.Config.Labels = map[string]string{labelProject: "app"}
		a.removePodsAndNetworks(t.Context(), []container{c})
	}
	const want = "create --name=web --label a=b box\ncreate --label a=b box --requires=own\npod rm empty\n"
	if got, _ := os.ReadFile(dir + "/calls"); string(got) != want {
		t.Errorf("Podman got\n%swant\n%s(%v)", got, want, err)
	}
}
