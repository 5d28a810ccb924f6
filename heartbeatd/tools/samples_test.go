package tools

import (
	"bytes"
	"encoding/json"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"example.org/classicha.git/heartbeatd/admin/remote"
	"example.org/classicha.git/heartbeatd/cluster"
)

// sample compares a whole output, columns and all, with testdata/NAME.txt.
func sample(t *testing.T, name, got string) {
	t.Helper()
	if want := text(filepath.Join("testdata", name+".txt")); want == "" || got != want {
		t.Errorf("%s prints\n%swant\n%s", name, got, want)
	}
}

// TestSampleOfCheck: a service that starts at boot, and a device that nobody has tried.
func TestSampleOfCheck(t *testing.T) {
	view, err := json.Marshal(cluster.View{FenceDevices: []cluster.FenceDevice{{Type: "external/ipmi", For: "serv-a", State: cluster.FenceUnproven}}})
	if err != nil {
		t.Fatal(err)
	}
	here := &remote.Facts{Name: "serv-a", Scripts: []remote.Script{{Name: "apache2", Path: "systemctl"}}}
	there := &remote.Facts{Name: "serv-b", Scripts: []remote.Script{{Name: "apache2", Path: "systemctl", Boot: "systemctl disable apache2"}}, View: view}
	var out strings.Builder
	for _, line := range checkReport("/etc/ha.d", "serv-a", slices.Concat(scriptFindings(here, there, "serv-b"), unprovenFrom(there, "serv-b")), 0) {
		for _, part := range line {
			out.WriteString(part.Text)
		}
		out.WriteString("\n")
	}
	sample(t, "hb_check", out.String())
}

// TestSampleOfTimeline: a service fails and moves. The number is that of this node, although the other one has given one, too.
func TestSampleOfTimeline(t *testing.T) {
	dir := t.TempDir()
	write(t, filepath.Join(dir, "nodeinfo"), "serv-a\n")
	var in, out bytes.Buffer
	for _, l := range []struct {
		ms, number int
		node, text string
	}{
		{2000, 17, "serv-a", "apache2 of group IPaddr2::10.0.0.3 has failed: apache2 is stopped"},
		{4900, 4, "serv-b", "serv-a wants to go standby [local]"},
		{5000, 0, "serv-a", "Running /etc/init.d/apache2  stop"},
		{5400, 0, "serv-a", "Running /etc/ha.d/resource.d/IPaddr2 10.0.0.3 stop"},
		{5500, 0, "serv-a", "/etc/ha.d/resource.d/IPaddr2 10.0.0.3 stop done. RC=0"},
		{5600, 0, "serv-b", "Running /etc/ha.d/resource.d/IPaddr2 10.0.0.3 start"},
		{5700, 0, "serv-b", "Running /etc/init.d/apache2  start"},
		{6600, 0, "serv-b", "/etc/init.d/apache2  start done. RC=0"},
		{50000, 5, "serv-b", "Heartbeat shutdown in progress. (9)"},
	} {
		at := time.Date(2026, 12, 18, 14, 55, 0, 0, time.Local).Add(time.Duration(l.ms) * time.Millisecond)
		fmt.Fprintf(&in, `{"time":%q,"host":%q,"entity":"heartbeat","text":%q,"number":%d}`+"\n", at.Format(time.RFC3339Nano), l.node, l.text, l.number)
	}
	HbTimeline([]string{"-"}, dir, dir, &in, &out, &out)
	sample(t, "hb_timeline", out.String())
}

// TestSampleOfRa reads the script that is installed.
func TestSampleOfRa(t *testing.T) {
	var out bytes.Buffer
	HbRa([]string{"info", "resource.d:IPaddr2"}, "../..", &out, &out)
	sample(t, "hb_ra", strings.ReplaceAll(out.String(), "../..", "/etc/ha.d"))
}
