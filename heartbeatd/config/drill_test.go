package config_test

import (
	"slices"
	"strings"
	"testing"
	"time"

	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/heartbeatd/config/configtest"
)

func loadDrills(haext string) (*config.Config, config.Findings) {
	files := configtest.Files("bcast eth0\nnode node1 node2\nauto_failback off\n", "auth 1\n1 sha1 secret\n", "node1 10.0.0.1 web\nnode2 10.0.0.2 mail\n")
	files.Ext = configtest.Present("haext.cf", haext, 0o644)
	return config.Load(files, config.Env{Hostname: "node1"})
}

func TestDrillOfAGroupReplacesThatOfAll(t *testing.T) {
	c, found := loadDrills("drill shop every=2h timeout=5m skip=web\ndrill all at=3:30\ngroup shop 10.0.0.1\n")
	if found.Refused() {
		t.Fatal(configtest.Sentences(found))
	}
	if d := c.DrillOf(0); d.At != nil || d.Every != 2*time.Hour || d.Timeout != 5*time.Minute || !slices.Equal(d.Skipped, []int{1}) {
		t.Errorf("shop has %+v", d)
	}
	if d := c.DrillOf(1); *d.At != (config.TimeOfDay{Hour: 3, Minute: 30}) || d.Timeout != 30*time.Minute || d.Skipped != nil {
		t.Errorf("the other group has %+v", d)
	}
}

var wrongDrills = map[string]string{
	"drill at=03:30":                       "a group and at least one option",
	"drill all at=24:00":                   "not a time of day",
	"drill all every=5":                    "too short",
	"drill all at=1:00 every=1d":           "only one at= or every=",
	"drill all timeout=1 timeout=2":        "already set",
	"drill all nightly":                    "not a valid option",
	"drill shop at=1:00":                   "neither the name nor the first resource",
	"drill 10.0.0.1 skip=mail":             "names no resource",
	"drill all at=1:00\ndrill all at=2:00": "already has a drill in line 1",
}

func TestDrillMistakes(t *testing.T) {
	for text, want := range wrongDrills {
		_, found := loadDrills(text + "\n")
		if got := strings.Join(configtest.Only(found, config.Fail), "\n"); !found.Refused() || !strings.Contains(got, want) {
			t.Errorf("%q gives %q, want a refusal with %q", text, got, want)
		}
	}
}

func FuzzDrill(f *testing.F) {
	f.Add("drill all at=03:30 timeout=1h skip=web")
	for text := range wrongDrills {
		f.Add(text)
	}
	f.Fuzz(func(t *testing.T, text string) {
		c, _ := loadDrills(text)
		if d := c.DrillOf(0); d.Timeout <= 0 || d.At != nil && d.Every != 0 {
			t.Errorf("%q gives %+v", text, d)
		}
	})
}

func TestOnlyAGroupThatCanBeIsolatedHasAutomaticDrills(t *testing.T) {
	for group, want := range map[string]bool{
		"drbddisk::r0 10.0.0.1 app MailTo::root": true, "10.0.0.1": false, "LVM::vg app": false, "Compose::/srv nginx": true, "nfs-server": false,
	} {
		files := configtest.Files("bcast eth0\nnode a b\n", "auth 1\n1 crc\n", "a "+group+"\n")
		files.Ext = config.File{Name: config.ExtName, Data: []byte("drill all auto=yes\n")}
		if c, _ := config.Load(files, config.Env{Hostname: "b"}); c.DrillOf(0).Auto != want || c.DrillOf(0).Scheduled() != want {
			t.Errorf("%s: got %+v, want automatic drills: %v", group, c.DrillOf(0), want)
		}
	}
}
