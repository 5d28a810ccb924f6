package config_test

import (
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"example.org/classicha.git/heartbeatd/config"
)

func TestExt(t *testing.T) {
	want := config.Ext{GroupsAtOnce: 1, StartTimeout: 15 * time.Minute, StopTimeout: 15 * time.Minute, StonithTime: time.Minute, StonithCheck: time.Hour, ARPRepeat: time.Minute, Emergency: "reboot", Encrypt: "no", ResetClients: "planned"}
	if d := cmp.Diff(want, *config.DefaultExt()); d != "" {
		t.Errorf("an absent haext.cf means (-want +got)\n%s", d)
	}
	e, found := config.ParseExt("/etc/ha.d/haext.cf", []byte("# ours\nlogformat json\n start_timeout 30s # x\nstop_timeout 2m\nstonith_timeout 1500ms\narp_repeat 0\nemergency exit\r\ngroups_at_once 8\n"))
	want = config.Ext{File: "/etc/ha.d/haext.cf", LogJSON: true, GroupsAtOnce: 8, StartTimeout: 30 * time.Second, StopTimeout: 2 * time.Minute, StonithTime: 1500 * time.Millisecond, StonithCheck: time.Hour, Emergency: "exit", Encrypt: "no", ResetClients: "planned"}
	e.Statements = nil
	if d := cmp.Diff(want, *e); d != "" || len(found) > 0 {
		t.Errorf("findings %q (-want +got)\n%s", sentences(found), d)
	}
}

func TestExtMistakes(t *testing.T) {
	for _, c := range []struct{ line, want string }{
		{"logfromat json", `:1:1: unknown directive "logfromat"; did you mean "logformat"?`},
		{"zzz", `:1:1: unknown directive "zzz"; the directives are logformat, `},
		{"keepalive 1", `:1:1: "keepalive" is a directive of ha.cf; move the line to ha.cf`},
		{"logformat xml", `:1:11: logformat: "xml" is not one of classic, json; write one of these values; the default is classic`},
		{"encrypt on", `:1:9: encrypt: "on" is not one of no, yes, require; did you mean "encrypt yes"?`},
		{"track_copies off", `:1:14: track_copies: "off" is not one of no, yes; did you mean "track_copies no"?`},
		{"failover per_group", `:1:10: failover: "per_group" is not one of per-node, per-group; did you mean "failover per-group"?`},
		{"start_timeout", `:1:14: start_timeout: "" is not a valid time (examples: 30, 30s, 500ms, 15m); `},
		{"start_timeout 0", `:1:15: start_timeout: "0" is too short; the minimum is 1s; `},
		{"groups_at_once 65", `:1:16: groups_at_once: "65" is not a number from 1 to 64; `},
		{"groups_at_once 0", `:1:16: groups_at_once: "0" is not a number from 1 to 64; `},
		{"emergency halt", `:1:11: emergency: "halt" is not one of reboot, exit, log; `},
		{"start_timeout = 30", `:1:15: start_timeout: "= 30" is not a valid time (examples: 30, 30s, 500ms, 15m); remove the = after start_timeout`},
		{"start_timeout=30", `:1:1: unknown directive "start_timeout=30"; put only a space after start_timeout`},
		{"start_timeout 30;", `:1:15: start_timeout: "30;" is not a valid time (examples: 30, 30s, 500ms, 15m); write 30, without`},
		{"start_timeout 30 half a minute", `:1:15: start_timeout: "30 half a minute" is not a valid time (examples: 30, 30s, 500ms, 15m); write only one value, and start a comment with #`},
		{"arp_repeat 1\narp_repeat 2", `:2:1: arp_repeat is already set in line 1; remove one of them`},
	} {
		_, found := config.ParseExt("haext.cf", []byte(c.line+"\n"))
		if len(found) != 1 || !found[0].Refuse || !strings.HasPrefix(found[0].Sentence(), "haext.cf"+c.want) {
			t.Errorf("%q: got %q, want %q", c.line, sentences(found), c.want)
		}
	}
}

func TestExtSynonyms(t *testing.T) {
	standard, found := config.ParseExt("haext.cf", []byte("parallel_groups 2\nno_quorum_policy stop\nfence_timeout 9\nFence_Delay 5\nfence_check_interval 1d\nfence_devices_required all\n"))
	released, _ := config.ParseExt("haext.cf", []byte("groups_at_once 2\nno_quorum stop\nstonith_timeout 9\nstonith_delay 5\nstonith_check 1d\nstonith_need all\n"))
	if d := cmp.Diff(released.Shared(), standard.Shared()); d != "" || len(found) > 0 || standard.StonithDelay != 5*time.Second {
		t.Errorf("findings %q (-released +standard)\n%s", sentences(found), d)
	}
	if _, found := config.ParseExt("haext.cf", []byte("fence_delay 5\nstonith_delay 6\n")); !found.Refused() {
		t.Error("one directive was accepted under both of its names")
	}
}
