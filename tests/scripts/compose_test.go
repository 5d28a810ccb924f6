package scripts

import (
	"os/exec"
	"strconv"
	"strings"
	"testing"

	"example.org/classicha.git/heartbeatd/node/resource"
)

// fakeDocker is an engine with its Compose tool. Its one container exists while the file "state" does, and takes its
// labels, restart policy and mounts from other files. A file named after a fault turns that fault on.
const fakeDocker = `cd /run/engine
[ ! -e dead ] || [ "$1" = compose ] || { echo "Cannot connect to the Docker daemon" >&2; exit 1; }
[ ! -e hangs ] || exec sleep 600
case $* in
"compose version") ;;
compose*config) cat "$3" ;;
compose*--no-start) cp "$5" override; echo created >state; [ -e ignores-override ] || echo no >policy ;;
compose*"up -d"*) cp next state ;;
ps*) [ ! -e state ] || echo c1 ;;
"container inspect"*)
	read -r state health <state
	printf '[{"Id": "c1", "Name": "/running-OK-1", "State": {"Status": "%s", "Health": {"Status": "%s"}}, "Mounts": [%s],
		"HostConfig": {"RestartPolicy": {"Name": "%s"}},
		"Config": {"Healthcheck": {"Test": ["CMD", "true"]}, "Labels": {"com.docker.compose.project": "myapp", "com.docker.compose.service": "web", %s}}}]' \
		"$state" "$health" "$(cat mounts)" "$(cat policy)" "$(cat labels)" ;;
"container diff"*) [ ! -e diff ] || cat diff ;;
commit*) [ ! -e full ] && echo sha256:cc ;;
create*) echo "$@" >kept ;;
"volume inspect"*) cat volume ;;
"image inspect"*) cat image ;;
save*) cp image "$3" ;;
load*) cp "$3" image ;;
stop*) [ -e immortal ] || echo exited >state ;;
rm*) [ ! -e immortal ] && [ ! -e busy ] && rm state ;;
esac`

// project has a space and characters that a shell or Compose would expand.
const project = "/run/srv/my $(app)*"

func setEngine(t *testing.T, pairs ...string) {
	t.Helper()
	for i := 0; i < len(pairs); i += 2 {
		put(t, "/run/engine/"+pairs[i], pairs[i+1]+"\n")
	}
}

// resetCompose gives a test a project that has never run.
func resetCompose(t *testing.T) {
	t.Helper()
	clean := func() {
		command(t, "sh", "-c", "rm -rf /run/engine /run/srv /run/resource-agents/Compose-* /etc/ha.d/haresources /etc/ha.d/ha.cf")
	}
	clean()
	t.Cleanup(clean)
	command(t, "mkdir", "-p", "/run/engine", project)
	put(t, project+"/compose.yaml", "services:\n  web: {image: 'web:1'}\n")
	setEngine(t, "next", "running healthy", "mounts", "", "policy", "always", "image", "sha256:aa", "labels", `"heartbeat.resource": "`+project+`"`)
	called()
}

func TestCompose(t *testing.T) {
	ownPrograms(t, "heartbeatd")
	tool(t, "docker", fakeDocker)
	coverProgram(t, "podman", "/dev/null")
	for name, test := range map[string]func(*testing.T){
		"cycle": composeCycle, "health": composeHealth, "stop": composeStop, "engine": composeEngine,
		"by hand": composeByHand, "data": composeData, "images": composeImages, "arguments": composeArguments,
		"stray files": composeStrayFiles,
	} {
		t.Run(name, func(t *testing.T) {
			resetCompose(t)
			test(t)
		})
	}
}

func composeDo(t *testing.T, op string, env ...string) result {
	t.Helper()
	return runEnv(t, env, "Compose", project, op)
}

// wantMonitor checks the OCF exit code and the reason that a recurring check gets.
func wantMonitor(t *testing.T, code, reason string) {
	t.Helper()
	r := composeDo(t, "status", "OCF_RESKEY_CRM_meta_interval=10000")
	if !strings.Contains(r.out, "ocf-monitor-result:"+code+"\n") || !strings.Contains(r.err, reason) {
		t.Errorf("the monitor prints %q and %q, want the result %s and %q", r.out, r.err, code, reason)
	}
}

// wantNoAnswer checks that a status lets the daemon neither skip a start nor forgive a failed stop.
func wantNoAnswer(t *testing.T, partly bool, env ...string) {
	t.Helper()
	r := composeDo(t, "status", env...)
	if r.exit != 4 || resource.Judge(r.out, r.exit) != resource.Nothing || strings.Contains(r.out, resource.PartlyActive) != partly {
		t.Errorf("the status prints %q and exits with %d, want 4 and partly active: %v", r.out, r.exit, partly)
	}
}

func composeCycle(t *testing.T) {
	cycle(t, func() bool { return read("/run/engine/state") != "" }, "Compose", project)
	if calls := called(); strings.Count(calls, "up -d") != 1 || strings.Contains(calls, "volume") {
		t.Errorf("want one start of the project and no command for volumes:\n%s", calls)
	}
	if text := read("/run/engine/override"); !strings.Contains(text, `"restart": "no"`) || !strings.Contains(text, "my $$(app)*") {
		t.Errorf("the override file must turn off restarts and escape the path:\n%s", text)
	}

	setEngine(t, "ignores-override", "", "policy", "always")
	composeDo(t, "start").fails(t, "has not turned off the restart policy of service web")
	if calls := called(); strings.Contains(calls, "up -d") {
		t.Errorf("a container with a restart policy was started:\n%s", calls)
	}
}

func composeHealth(t *testing.T) {
	composeDo(t, "start").ok(t)
	wantMonitor(t, "0", "")
	for state, reason := range map[string]string{"running unhealthy": "fails its healthcheck", "paused healthy": "is paused", "restarting": "is restarting"} {
		setEngine(t, "state", state)
		wantMonitor(t, "1", reason)
		wantNoAnswer(t, true)
	}
	setEngine(t, "state", "exited")
	wantMonitor(t, "7", "service web has exited with code 0")

	setEngine(t, "next", "running starting")
	composeDo(t, "start", "OCF_RESKEY_CRM_meta_timeout=2500").fails(t, "ERROR")
	setEngine(t, "next", "running unhealthy")
	composeDo(t, "start").fails(t, "fails its healthcheck")
	setEngine(t, "state", "running healthy")
	wantMonitor(t, "1", "the start has not completed")
}

func composeStop(t *testing.T) {
	composeDo(t, "start").ok(t)
	command(t, "rm", "-r", "/run/srv")
	setEngine(t, "immortal", "")
	composeDo(t, "stop").fails(t, "is still running after the stop")
	command(t, "mv", "/run/engine/immortal", "/run/engine/busy")
	setEngine(t, "policy", "always")
	composeDo(t, "stop").fails(t, "could start it at boot")
	command(t, "rm", "/run/engine/busy")
	composeDo(t, "stop").ok(t)
	status(t, false, "Compose", project)
}

func composeEngine(t *testing.T) {
	composeDo(t, "start").ok(t)
	setEngine(t, "hangs", "")
	wantNoAnswer(t, false, "OCF_RESKEY_CRM_meta_timeout=500")
	composeDo(t, "stop", "OCF_RESKEY_CRM_meta_timeout=500").fails(t, "docker does not answer")
	command(t, "mv", "/run/engine/hangs", "/run/engine/dead")

	// This process looks like that of a container.
	sleeper := exec.Command("sleep", "600")
	if err := sleeper.Start(); err != nil {
		t.Fatal(err)
	}
	defer func() { _ = sleeper.Process.Kill(); _ = sleeper.Wait() }()
	put(t, "/run/engine/cgroup", "0::/system.slice/docker-"+strings.Repeat("0a", 32)+".scope\n")
	command(t, "mount", "--bind", "/run/engine/cgroup", "/proc/"+strconv.Itoa(sleeper.Process.Pid)+"/cgroup")
	wantNoAnswer(t, false)
	composeDo(t, "stop").fails(t, "containers of "+project+" may be active")

	put(t, "/run/engine/cgroup", "0::/system.slice/docker.service\n")
	wantMonitor(t, "7", "")
	composeDo(t, "stop").ok(t)
	composeDo(t, "check").fails(t, "Cannot connect")
}

func composeByHand(t *testing.T) {
	setEngine(t, "state", "running healthy", "labels", `"com.docker.compose.project.working_dir": "`+project+`"`)
	wantNoAnswer(t, true)
	composeDo(t, "check").fails(t, "could start the container running-OK-1 at boot")
	composeDo(t, "stop").ok(t)
	status(t, false, "Compose", project)

	setEngine(t, "state", "running healthy", "labels", `"com.docker.compose.project.working_dir": "/opt/myapp"`)
	composeDo(t, "start").fails(t, "the project name myapp is already used by the container running-OK-1 from /opt/myapp")
	composeDo(t, "stop").ok(t)
	if state := read("/run/engine/state"); state != "running healthy\n" {
		t.Errorf("the container of another project is now %q", state)
	}
}

func composeData(t *testing.T) {
	const link = "/run/srv/myapp" // A word of haresources cannot have a space.
	command(t, "ln", "-s", project, link)
	put(t, "/etc/ha.d/ha.cf", "node node1 node2\n")
	put(t, "/etc/ha.d/haresources", "node1 Filesystem::/dev/drbd0::"+link+" Compose::"+link+"\n")
	run(t, "Compose", link, "start").fails(t, "is not mounted on this node")
	run(t, "Compose", link, "save").fails(t, "is not mounted on this node")
	run(t, "Compose", link, "check").ok(t)
	command(t, "mount", "--bind", project, project)
	defer command(t, "umount", project)

	setEngine(t, "labels", `"heartbeat.resource": "`+link+`"`)
	const volume = `{"Type": "volume", "Name": "db", "Source": "/var/lib/docker/volumes/db/_data", "Destination": "/db", "RW": true}`
	for _, c := range []struct{ mount, options, want string }{
		{volume, "", "service web keeps /db in a volume, which is not on the mirror"},
		{volume, `"o": "bind", "device": "/var/db"`, "service web writes to /var/db, which is not on the mirror"},
		{`{"Type": "bind", "Source": "/var/db", "Destination": "/db", "RW": true}`, "", "service web writes to /var/db, which is not on the mirror"},
	} {
		setEngine(t, "mounts", c.mount, "volume", `[{"Driver": "local", "Options": {`+c.options+`}}]`)
		run(t, "Compose", link, "start").fails(t, c.want)
	}
	if calls := called(); strings.Contains(calls, "up -d") {
		t.Errorf("a container whose data is not on the mirror was started:\n%s", calls)
	}
	setEngine(t, "volume", `[{"Driver": "local", "Options": {"o": "bind", "device": "`+link+`/db"}}]`,
		"labels", `"heartbeat.resource": "`+link+`", "heartbeat.local-data": "/logs, /cache/"`,
		"mounts", volume+`, {"Type": "bind", "Source": "/etc/ssl"}, {"Type": "bind", "Source": "/etc/localtime", "RW": true},
			{"Type": "bind", "Source": "/var/cache", "Destination": "/cache", "RW": true}`)
	run(t, "Compose", link, "start").ok(t)
}

func composeStrayFiles(t *testing.T) {
	composeDo(t, "start").ok(t)
	setEngine(t, "diff", "C /data\nA /data/notes.db")
	composeDo(t, "stop").ok(t)
	status(t, false, "Compose", project)
	setEngine(t, "full", "")
	composeDo(t, "start").fails(t, "cannot be copied")
	if state := read("/run/engine/state"); state != "exited\n" {
		t.Fatalf("the container with the file is now %q", state)
	}
	command(t, "rm", "/run/engine/full")
	composeDo(t, "start").ok(t)
	if kept := read("/run/engine/kept"); !strings.Contains(kept, "heartbeat.kept-file=/data/notes.db") || !strings.HasSuffix(kept, " sha256:cc\n") {
		t.Errorf("the copy was created with %q", kept)
	}
}

func composeImages(t *testing.T) {
	command(t, "rm", "/run/engine/image")
	composeDo(t, "check").fails(t, "image web:1 is missing")
	composeDo(t, "save").fails(t, "image web:1 is missing")
	setEngine(t, "image", "sha256:aa")
	composeDo(t, "save").ok(t)
	setEngine(t, "image", "sha256:bb")
	composeDo(t, "start").ok(t)
	if image, override := read("/run/engine/image"), read("/run/engine/override"); image != "sha256:aa\n" || !strings.Contains(override, `"pull_policy": "never"`) {
		t.Errorf("want the saved image and no pull, got %q and:\n%s", image, override)
	}
	wantMonitor(t, "0", "")
	put(t, project+"/compose.images.json", `{"web:0": "00"}`)
	wantMonitor(t, "190", "image web:1 is not saved")
	status(t, true, "Compose", project)
}

func composeArguments(t *testing.T) {
	for want, args := range map[string][]string{
		"not an absolute path":         {"srv/app"},
		`unknown engine "dokcer"`:      {project, "dokcer"},
		"install podman and podman-":   {project, "podman"},
		"has no compose.yaml":          {"/run/srv"},
		"must come before Compose in ": {"/run/srv/gone/compose.yaml"},
	} {
		run(t, "Compose", append(args, "start")...).fails(t, want)
		run(t, "Compose", append(args, "stop")...).ok(t)
		status(t, false, "Compose", args...)
	}
	run(t, "Compose", "start").fails(t, "usage: Compose")
	composeDo(t, "restart").fails(t, "unknown operation")
}
