package verbs

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"example.org/classicha.git/heartbeatd/admin/host"
	"example.org/classicha.git/heartbeatd/admin/hosttest"
	"example.org/classicha.git/heartbeatd/admin/storage"
	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/heartbeatd/status/stopnote"
	"example.org/classicha.git/tests/kit/spellings"
)

const (
	addNotes  = "add notes --disk=/dev/sdd --vip=192.0.2.30/24 -y"
	notesDir  = "/var/lib/notes"
	notesUnit = "notes.service"
)

// withSpareDisk is a pair whose nodes have an empty /dev/sdd.
func withSpareDisk(t *testing.T) *hosttest.World {
	w := pair(t)
	for _, n := range w.Nodes {
		n.Disks["/dev/sdd"] = &hosttest.Disk{Size: 1 << 30}
	}
	return w
}

// withNotes also has a socket-activated service that runs on a, outside the cluster.
func withNotes(t *testing.T) *hosttest.World {
	w := withSpareDisk(t)
	for name, n := range w.Nodes {
		n.Files["/opt/notes"] = "program"
		n.Units[notesUnit] = &hosttest.Unit{DataDir: notesDir, Program: "/opt/notes", Trigger: "notes.socket", Enabled: name == "a", Running: name == "a"}
		n.Units["notes.socket"] = &hosttest.Unit{Enabled: name == "a", Running: name == "a"}
	}
	w.Nodes["a"].Dirs[notesDir] = &hosttest.Data{}
	w.Settle()
	return w
}

// withNotesOnAVolume has the data on /dev/sde, from fstab.
func withNotesOnAVolume(t *testing.T) *hosttest.World {
	w := withNotes(t)
	a := w.Nodes["a"]
	a.Disks["/dev/sde"] = &hosttest.Disk{Size: 1 << 30, FS: a.Dirs[notesDir]}
	a.Disks["/dev/sde"].FS.UUID, a.Disks["/dev/sde"].FS.Unused = "volume", -64<<10
	a.Dirs[notesDir], a.Mounts[notesDir], a.Files[host.Fstab] = &hosttest.Data{}, "/dev/sde", "/dev/sde "+notesDir+" ext4 defaults 0 2\n"
	return w
}

func withGuest(t *testing.T) *hosttest.World {
	w := withSpareDisk(t)
	w.AddGuest("a", "vm1")
	return w
}

// withoutWeb is a pair after "hb remove web".
func withoutWeb(t *testing.T) *hosttest.World {
	w := pair(t)
	hb(t, w, "a", "remove web -y")
	time.Sleep(time.Minute)
	return w
}

var mirrorSecret = regexp.MustCompile(`[0-9a-f]{40}`)

// inCluster returns a check that a unit runs in a group, and that it can move with its data.
func inCluster(unit, group string) func(*testing.T, *hosttest.World) {
	return func(t *testing.T, w *hosttest.World) {
		t.Helper()
		hb(t, w, "a", "move "+group+" b -y")
		if got := w.RunsOn(unit); got != "b" || w.Nodes["a"].Units[unit].Enabled || w.Nodes["a"].Files[hosttest.ResumeFile] != "" {
			t.Fatalf("%s runs on %q, or something starts it at boot:\n%s", unit, got, w.State())
		}
	}
}

// addCase is an hb add on a.
type addCase struct {
	world             func(*testing.T) *hosttest.World
	line, unit, group string
}

var addCases = map[string]addCase{
	"copy":     {withNotes, addNotes, notesUnit, "notes"},
	"volume":   {withNotesOnAVolume, addNotes, notesUnit, "notes"},
	"guest":    {withGuest, "add vm vm1 --disk=/dev/sdd -y", hosttest.GuestUnit("vm1"), "vm1"},
	"in place": {withoutWeb, "add web --disk=/dev/sdc --overwrite=/dev/sdc -y", "web.service", "web"},
}

func (c addCase) scenario() scenario {
	return scenario{world: c.world, node: "a", line: c.line, check: inCluster(c.unit, c.group),
		state: func(w *hosttest.World) string { return mirrorSecret.ReplaceAllString(w.State(), "SECRET") }}
}

func TestAdd(t *testing.T) {
	for name, c := range addCases {
		t.Run(name, c.scenario().explore)
	}
}

func TestAddAGroupWithoutAService(t *testing.T) {
	const dir, line = "/srv/sftp", "add --name=drop --disk=/dev/sdd:/srv/sftp -y"
	scenario{node: "a", line: line, state: addCase{}.scenario().state,
		world: func(t *testing.T) *hosttest.World {
			w := withSpareDisk(t)
			w.Nodes["a"].Dirs[dir] = &hosttest.Data{}
			return w
		},
		check: func(t *testing.T, w *hosttest.World) {
			if hb(t, w, "a", "move drop b -y"); w.Nodes["b"].Mounts[dir] == "" {
				t.Fatalf("b has not mounted the directory:\n%s", w.State())
			}
		}}.explore(t)
}

func TestAddStartsTheServiceAgainIfThePeerReboots(t *testing.T) {
	inBubble(t, withNotes, func(t *testing.T, w *hosttest.World) {
		var rebooted time.Time
		w.After = func(string) {
			if rebooted.IsZero() && w.Nodes["a"].Files[config.StateDir+"/"+stopnote.File] != "" {
				rebooted = time.Now()
				w.PowerCycle("b")
			}
		}
		_, err := hbWith(w, "a", hosttest.Fault{}, addNotes)
		if outage := time.Since(rebooted); err == nil || w.RunsOn(notesUnit) != "a" || outage > 10*time.Second {
			t.Errorf("after %v, the service runs on %q: %v", outage, w.RunsOn(notesUnit), err)
		}
		hb(t, w, "a", addNotes)
	})
}

type stoppedMachine struct{}

func (stoppedMachine) VerbRuns(string) bool { return false }
func (stoppedMachine) Runs(string) bool     { return false }

// After a power cut, the service runs on its original data, or the node finishes the verb. Meanwhile it is reported as down.
func TestAddAfterAPowerCut(t *testing.T) {
	for name, c := range addCases {
		t.Run(name, func(t *testing.T) {
			resumed := 0
			c.scenario().disturb(t, powerCuts, func(t *testing.T, w *hosttest.World, _ bool) {
				if a := w.Nodes["a"]; w.RunsOn(c.unit) == "" {
					note := stopnote.Parse([]byte(a.Files[config.StateDir+"/"+stopnote.File]))
					if len(note.Troubles(&cluster.View{Node: "a"}, stoppedMachine{})) == 0 || a.Files[hosttest.ResumeFile] == "" {
						t.Fatalf("the service is down, and nothing reports or starts it: %+v", note)
					}
					resumed++
					hb(t, w, "a", a.Files[hosttest.ResumeFile])
				} else {
					hb(t, w, "a", c.line)
				}
				inCluster(c.unit, c.group)(t, w)
			})
			if resumed == 0 {
				t.Error("no power cut has left the service stopped")
			}
		})
	}
}

func TestGivingAnAdditionUp(t *testing.T) {
	for name, c := range addCases {
		t.Run(name, func(t *testing.T) {
			c.scenario().disturb(t, []hosttest.FaultKind{hosttest.Killed}, func(t *testing.T, w *hosttest.World, _ bool) {
				a := w.Nodes["a"]
				if !strings.Contains(a.Files[config.StateDir+"/changes/progress/add"], "Job") || slices.Contains(w.Trace, "b.HandOverConf") {
					return // The verb has not begun, or the group may be in the files.
				}
				hb(t, w, "b", "remove "+c.group+" -y")
				w.PowerCycle("a")
				if w.RunsOn(c.unit) != "a" || a.Files[hosttest.ResumeFile] != "" {
					t.Fatalf("the service does not run on a, or the verb would be repeated:\n%s", w.State())
				}
			})
		})
	}
}

func TestGivingUpCanBeInterrupted(t *testing.T) {
	scenario{node: "a", line: "remove notes -y", done: "Done.",
		world: func(t *testing.T) *hosttest.World {
			w := withNotes(t)
			killAt(t, withNotes, w, "a", addNotes, "a.Retire")
			return w
		},
		check: func(t *testing.T, w *hosttest.World) {
			runs("notes", "a")(t, w)
			w.PowerCycle("a")
			runs("notes", "a")(t, w)
		},
	}.explore(t)
}

func TestAFailedCopyStartsTheServiceAgain(t *testing.T) {
	for name, request := range map[string]string{"copy": "a.CopyData", "volume": "a.CopyData", "guest": "a.CopyGuest"} {
		synctest.Test(t, func(t *testing.T) {
			c := addCases[name]
			w := c.world(t)
			hb(t, w, "a", c.line)
			fault := hosttest.Fault{Request: slices.Index(w.Trace, request), Kind: hosttest.Fails}
			w = c.world(t)
			if _, err := hbWith(w, "a", fault, c.line); err == nil || !strings.Contains(err.Error(), "with its original data again") || w.RunsOn(c.unit) != "a" {
				t.Errorf("%s: the service runs on %q after %v", name, w.RunsOn(c.unit), err)
			}
		})
	}
}

func TestASocketJoinsTheGroup(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := withNotes(t)
		hb(t, w, "b", addNotes)
		files := w.Nodes["b"].Files
		if got := files[hosttest.Dir+"/haresources"] + files[hosttest.Dir+"/haext.cf"]; !strings.Contains(got, "192.0.2.30/24 notes.socket notes\n") || !strings.Contains(got, "group notes ") {
			t.Error(got)
		}
	})
}

func TestAddRefusesBeforeItActs(t *testing.T) {
	for _, c := range []struct {
		world      func(*testing.T) *hosttest.World
		edit       func(a, b *hosttest.Node)
		line, want string
	}{
		{withNotes, func(_, b *hosttest.Node) { delete(b.Files, "/opt/notes") }, addNotes, "b: notes cannot start, because the program /opt/notes"},
		{withNotes, func(_, b *hosttest.Node) { b.Installed = host.Software{Program: host.Heartbeat, Version: "3.0.6"} }, "add nginx --disk=/dev/sdd -y", "Heartbeat 3.0.6"},
		{withNotes, func(_, _ *hosttest.Node) {}, "add ssh --disk=/dev/sdd:/srv/sftp -y", "accepts the logins of hb"},
		{withNotes, func(_, _ *hosttest.Node) {}, "add --disk=/dev/sdd:/srv/sftp -y", "name a service"},
		{withNotes, func(_, _ *hosttest.Node) {}, "add --name=drop -y", "needs a directory to mirror"},
		{withNotes, func(_, _ *hosttest.Node) {}, "add other --disk=/dev/sdd -y", "the data directories of other are unknown"},
		{withNotesOnAVolume, func(_, b *hosttest.Node) { b.Disks["/dev/sde"] = &hosttest.Disk{Size: 1 << 30} }, "add notes --disk=/dev/sde -y", "no room for the DRBD metadata"},
		{withoutWeb, func(_, _ *hosttest.Node) {}, "add web -y", "add --disk=/dev/sdc:/srv/web"},
		{withoutWeb, func(_, _ *hosttest.Node) {}, "add web --disk=/dev/sdc -y", "/dev/sdc on b (1.0 GiB) holds another copy of the file system"},
		{withoutWeb, func(_, b *hosttest.Node) { b.Disks["/dev/sdc"].FS.UUID = "other" }, "add web --disk=/dev/sdc -y", "run:\n    hb add --overwrite=/dev/sdc --disk=/dev/sdc web"},
		{withoutWeb, func(a, _ *hosttest.Node) { a.Units["web.service"].Running = false; delete(a.Mounts, "/srv/web") },
			"add web --disk=/dev/sdc --overwrite=/dev/sdc -y", "the volume with the current data is not mounted"},
	} {
		synctest.Test(t, func(t *testing.T) {
			w := c.world(t)
			c.edit(w.Nodes["a"], w.Nodes["b"])
			refused(t, w, "a", c.line, c.want)
		})
	}
}

func TestAddAgainKeepsTheAddress(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := withoutWeb(t)
		refused(t, w, "b", "add web --disk=/dev/sdc --from=b --overwrite=/dev/sdc -y", "use --from=a")
		hb(t, w, "b", "add web --disk=/dev/sdc --overwrite=/dev/sdc -y")
		if got := w.Nodes["b"].Files[hosttest.Dir+"/haresources"]; !strings.Contains(got, "::/srv/web::ext4 192.0.2.20/24 web\n") || strings.Contains(w.State(), "standalone") {
			t.Errorf("%s%s", got, w.State())
		}
	})
}

// TestSpellings has the columns of the mount guard, hb add, hb node add and hb remove.
func TestSpellings(t *testing.T) {
	for _, s := range spellings.Services() {
		t.Run(s.Word, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				w := withSpareDisk(t)
				for name, n := range w.Nodes {
					n.Units[s.Unit] = &hosttest.Unit{DataDir: notesDir, Enabled: name == "a", Running: name == "a"}
				}
				w.Nodes["a"].Dirs[notesDir] = &hosttest.Data{}
				want := func(column, node string) {
					t.Helper()
					if got := w.RunsOn(s.Unit); got != node || w.Nodes["b"].Units[s.Unit].Enabled || !slices.Equal(w.Nodes["b"].Units[s.Unit].Guard, []string{notesDir}) {
						t.Fatalf("%s: %s runs on %q, and b has %+v", column, s.Unit, got, w.Nodes["b"].Units[s.Unit])
					}
				}
				hb(t, w, "a", "add "+s.Word+" --disk=/dev/sdd --vip=192.0.2.30/24 -y")
				want("hb add", "a")

				w.Nodes["b"].Units[s.Unit].Guard = nil
				hb(t, w, "a", "apply -y")
				want("the mount guard", "a")

				b := w.Nodes["b"]
				b.StopDaemon()
				clear(b.Mirrors)
				for _, d := range b.Disks {
					d.FS, d.Generations = nil, nil
				}
				b.Units[s.Unit] = &hosttest.Unit{DataDir: notesDir, Enabled: true}
				hb(t, w, "a", "node add b -y")
				want("hb node add", "a")

				hb(t, w, "a", "remove 192.0.2.30 -y")
				w.PowerCycle("a")
				want("hb remove", "a")
			})
		})
	}
}

// The guard of a service that has a volume does not keep it from starting on the original.
func TestAddDoesNotReleaseAnOriginalThatIsInUse(t *testing.T) {
	s := storage.State{Job: &storage.Job{Adds: true, Disk: "/dev/sdd", Mount: notesDir, Nodes: []storage.Node{{Name: "a"}}, Services: []storage.Service{{Word: "notes", OnMirror: true}}},
		Progress: storage.Progress{Stage: storage.Released}, Facts: []storage.Facts{{Services: []storage.ServiceFacts{{Running: []string{notesUnit}}}}}}
	if got := fmt.Sprint(s.Refusals()); !strings.Contains(got, "runs on the original data") {
		t.Errorf("the refusals are %s", got)
	}
}

func TestAddDoesNotMirrorAHiddenVolume(t *testing.T) {
	o := storage.Outside{Fstab: "/dev/sde /srv ext4 defaults\n",
		Mounts: []storage.Mount{{Source: "/dev/sde", Dir: "/srv", Root: "/", OnDisk: true}, {Source: "/dev/sdf", Dir: "/srv", Root: "/"}}}
	if f, err := o.Former(nil, []string{"/srv"}, ""); err == nil {
		t.Errorf("the service has its data on /dev/sdf, but the plan is %+v", f)
	}
}
