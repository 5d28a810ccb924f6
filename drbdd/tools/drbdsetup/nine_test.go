package drbdsetup

import (
	"bytes"
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	"example.org/classicha.git/drbdd/control"
	"example.org/classicha.git/drbdd/wire"
)

// lagging is a Secondary whose second volume, minor 7, is in some state.
func lagging(c wire.ConnState) control.Answer {
	return ofState(connected(func(r *control.Resource) {
		r.View.Role, r.View.Volumes[0].Role = wire.Secondary, wire.Secondary
		v := r.View.Volumes[0]
		v.Vol, v.Minor, v.Conn = 1, 7, c
		r.View.Volumes = append(r.View.Volumes, v)
	}))
}

func TestNineByName(t *testing.T) {
	d := startDaemon(t, nil)
	for _, c := range []struct {
		line        string
		exit        int
		says, calls string
	}{
		{"role r0", 0, "Secondary\n", ""},
		{"cstate r0", 0, "Connected\n", ""},
		{"cstate r0 1", 0, "Connected\n", ""},
		{"cstate r0 x", 20, "\nExcess arguments: x", ""},
		{"primary r0 --force", 0, "", "primary 0, primary 7, "},
		{"primary r0", 17, "r0: State change failed", "primary 0, primary 7, secondary 0, "},
		{"secondary r0", 0, "", "secondary 0, secondary 7, "},
		{"primary r1", 20, "Cannot determine minor", ""},
		{"wait-connect-resource r0", 0, "", ""},
		{"wait-sync-resource r0 -t1 -d1 -o1", 5, "", ""},
		{"wait-sync-resource r1", 10, "r1: Failure: (158)", ""},
		{"new-peer r0 1", 20, "drbdsetup: 'new-peer' is a DRBD 9 command for numbered peers; use drbdsetup connect ", ""},
	} {
		calls := ""
		d.set(func(q control.Request) []control.Answer {
			a := control.Answer{}
			switch {
			case q.Resource == "r1":
				a = unknownResource
			case control.IsQuery(q.Cmd):
				a = lagging(wire.SyncTarget)
			case q.Cmd == "primary" && q.Minor == 7 && q.Options["force"] == "":
				a.State = int(wire.NoUpToDateDisk)
			}
			return []control.Answer{a}
		})
		got := runTool(t, strings.Fields("drbdsetup "+c.line)...)
		for _, q := range d.seen() {
			if !control.IsQuery(q.Cmd) {
				calls += fmt.Sprintf("%s %d, ", q.Cmd, q.Minor)
			}
		}
		if got.exit != c.exit || !strings.HasPrefix(got.out+got.err, c.says) || calls != c.calls {
			t.Errorf("got %+v after %q, want %+v", got, calls, c)
		}
	}
	d.set(always(lagging(wire.SyncTarget), lagging(wire.Connected)))
	if got := runTool(t, "drbdsetup", "wait-sync-resource", "r0"); got != (result{}) {
		t.Errorf("after the last volume's sync: %+v", got)
	}
}

func TestNineShow(t *testing.T) {
	startDaemon(t, always(ofState(connected(func(r *control.Resource) {
		r.Remote, r.Volumes[0].Options = "ipv6:[fd00::2]:7789", map[string]string{"md-flushes": "no"}
	}))))
	const want = `[{"resource":"r0","_this_host":{"node-id":-1,"volumes":[{"volume_nr":0,"device_minor":0,"backing-disk":"/dev/sda1","meta-disk":"internal",` +
		`"disk":{"md-flushes":false}}]},"connections":[{"paths":[{"this_host":{"address":"10.0.0.1","port":7788,"family":"ipv4"},` +
		`"remote_host":{"address":"fd00::2","port":7789,"family":"ipv6"}}],"_cstate":"Connected","net":{"timeout":"50"},"_peer_node_id":0}]}]`
	var got bytes.Buffer
	if err := json.Compact(&got, []byte(runTool(t, "drbdsetup", "show", "--json").out)); err != nil || got.String() != want {
		t.Errorf("%v\n got %s\nwant %s", err, &got, want)
	}
	if all := runTool(t, "drbdsetup", "show", "--json", "--show-defaults").out; !json.Valid([]byte(all)) || !strings.Contains(all, `"ping-int": "10"`) {
		t.Errorf("with defaults: %s", all)
	}
}

func TestNineEvents(t *testing.T) {
	startDaemon(t, always(ofState(inState(wire.SyncSource)), ofState(inState(wire.Connected)), control.Answer{Last: true}))
	for _, c := range [][2]string{
		{"--diff", "exists resource name:r0 role:UNKNOWN->Primary suspended:UNKNOWN->no\n"},
		{"--diff", " volume:0 replication:SyncSource->Established\n"},
		{"--full", " volume:0 replication:Established peer-disk:UpToDate resync-suspended:no received:0 "},
	} {
		if got := runTool(t, "drbdsetup", "events2", c[0]); got.exit != 0 || !strings.Contains(got.out, c[1]) {
			t.Errorf("%s: no %q in %+v", c[0], c[1], got)
		}
	}
}

func TestNinePoll(t *testing.T) {
	startDaemon(t, func(q control.Request) []control.Answer {
		r := connected(nil)
		if !q.Follow {
			r.View.Volumes[0].Size = 16
		}
		return []control.Answer{ofState(r)}
	})
	for _, c := range []struct {
		option, part string
		times        int
	}{{"--now", "exists -\n", 3}, {"--statistics", "change device name:r0 volume:0 minor:0 size:8 ", 1}, {"--full", "change ", 1}, {"--timestamps", "change ", 0}} {
		var out bytes.Buffer
		exit := Main("drbdsetup", []string{"events2", "--poll", c.option}, strings.NewReader("n\nn\nq\nn\n"), &out, &out)
		if exit != 0 || strings.Count(out.String(), c.part) != c.times {
			t.Errorf("want %+v, got exit %d\n%s", c, exit, &out)
		}
	}
}
