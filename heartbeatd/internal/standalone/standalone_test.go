package standalone

import (
	"os"
	"os/exec"
	"strings"
	"testing"

	drbd "example.org/classicha.git/drbdd/config"
	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/heartbeatd/config/configtest"
	"example.org/classicha.git/heartbeatd/internal/admin/storage"
)

func describe(resources string) (*Group, error) {
	mirrors, _ := drbd.Parse("drbd.conf", []byte(`resource r0 { device /dev/drbd0; meta-disk internal;
on a { disk /dev/vg/a; address 192.0.2.11:7788; } on b { disk /dev/vg/b; address 192.0.2.12:7788; } }`), drbd.Env{Hostname: "a"})
	conf, _ := config.Load(configtest.Files("node a b\nbcast eth0\n", configtest.Auth, "a "+resources+"\n"), config.Env{Hostname: "a"})
	return Describe(conf.Resources.Groups[0], mirrors, []string{"b", "a"})
}

func TestGroupsThatCannotBeConverted(t *testing.T) {
	for _, resources := range []string{
		"drbddisk::r0 LVM::data Filesystem::/dev/data/lv::/srv::ext4",
		"drbddisk::r0 tgt",
		"drbddisk::r0 srv.mount",
		"drbddisk::r1 Filesystem::/dev/drbd0::/srv::ext4",
		"Filesystem::/dev/drbd0::/srv::ext4",
		"drbdupper::r0 Filesystem::/dev/drbd0::/srv::ext4",
	} {
		if g, err := describe(resources); err == nil {
			t.Errorf("%s: %s", resources, g.Summary())
		}
	}
}

func TestStartScriptCanBeRepeated(t *testing.T) {
	g, err := describe("drbddisk::r0 Filesystem::/dev/drbd/by-res/r0/0::/m::ext4::noatime Filesystem::/m/srv::/srv::none::bind 192.0.2.10 postgresql Own::50% MailTo::root")
	if err == nil {
		err = g.SetUnits([]storage.ServiceFacts{{Kind: "unit", Units: []string{"postgresql.service"}}, {Kind: "script"}})
	}
	if err != nil {
		t.Fatal(err)
	}
	g.Name = "db"
	cmd := exec.CommandContext(t.Context(), "sh", "-ec", `root=$PWD
mkdir -p etc/ha.d/resource.d; ln -s /bin/true etc/ha.d/resource.d/IPaddr
printf '/dev/root / ext4 defaults\n/dev/drbd0 /m/ ext4 noauto' >etc/fstab
systemctl() { :; }; sync() { :; }; ip() { echo 2: eth0 inet 192.0.2.10/24 scope global; }
`+g.StartScript()+g.StartScript())
	cmd.Dir = t.TempDir()
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	for name, end := range map[string]string{
		"fstab": "/dev/root / ext4 defaults\n#/dev/drbd0 /m/ ext4 noauto\n",

		"systemd/system/standalone-db.service": `sh "/dev/vg/b" "/m" "-t" "ext4" "-o" "noatime"
ExecStart=sh -c 'mountpoint -q "$$2" || mount "$$@"' sh "/m/srv" "/srv" "-t" "none" "-o" "bind"` +
			"\nExecStart=ip address replace 192.0.2.10/24 dev eth0\nExecStopPost=-ip address del 192.0.2.10/24 dev eth0\n",
		"systemd/system/postgresql@.service.d/standalone.conf": "After=standalone-db.service\n",
		"systemd/system/standalone-db-4.service":               "ExecStart=/etc/init.d/Own \"50%%\" start\nExecStop=/etc/init.d/Own \"50%%\" stop\n",
	} {
		if text, _ := os.ReadFile(cmd.Dir + "/etc/" + name); !strings.HasSuffix(string(text), end) {
			t.Errorf("%s:\n%s\ndoes not end with:\n%s", name, text, end)
		}
	}
}

func TestOnlyACurrentCopyIsKept(t *testing.T) {
	for _, c := range []struct {
		keeper, peer string
		want         bool
	}{
		{"Connected Secondary/Secondary UpToDate/UpToDate", "Connected Secondary/Secondary UpToDate/UpToDate", true},
		{"Connected Secondary/Secondary UpToDate/Diskless", "Connected Secondary/Secondary Diskless/UpToDate", true},
		{"WFConnection Secondary/Unknown UpToDate/Outdated", "StandAlone Secondary/Unknown Outdated/DUnknown", true},
		{"Connected Secondary/Primary UpToDate/UpToDate", "Connected Primary/Secondary UpToDate/UpToDate", false},
		{"Connected Secondary/Secondary Diskless/UpToDate", "Connected Secondary/Secondary UpToDate/Diskless", false},
		{"StandAlone Secondary/Unknown UpToDate/Outdated", "StandAlone Secondary/Unknown UpToDate/Outdated", false},
		{"WFConnection Secondary/Unknown UpToDate/DUnknown", "Unconfigured Unconfigured Unconfigured", false},
		{"", "", false},
	} {
		if err := (Volume{}).CheckCurrent("a", map[string]string{"a": c.keeper, "b": c.peer}, true); (err == nil) != c.want {
			t.Errorf("%+v: %v", c, err)
		}
	}
}
