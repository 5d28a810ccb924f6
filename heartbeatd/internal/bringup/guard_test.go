package bringup

import (
	"testing"

	drbd "example.org/classicha.git/drbdd/config"
	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/heartbeatd/config/configtest"
)

func TestGuardsFollowTheMirroredMounts(t *testing.T) {
	mirrors, _ := drbd.Parse("drbd.conf", []byte("resource r3 { device /dev/drbd7; disk /dev/sdc; meta-disk internal; on a { address 192.0.2.11:7790; } }"), drbd.Env{Hostname: "a"})
	conf, _ := config.Load(configtest.Files("node a\nbcast eth0\n", configtest.Auth,
		"a early drbddisk::r3 Filesystem::/dev/drbd7::/m::ext4 Filesystem::/m/srv::/srv::none::bind postgresql shared\na 192.0.2.10 shared\n"), config.Env{Hostname: "a"})
	const want = `guard_service 'early' 'early.service' ''
guard_service 'postgresql' 'postgresql.service' 'postgresql@.service' '/m' '/srv'
guard_service 'shared' 'shared.service' ''
`
	if got := guardCalls(conf, mirrors); got != want {
		t.Errorf("got:\n%swant:\n%s", got, want)
	}
}

func TestGuardStaysOverAStaleCopy(t *testing.T) {
	out := shell(t, t.TempDir(), guardFunction+`units=$PWD; mkdir stale plain; : >stale/`+noteName+`
for name in stale plain; do guard $name "$PWD/$name"; guard $name; done; ls *.d/*`)
	if out != "stale.d/hb_init.conf\n" {
		t.Errorf("the guards are %q", out)
	}
}
