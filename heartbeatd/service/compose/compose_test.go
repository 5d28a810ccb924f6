package compose

import (
	"encoding/json"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
)

const shop = `
services:
  db: {image: "db:1", restart: always, stop_grace_period: 1m30s}
  migrate: {image: "app:1", depends_on: [db]}
  warm: {image: "app:1", restart: "no", labels: [heartbeat.oneshot=true], profiles: [cache]}
  web:
    image: app:1
    deploy: {replicas: 2, restart_policy: {condition: any}}
    depends_on: {migrate: {condition: service_completed_successfully}}
  restore: {image: "app:1", profiles: [tools]}
`

func TestServices(t *testing.T) {
	m, err := parseModel([]byte(shop))
	if err != nil {
		t.Fatal(err)
	}
	got, err := m.enabled("cache,other")
	want := []service{
		{Name: "db", Image: "db:1", Replicas: 1, Retry: true, Grace: 90 * time.Second},
		{Name: "migrate", Image: "app:1", Replicas: 1, OneShot: true, Awaited: true, Depth: 1, Grace: defaultGrace},
		{Name: "warm", Image: "app:1", Replicas: 1, OneShot: true, Grace: defaultGrace},
		{Name: "web", Image: "app:1", Replicas: 2, Retry: true, Depth: 2, Grace: defaultGrace},
	}
	if diff := cmp.Diff(want, got); err != nil || diff != "" {
		t.Errorf("%v\n%s", err, diff)
	}

	data, _ := json.Marshal(m.override("/srv/shop", nil, true))
	override, err := parseModel(data)
	if err != nil {
		t.Fatal(err)
	}
	for name := range m.Services {
		if d := override.Services[name]; d.Restart != "no" || d.restarts() || override.oneShot(name) {
			t.Errorf("%s still has a restart policy or is waited for: %s", name, data)
		}
	}
	if override.Services["web"].Deploy.RestartPolicy["condition"] != "none" {
		t.Errorf("deploy.restart_policy is not turned off: %s", data)
	}
}

func TestBadServices(t *testing.T) {
	for text, want := range map[string]string{
		"":                                       "no enabled service",
		"services: {a: {profiles: [x]}}":         "no enabled service",
		"services: {a: {scale: 0}}":              "no enabled service",
		"services: {a: {scale: many}}":           "service a: the number of replicas",
		"services: {a: {stop_grace_period: 1y}}": "service a: stop_grace_period",
	} {
		m, err := parseModel([]byte(text))
		if err == nil {
			_, err = m.enabled("")
		}
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: got %v, want %q", text, err, want)
		}
	}
}

func TestFaults(t *testing.T) {
	const check = `, "Healthcheck": {"Test": ["CMD", "true"]}`
	for _, c := range []struct {
		service       service
		state, config string
		want          string
		pending       bool
	}{
		{state: `"Status": "running"`},
		{state: `"Status": "running"`, config: `, "Healthcheck": {"Test": ["NONE"]}`},
		{state: `"Status": "running"`, config: check, want: "has not passed its healthcheck yet", pending: true},
		{state: `"Status": "running", "Healthcheck": {"Status": "unhealthy"}`, config: check, want: "fails its healthcheck"},
		{state: `"Status": "running"`, service: service{Replicas: 2}, want: "has 1 of 2 containers"},
		{state: `"Status": "running", "Pid": 2147483647`, want: "has no process", pending: true},
		{state: `"Status": "created"`, want: "has not been started"},
		{state: `"Status": "exited"`, want: "has exited with code 0"},
		{state: `"Status": "exited", "ExitCode": 1`, service: service{Retry: true}, want: "has exited with code 1", pending: true},
		{state: `"Status": "stopped"`, service: service{OneShot: true}},
		{state: `"Status": "exited", "ExitCode": 3`, service: service{OneShot: true}, want: "has exited with code 3"},
		{state: `"Status": "running"`, service: service{OneShot: true}, want: "has not completed yet", pending: true},
	} {
		containers, err := parseContainers(podman, []byte(`[{"State": {`+c.state+`}, "Config": {"Labels": {"heartbeat.resource": "/srv"}`+c.config+`}}]`))
		if err != nil {
			t.Fatal(err)
		}
		list := faults([]service{c.service}, containers)
		if (len(list) == 0) != (c.want == "") || len(list) > 0 && (!strings.HasSuffix(list[0].reason, c.want) || list[0].pending != c.pending) {
			t.Errorf("%+v: got %#v", c, list)
		}
	}
}

func TestOldHealthcheckResultIsNoSuccess(t *testing.T) {
	list, err := parseContainers(podman, []byte(`[{
		"State": {"Status": "running", "Health": {"Status": "healthy", "Log": [{"End": "2026-01-01T00:00:00Z"}, {"End": "2026-01-01T13:00:00.5+01:00"}]}},
		"Config": {"Labels": {"heartbeat.resource": "/srv"}, "Healthcheck": {"Test": ["CMD", "true"], "Interval": 600000000000}}}]`))
	if err != nil {
		t.Fatal(err)
	}
	for minute, want := range map[int]bool{0: false, 11: false, 12: true} {
		if err := overdue(list, time.Date(2026, 1, 1, 12, minute, 0, 0, time.UTC)); (err != nil) != want {
			t.Errorf("after %d minutes: %v", minute, err)
		}
	}
}

func TestBelongsTo(t *testing.T) {
	byHand := map[string]string{labelDir: "/srv/app", labelFiles: "a.yaml,/etc/b.yaml"}
	managed := map[string]string{labelDir: "/srv/app", labelResource: "/srv/app/a.yaml"}
	for _, c := range []struct {
		labels map[string]string
		path   string
		want   bool
	}{
		{byHand, "/srv/app", true},
		{byHand, "/srv/app/a.yaml", true},
		{byHand, "/srv/app/c.yaml", false},
		{byHand, "/etc/b.yaml", false},
		{byHand, "/srv", false},
		{managed, "/srv/app/a.yaml", true},
		{managed, "/srv/app", false},
	} {
		var one container
		one.Config.Labels = c.labels
		if got := one.belongsTo([]string{c.path}); got != c.want {
			t.Errorf("a container with %v belongs to %s: %v, want %v", c.labels, c.path, got, c.want)
		}
	}
}

func TestFindFiles(t *testing.T) {
	for _, c := range []struct{ files, dotenv, path, want string }{
		{files: "docker-compose.yml docker-compose.override.yml", want: "docker-compose.yml docker-compose.override.yml"},
		{files: "compose.yaml compose.override.yaml", path: "compose.yaml", want: "compose.yaml"},
		{files: "compose.yaml", dotenv: "A='$x\nexport COMPOSE_FILE = \"a b.yml:c.yml\" # two\r\n", want: "a b.yml c.yml"},
		{files: "compose.yaml", dotenv: "\nCOMPOSE_FILE=$STAGE.yml", want: ".env:2: cannot read COMPOSE_FILE"},
		{files: "compose.yaml docker-compose.yml", want: "both compose.yaml and docker-compose.yml exist"},
	} {
		dir := t.TempDir()
		for name := range strings.FieldsSeq(c.files + " .env") {
			if err := os.WriteFile(filepath.Join(dir, name), []byte(c.dotenv), 0o600); err != nil {
				t.Fatal(err)
			}
		}
		_, files, _, err := findFiles(filepath.Join(dir, c.path))
		got := strings.Join(files, " ")
		if err != nil {
			got, _, _ = strings.Cut(err.Error(), ";")
		}
		if got = strings.ReplaceAll(got, dir+"/", ""); got != c.want {
			t.Errorf("%+v: got %q", c, got)
		}
	}
}

func TestStorage(t *testing.T) {
	dir := realPath(t.TempDir())
	t.Setenv("HA_DIR", dir)
	for name, text := range map[string]string{
		"ha.cf": "node a b\n", "conf/OCF/Filesystem/fs": "device=/dev/drbd2\ndirectory='/srv/ocf'\n",
		"haresources": "a Filesystem::/dev/drbd0::" + dir + "/mirror Compose::" + dir + "/link/\n" +
			"a srv-unit.mount OCF::heartbeat:Filesystem::fs\nb Filesystem::/dev/drbd1::/srv/of-b\n",
	} {
		file := filepath.Join(dir, name)
		if err := errors.Join(os.MkdirAll(filepath.Dir(file), 0o700), os.WriteFile(file, []byte(text), 0o600)); err != nil {
			t.Fatal(err)
		}
	}
	if err := errors.Join(os.Symlink("mirror/app", dir+"/link"), os.Symlink("loop", dir+"/loop")); err != nil {
		t.Fatal(err)
	}
	s, err := (&agent{path: dir + "/link"}).groupStorage()
	if diff := cmp.Diff([]string{dir + "/mirror", "/srv/unit", "/srv/ocf"}, s.own); err != nil || diff != "" {
		t.Fatalf("%v\n%s", err, diff)
	}
	for path, want := range map[string]string{"/link/data": dir + "/mirror", "/mirror2": "", "/loop": ""} {
		if got := s.unmounted(dir + path); got != want {
			t.Errorf("%s needs the mount %q, want %q", path, got, want)
		}
	}
}

func FuzzSettings(f *testing.F) {
	f.Add("export COMPOSE_FILE='a.yml' # comment\nCOMPOSE_PROFILES=\"")
	f.Fuzz(func(t *testing.T, text string) {
		settings, _ := parseSettings(text)
		for name, value := range settings {
			if strings.ContainsAny(value, "$\n\x00") || !strings.Contains(text, value) {
				t.Errorf("%s has the value %q", name, value)
			}
		}
	})
}

func FuzzModel(f *testing.F) {
	f.Add(shop)
	f.Add("services: {a: {depends_on: [b]}, b: {depends_on: [a]}}")
	f.Fuzz(func(t *testing.T, text string) {
		m, err := parseModel([]byte(text))
		if err != nil {
			return
		}
		if list, err := m.enabled("*"); err == nil && len(list) != len(m.Services) {
			t.Errorf("%d of %d services are enabled by *", len(list), len(m.Services))
		}
		if _, err := json.Marshal(m.override("/srv", nil, true)); err != nil {
			t.Error(err)
		}
	})
}

func FuzzContainers(f *testing.F) {
	f.Add(`[{"Name": "/a", "State": {"Status": "running"}, "Config": {"Labels": {"heartbeat.resource": "/srv"}, "Healthcheck": {"Test": []}}}]`)
	f.Fuzz(func(t *testing.T, text string) {
		containers, _ := parseContainers(docker, []byte(text))
		if len(faults([]service{{Replicas: 1}}, containers)) == 0 && !strings.Contains(text, "running") && !strings.Contains(text, `\u`) {
			t.Error("the project is healthy although no container runs")
		}
	})
}
