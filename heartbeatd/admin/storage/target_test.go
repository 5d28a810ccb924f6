package storage

import (
	"fmt"
	"strings"
	"testing"

	drbd "example.org/classicha.git/drbdd/config"
	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/heartbeatd/config/configtest"
)

func TestGuardsFollowTheMirroredMounts(t *testing.T) {
	mirrors, _ := drbd.Parse("drbd.conf", []byte("resource r3 { device /dev/drbd7; disk /dev/sdc; meta-disk internal; on a { address 192.0.2.11:7790; } }"), drbd.Env{Hostname: "a"})
	conf, _ := config.Load(configtest.Files("node a\nbcast eth0\n", configtest.Auth,
		"a early drbddisk::r3 Filesystem::/dev/drbd7::/m::ext4 Filesystem::/m/srv::/srv::none::bind postgresql shared\na 192.0.2.10 shared.service\n"), config.Env{Hostname: "a"})
	got := Guards(conf, mirrors, func(word string) Target { return Target{Unit: strings.TrimSuffix(word, ".service")} })
	if want := "[{early [] false} {postgresql [/m /srv] false} {shared [] false}]"; fmt.Sprint(got) != want {
		t.Errorf("got %v, want %s", got, want)
	}
}

// useradd creates the user's group with a free ID, and fails if that group exists and is not named.
func TestAccountsAreCreatedInAnOrderThatWorks(t *testing.T) {
	s := newWorld(t).observe()
	s.Facts[0].Data.Owners = []Owner{{"user", "notes", "777"}, {"group", "notes", "777"}}
	got := s.ownerConflicts(1)
	if len(got) != 2 || got[0].Remedy != "run there: groupadd -g 777 notes" || got[1].Remedy != "run there: useradd -u 777 -g notes notes" {
		t.Errorf("got %q", got)
	}
}

// The service writes when it stops, although its files are still those that were copied.
func TestACopyDoesNotCountWhileTheServiceRunsOnTheOriginal(t *testing.T) {
	w := newWorld(t)
	for point := 0; w.saved.Stage != Copied; point++ {
		w = newWorld(t)
		w.run(point)
	}
	if w.observe().needsCopy() {
		t.Fatal("a finished copy is repeated")
	}
	w.facts[0].Services[0].Running = []string{"db.service"}
	if !w.observe().needsCopy() {
		t.Error("the copy counts")
	}
}
