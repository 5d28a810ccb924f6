package resource

import (
	"fmt"
	"slices"
	"strings"
	"testing"
)

func TestUnitProblems(t *testing.T) {
	e := withSystemd(t, Options{})
	e.script("Filesystem", "exit 0")
	const loaded = "LoadState=loaded\nActiveState=inactive\n"
	for name, show := range map[string]string{
		"fine": loaded + "UnitFileState=disabled\nProtectSystem=strict\nReadWritePaths=-/run/data/fine\nWantedBy=multi-user.target\n",
		"boot": loaded + "UnitFileState=enabled\nWantedBy=multi-user.target\n", "roof": loaded + "UnitFileState=enabled\n",
		"hushed": loaded + "UnitFileState=enabled\n", // its link to the target is masked
		"old":    loaded + "UnitFileState=generated\nSourcePath=/etc/init.d/old\nWantedBy=graphical.target multi-user.target\n",
		"static": loaded + "UnitFileState=static\nWantedBy=rescue.target multi-user.target\n", "multi-user.target": "LoadState=loaded\nActiveState=inactive\nJob=7\n",
		"db@main": loaded + "UnitFileState=enabled-runtime\nWantedBy=roof.service\n",
		"docker":  loaded + "TriggeredBy=docker.socket own.socket\n", "docker.socket": loaded + "UnitFileState=enabled\nWantedBy=multi-user.target\n", "own.socket": loaded + "UnitFileState=disabled\n",
		"hidden": "LoadState=masked\nActiveState=inactive\nUnitFileState=masked\n", "strict": loaded + "ProtectSystem=strict\n",
	} {
		if !strings.Contains(name, ".") {
			name += ".service"
		}
		e.unit(name, show)
	}
	problems := func(words ...string) []string {
		var out []string
		for _, p := range e.r.UnitProblems(t.Context(), group("node1", words...)) {
			out = append(out, fmt.Sprintf("%s: %s; %s", words[p.Resource], p.Text, p.Remedy))
		}
		return out
	}
	got := problems("strict", "Filesystem::/dev/drbd0::/run/data::ext4", "fine", "boot", "hushed", "old", "static", "db::main", "docker", "hidden", "strict", "nothing")
	want := []string{
		"boot: boot.service is also started at boot, even on the standby; systemctl disable boot.service",
		"old: old.service is also started at boot, even on the standby; systemctl disable old.service",
		"static: static.service is also started at boot, even on the standby; mkdir -p /etc/systemd/system/multi-user.target.wants/ && ln -s /dev/null /etc/systemd/system/multi-user.target.wants/static.service",
		"db::main: db@main.service is also started by roof.service, even on the standby; systemctl disable --now roof.service",
		"docker: docker.service is also started by docker.socket, even on the standby; systemctl disable --now docker.socket",
		"hidden: hidden.service is masked, so it cannot be started; systemctl unmask hidden.service",
		"strict: strict.service may not write to /run/data: it has ProtectSystem=strict; systemctl edit strict.service, and add the two lines [Service] and ReadWritePaths=-/run/data",
	}
	if !slices.Equal(got, want) {
		t.Errorf("got\n%q\nwant\n%q", got, want)
	}
	e.unit("redis.service", loaded+"ProtectSystem=strict\nReadWritePaths=-/var/lib/redis\n")
	if got := problems("Filesystem::/dev/drbd0::/run/data::ext4", "Filesystem::/run/data/redis::/var/lib/redis::none::bind", "redis"); got != nil {
		t.Errorf("a service with its own bind mount has the problems %q", got)
	}
	e.unit("docker.service", "LoadState=loaded\nActiveState=active\nSubState=running\nTriggeredBy=docker.socket\n")
	if got := problems("docker"); len(got) != 1 || strings.Contains(got[0], "--now") {
		t.Errorf("the remedy must not stop a running service: %q", got)
	}
	if got := problems("OCF::Filesystem::f::directory=/run/data", "strict"); len(got) != 1 {
		t.Errorf("want one problem with the mount point of an OCF agent, got %q", got)
	}
	if got := problems("docker.socket", "docker"); len(got) != 1 { // the socket is a resource, and enabled itself
		t.Errorf("%q", got)
	}
}
