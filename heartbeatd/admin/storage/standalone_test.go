package storage

import (
	"net/netip"
	"strings"
	"testing"

	drbd "example.org/classicha.git/drbdd/config"
	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/heartbeatd/config/configtest"
)

func standaloneOf(resources string) (*Standalone, error) {
	mirrors, _ := drbd.Parse("drbd.conf", []byte(`resource r0 { device /dev/drbd0; meta-disk internal;
on a { disk /dev/vg/a; address 192.0.2.11:7788; } on b { disk /dev/vg/b; address 192.0.2.12:7788; } }`), drbd.Env{Hostname: "a"})
	conf, _ := config.Load(configtest.Files("node a b\nbcast eth0\n", configtest.Auth, "a "+resources+"\n"), config.Env{Hostname: "a"})
	return NewStandalone(conf.Resources.Groups[0], mirrors, []string{"b", "a"})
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
		if g, err := standaloneOf(resources); err == nil {
			t.Errorf("%s: %s", resources, g.Summary())
		}
	}
}

// unitsOf returns the texts of a group's files by name, and the start order. units has the unit of each service, or "".
func unitsOf(t *testing.T, resources string, units ...string) (texts map[string]string, order string) {
	t.Helper()
	g, err := standaloneOf(resources)
	if err != nil {
		t.Fatal(err)
	}
	facts := Facts{Systemd: true}
	for _, unit := range units {
		facts.Services = append(facts.Services, ServiceFacts{Kind: "unit", Units: strings.Fields(unit)})
	}
	if err := g.SetUnits(&State{Job: g.Job([]string{"b"}), Facts: []Facts{facts}}); err != nil {
		t.Fatal(err)
	}
	g.Name = "db"
	files, list, err := g.Units(Site{
		Devices: map[string]string{"/dev/vg/b": "/dev/stable"},
		Links:   map[string][]netip.Prefix{"eth0": {netip.MustParsePrefix("192.0.2.10/24"), netip.MustParsePrefix("2001:db8::1/64")}},
		Locate:  func(word string) Target { return Target{Script: strings.Split("/etc/init.d/"+word, "::")} },
	})
	if err != nil {
		t.Fatal(err)
	}
	texts = map[string]string{"fstab": g.Fstab("/dev/root / ext4 defaults\n/dev/drbd0 /m/ ext4 noauto\n/dev/drbd1 /other ext4 noauto\n")}
	for _, f := range files {
		texts[f.Name] = f.Text
	}
	return texts, strings.Join(list, " ")
}

func TestUnitsOfAStandaloneGroup(t *testing.T) {
	texts, order := unitsOf(t, "drbddisk::r0 Filesystem::/dev/drbd/by-res/r0/0::/m::ext4::noatime Filesystem::/m/srv::/srv::none::bind 192.0.2.10 postgresql IPv6addr::2001:db8::1 Own::50% MailTo::root",
		"postgresql.service", "")
	if order != "standalone-db.service postgresql.service standalone-db-4.service" {
		t.Errorf("the order is %s", order)
	}
	for name, end := range map[string]string{
		"fstab": "/dev/root / ext4 defaults\n#/dev/drbd0 /m/ ext4 noauto\n/dev/drbd1 /other ext4 noauto\n",

		"standalone-db.service": `sh "/dev/stable" "/m" "-t" "ext4" "-o" "noatime"
ExecStart=sh -c 'mountpoint -q "$$2" || mount "$$@"' sh "/m/srv" "/srv" "-t" "none" "-o" "bind"` +
			"\nExecStart=ip address replace 192.0.2.10/24 dev eth0\nExecStopPost=-ip address del 192.0.2.10/24 dev eth0\n",
		"postgresql@.service.d/standalone.conf": "After=standalone-db.service\n",
		"standalone-db-4.service": `ExecStart=ip address replace 2001:db8::1/64 dev eth0 nodad preferred_lft 0
ExecStopPost=-ip address del 2001:db8::1/64 dev eth0
ExecStart="/etc/init.d/Own" "50%%" start
ExecStop="/etc/init.d/Own" "50%%" stop
`,
	} {
		if !strings.HasSuffix(texts[name], end) {
			t.Errorf("%s:\n%s\ndoes not end with:\n%s", name, texts[name], end)
		}
	}
}

// At boot, a socket would otherwise start before its address exists, and its mount guard would skip it.
func TestATriggerWaitsForTheMountsButNotForItsService(t *testing.T) {
	texts, _ := unitsOf(t, "drbddisk::r0 Filesystem::/dev/drbd0::/m::ext4 notes.socket notes 192.0.2.10 notes.timer", "notes.socket", "notes.service", "notes.timer")
	for _, unit := range []string{"notes.socket", "notes.service", "notes.timer"} {
		text := texts[unit+".d/standalone.conf"]
		if !strings.Contains(text, "\nAfter=standalone-db.service\n") || strings.Contains(text, "DefaultDependencies=no") == (unit == "notes.service") {
			t.Errorf("%s:\n%s", unit, text)
		}
	}
}
