package install

import (
	"os"
	"strings"
	"testing"

	"example.org/classicha.git/tests/internal/machines"
)

// engineSetup imports an image, and defines the shell functions of engineSteps. The project's path has a space.
const engineSetup = `set -e
dir="/srv/my app"
C() { HA_LOGFILE=/run/ha-log /etc/ha.d/resource.d/Compose "$dir" $ENGINE "$@" 2>&1; }
monitor() { OCF_RESKEY_CRM_meta_interval=10000 C status || :; }
of() { $ENGINE ps -aq --filter label=com.docker.compose.service=$1; }
count() { echo "containers: $($ENGINE ps -aq | wc -l)."; }
eventually() { for _ in $(seq 120); do monitor | grep "$1" && return; sleep 0.5; done; monitor; return 1; }
import() { tar -C /root/image -cf - . | $ENGINE import "$@" >/dev/null 2>&1; }
project() { C stop >/dev/null; rm -rf "$dir"; mkdir -p "$dir/data"; cd "$dir"; cat >compose.yaml; }
single() { printf 'services:\n  app:\n    image: localhost/box:1\n    stop_grace_period: 0s\n    command: sleep 9999\n%b\n' "$1" | project; cd "$dir"; }
cd "$dir" 2>/dev/null || :
`

// engineSteps run in this order on one machine. The output of each must contain the texts.
var engineSteps = []struct {
	name, script string
	want         []string
}{
	{"nothing there", `mkdir -p /root/image/bin; cp /bin/busybox /root/image/bin
		for p in sh sleep test touch; do ln -sf busybox /root/image/bin/$p; done
		import - localhost/box:1; import --change 'VOLUME /var/db' - localhost/with-volume:1
		rm -rf "$dir"; cd /; C status || echo "code $?"; C stop; C start || echo "code $?"`,
		[]string{"Resource is stopped\ncode 7", "Success", "Filesystem must come before Compose in haresources\ncode 1"}},
	{"start", `project <<'END'
services:
  db:
    image: localhost/box:${TAG}
    restart: always
    command: sh -c "sleep 2; touch /data/ready; trap 'echo db >>/data/stops; exit' TERM; sleep 9999 & wait"
    volumes: [./data:/data]
    healthcheck: {test: test -e /data/ready, interval: 1s, retries: 2, start_period: 20s}
  migrate:
    image: localhost/box:1
    command: sh -c "sleep 1; echo once >>/data/migrated"
    volumes: [./data:/data]
  web:
    image: localhost/box:1
    command: sh -c "test -e /data/ready -a -e /data/migrated || touch /data/early; trap 'sleep 1; echo web >>/data/stops; exit' TERM; sleep 9999 & wait"
    volumes: [./data:/data]
    deploy: {mode: replicated, replicas: 2, restart_policy: {condition: any, max_attempts: 3}}
    depends_on: {db: {condition: service_healthy}, migrate: {condition: service_completed_successfully}}
  restore:
    image: localhost/box:1
    command: touch /data/restored
    volumes: [./data:/data]
    profiles: [tools]
END
		echo 'services: {extra: {image: "localhost/box:1", command: sleep 9999, restart: unless-stopped, stop_grace_period: 0s, profiles: [extras]}}' >compose.override.yaml
		printf 'TAG=1\nCOMPOSE_PROFILES=extras\nCOMPOSE_PROJECT_NAME=shop\n' >.env
		C start; echo files: $(ls data) $(cat data/migrated).; C status; count; C check
		before=$(of db); C start; [ "$(of db)" = "$before" ]
		echo policies: $($ENGINE inspect -f '{{.HostConfig.RestartPolicy.Name}}' $($ENGINE ps -aq) | sort -u).`,
		[]string{"files: migrated ready once.", "Running OK", "containers: 5.", "policies: no."}},
	{"paused", `$ENGINE pause $(of extra); C status || echo "code $?"; $ENGINE unpause $(of extra); C status`,
		[]string{"partly active", "of service extra is paused\ncode 4", "Running OK"}},
	{"unhealthy", `rm data/ready; eventually "fails its healthcheck"; touch data/ready; eventually "Running OK"`, []string{"service db fails", "Running OK"}},
	{"ordered stop without the files", `$ENGINE pause $(of extra); mv compose.yaml gone; C stop; C stop; mv gone compose.yaml; count; echo $(cat data/stops)`,
		[]string{"containers: 0.", "web web db"}},
	{"lost replica", `C start; $ENGINE kill $(of web | head -n 1); eventually "service web has exited"; monitor; $ENGINE rm -f $(of web | head -n 1); monitor`,
		[]string{"ocf-monitor-result:1", "service web has 1 of 2 containers"}},
	{"healthcheck hangs", `single '    volumes: [./data:/data]\n    healthcheck: {test: test ! -e /data/hang || sleep 999, interval: 1s, timeout: 3s}'
		C start; monitor; touch data/hang; eventually "its healthcheck"`, []string{"ocf-monitor-result:0", "its healthcheck"}},
	{"crash at start", `single ''; sed -i 's/sleep 9999/sh -c "echo bad password; exit 0"/' compose.yaml; C start || C stop`,
		[]string{"has exited with code 0", "bad password"}},
	{"restart during the start", `single '    restart: always\n    volumes: [./data:/data]'
		sed -i 's|sleep 9999|sh -c "test -e /data/again \&\& sleep 9999; touch /data/again"|' compose.yaml; C start; C status`,
		[]string{"starting it again", "Running OK"}},
	{"named volume", `single '    volumes: [db:/var/db]\nvolumes: {db: {}}'; C start || echo refused; C status || :; C stop; $ENGINE volume ls -q`,
		[]string{"service app keeps /var/db in a volume", "refused", "Resource is stopped", "myapp_db"}},
	{"volume of the image", `single ''; sed -i s/box/with-volume/ compose.yaml; C start || echo refused
		echo '    labels: [heartbeat.local-data=/var/db]' >>compose.yaml; C start; C status`,
		[]string{"service app keeps /var/db in a volume", "refused", "Running OK"}},
	{"images", `single '    pull_policy: always'; C save; old=$($ENGINE image inspect -f '{{.Id}}' localhost/box:1)
		$ENGINE rmi localhost/box:1; C check; C start; C stop
		import --change 'ENV NEW=1' - localhost/box:1; C start; [ "$($ENGINE image inspect -f '{{.Id}}' localhost/box:1)" = "$old" ]; C status
		sed -i s/box:1/box:2/ compose.yaml; C check || :`,
		[]string{"saved localhost/box:1", "loading /srv/my app/compose.images.tar", "Running OK", "image localhost/box:2 is missing"}},
	{"files outside the mounts", `single ''; put() { C start >/dev/null; $ENGINE exec $($ENGINE ps -q) sh -c "$1"; }
		put 'busybox mkdir -p /tmp /empty; echo x >/tmp/a; echo x >/app.log'; C stop; count
		for n in 1 2 3 4 5 6; do put "echo order-$n >/orders"; C stop; done; C status || :; C check; C start; C status; C stop
		for kept in $($ENGINE ps -a --format '{{.Names}}' | sort); do $ENGINE cp $kept:/orders - | tar -xO; $ENGINE rm $kept >/dev/null; done | xargs`,
		[]string{"containers: 0.", "is stopped and kept", "Resource is stopped", "Running OK", "order-1 order-2 order-3 order-4 order-6"}},
	{"started by hand", `single '    restart: always'; $TOOL up -d >/dev/null 2>&1; C status || :; C check || :; C start; C status; count`,
		[]string{"started outside the cluster", "at boot", "Running OK", "containers: 1."}},
	{"same project name", `mkdir -p "/opt/my app"; cp compose.yaml "/opt/my app"; (dir="/opt/my app"; C start || C stop); C status`,
		[]string{"the project name myapp is already used", "Running OK"}},
}

const dockerPackages = "docker.io docker-cli docker-compose"

// TestRecipeDocker follows containers.md with the changes that its section about Docker asks for.
func TestRecipeDocker(t *testing.T) {
	needRecipes(t)
	needSystemd(t)
	docker := strings.NewReplacer("podman podman-compose aardvark-dns", machines.ForRelease(dockerPackages), "podman", "docker")
	blocks := readParts(t, containerParts...)
	for _, b := range blocks {
		for i, line := range b.Lines {
			b.Lines[i] = docker.Replace(line)
		}
	}
	recipe{page: "docker"}.run(t, blocks)
}

// TestRecipeEngines runs the resource Compose by hand with the real engines. INSTALL_COMPOSE may name the program of
// Docker's Compose plugin, which Debian 12 lacks; it is then used in place of docker-compose. INSTALL_PODMAN_COMPOSE may
// name the file podman_compose.py of another version.
func TestRecipeEngines(t *testing.T) {
	needRecipes(t)
	needSystemd(t)
	image := freshImage(t, strings.Fields(machines.ForRelease(dockerPackages+" podman podman-compose aardvark-dns busybox-static iptables nftables"))...)
	dockerTool := "docker-compose"
	if plugin := os.Getenv("INSTALL_COMPOSE"); plugin != "" {
		if err := machines.RunOnHost("install", "-D", plugin, image.Path("/usr/libexec/docker/cli-plugins/docker-compose")); err != nil {
			t.Fatal(err)
		}
		dockerTool = "docker compose"
	}
	if script := os.Getenv("INSTALL_PODMAN_COMPOSE"); script != "" {
		noError(t, machines.RunOnHost("install", script, image.Path("/usr/bin/podman-compose")))
	}
	f := newFresh(t, image)
	for _, e := range []struct{ node, engine, tool string }{{"serv-a", "podman", "podman-compose"}, {"serv-b", "docker", dockerTool}} {
		t.Run(e.tool, func(t *testing.T) {
			t.Parallel()
			step := func(name, script string, want ...string) {
				t.Helper()
				out, code := f.Run(blockLimit, e.node, "env", "ENGINE="+e.engine, "TOOL="+e.tool, "bash", "-c", engineSetup+script)
				for _, text := range want {
					if code != 0 || !strings.Contains(out, text) {
						t.Fatalf("%s: exit code %d; want 0 and %q in:\n%s", name, code, text, out)
					}
				}
				t.Logf("%s:\n%s", name, out)
			}
			for _, s := range engineSteps {
				step(s.name, s.script, s.want...)
			}
			if e.engine == "docker" {
				step("engine frozen or killed", `systemctl kill -s STOP --kill-who=main docker
					OCF_RESKEY_CRM_meta_timeout=3000 C status || echo "code $?"; systemctl kill -s CONT --kill-who=main docker; C status
					mv /run/docker.sock /run/away; C stop || echo "the stop failed"; mv /run/away /run/docker.sock
					C stop; systemctl stop docker.socket docker; C status || echo "code $?"; C stop; C check || systemctl start docker`,
					"did not finish in time", "code 4", "Running OK", "the stop failed", "code 7", "docker does not answer; start or repair it")
			}
			if e.engine == "podman" {
				step("conmon killed too", `readlink /proc/$(pgrep aardvark-dns)/cwd | sed 's/.*/DNS server in &./'
					kill -9 $(podman inspect -f '{{.State.ConmonPid}} {{.State.Pid}}' $(of app)); eventually "ocf-monitor-result:[17]"; C stop; count; echo pods: $(podman pod ps -q).`,
					"DNS server in /.", "containers: 0.", "pods: .")
			}
			// The container "control" shows that the engine does start containers at boot.
			step("before the power cut", `C start; systemctl enable podman-restart
				$ENGINE run -d --name control --restart always localhost/box:1 sleep 9999; sync; C status`, "Running OK")
			if err := f.Event(e.node + " " + machines.PowerCut + " and " + e.node + " is powered on"); err != nil {
				t.Fatal(err)
			}
			step("after the power cut", `for _ in $(seq 240); do systemctl is-active -q multi-user.target 2>/dev/null && break; sleep 0.5; done
				systemctl start podman-restart docker; echo up: $($ENGINE ps --format '{{.Names}}').; C status || :
				$ENGINE rm -f control; C start; C status; C stop; count`, "up: control.", "Resource is stopped", "Running OK", "containers: 0.")
		})
	}
}
