package hosttest

import (
	"fmt"
	"maps"
	"path"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"example.org/classicha.git/heartbeatd/admin/storage"
	"example.org/classicha.git/heartbeatd/catalog/services"
	"example.org/classicha.git/heartbeatd/config"
)

// This file builds a world from a recording of two real machines. The recording's first lines describe its format.
// Their services db and web have their data in /srv/NAME, and get the mirrors r0 on /dev/sdb and r1 on /dev/sdc.

var recordedServices = []string{"db", "web"}

// Recorded returns the world in one state of a recording.
func Recorded(t testing.TB, recording, state string) *World {
	t.Helper()
	w := New(t, "serv-a", "serv-b")
	facts := readRecording(t, recording, state)
	for _, n := range w.sorted() {
		n.restore(facts[n.Name], facts["serv-a"])
	}
	for _, n := range w.sorted() {
		if strings.HasSuffix(facts[n.Name]["unit:"+heartbeatUnit], " active") {
			w.resumeDaemon(n, facts[n.Name]["loaded"])
		}
	}
	for _, name := range recordedServices {
		w.acknowledged[name+".service"] = 1
	}
	w.Settle()
	return w
}

func readRecording(t testing.TB, recording, state string) map[string]map[string]string {
	t.Helper()
	end := strings.Index(recording, "\n== "+state+"\n")
	if end < 0 {
		t.Fatalf("the recording has no state %s", state)
	}
	last, _, _ := strings.Cut(recording[end+1:], "\n\n")
	facts, texts := map[string]map[string]string{"serv-a": {}, "serv-b": {}}, map[string]string{}
	for line := range strings.Lines(recording[:end+1] + last) {
		words := strings.SplitN(strings.TrimSpace(line), " ", 4)
		if len(words) < 3 || words[0] == "#" {
			continue
		}
		key, number := words[1], words[2]
		if len(words) == 4 {
			text, err := strconv.Unquote(words[3])
			if err != nil {
				t.Fatalf("%s: %v", line, err)
			}
			texts[number] = text
		}
		for node := range strings.SplitSeq(words[0], ",") {
			facts[node][key] = texts[number]
			if number == "-" {
				delete(facts[node], key)
			}
		}
	}
	return facts
}

// recordedFingerprint matches that of the original data in a record. The twin has fingerprints of its own.
var recordedFingerprint = regexp.MustCompile(`("Original": ?)"\d+ \d+"`)

func (n *Node) restore(facts, source map[string]string) {
	for _, name := range []string{heartbeatUnit, drbdUnit, drbddUnit} {
		n.Disabled[name] = strings.HasPrefix(facts["unit:"+name], "disabled")
	}
	for i, name := range recordedServices {
		n.restoreService(facts, i, name, strings.Contains(source["dir:/srv/"+name], services.StaleNote))
	}
	for key, text := range facts {
		if !path.IsAbs(key) || path.Base(key) == services.GuardName {
			continue
		}
		unit := "db.service"
		if strings.HasSuffix(key, "/progress/add") {
			unit = "web.service"
		}
		n.Files[key] = recordedFingerprint.ReplaceAllString(text, fmt.Sprintf(`$1"%v"`, map[string]int{unit: 1}))
	}
	n.lastCommand = facts[config.StateDir+"/changes/progress/rolling-command"]
}

// restoreService puts one acknowledged write into the original data, and onto the mirror if that has its copy.
func (n *Node) restoreService(facts map[string]string, i int, name string, copied bool) {
	unit, dir, resource, disk := name+".service", "/srv/"+name, fmt.Sprint("r", i), fmt.Sprintf("/dev/sd%c", 'b'+i)
	written := map[string]int{unit: 1}

	enabled, active, _ := strings.Cut(facts["unit:"+unit], " ")
	n.Units[unit] = &Unit{DataDir: dir, Enabled: enabled == "enabled", Running: active == "active"}
	if facts["/etc/systemd/system/"+unit+".d/"+services.GuardName] != "" {
		n.Units[unit].Guard = []string{dir}
	}

	entries := strings.Fields(facts["dir:"+dir])
	n.Dirs[dir] = &Data{Stale: slices.Contains(entries, services.StaleNote)}
	if slices.Contains(entries, "data") {
		n.Dirs[dir].Writes = maps.Clone(written)
	}

	d, found := &Disk{Size: 128 << 20}, strings.Fields(facts["disk:"+disk])
	n.Disks[disk] = d
	if slices.Contains(found, "drbd") {
		d.Generations = []int{0}
	}
	if slices.Contains(found, "ext4") {
		d.FS = &Data{UUID: found[0]}
	}
	if copied {
		d.FS.Writes, d.FS.Mounts, d.FS.LastMounted = maps.Clone(written), 1, storage.Scratch
	}

	if state := facts["mirror:"+resource]; state != "" {
		n.Mirrors[resource] = &Mirror{Name: resource, Device: fmt.Sprint("/dev/drbd", i), Disk: disk, Primary: strings.HasPrefix(state, "Primary")}
	}
	if device := facts["mount:"+dir]; device != "" {
		n.Mounts[dir] = device
	}
}

// resumeDaemon starts heartbeat with the files in the directory loaded, if that is set, and leaves each group where it runs.
func (w *World) resumeDaemon(n *Node, loaded string) {
	w.t.Helper()
	onDisk := maps.Clone(n.Files)
	for name, text := range onDisk {
		if path.Dir(name) == loaded {
			n.Files[path.Join(Dir, path.Base(name))] = text
		}
	}
	if err := n.Load(); err != nil {
		w.t.Fatal(err)
	}
	n.Files = onDisk
	for _, g := range n.Daemon.conf.Resources.Groups {
		if n.Units[g.Name+".service"].Running {
			n.Daemon.started[idOf(g)], w.owners[idOf(g)] = &g, n.Name
		}
	}
}
