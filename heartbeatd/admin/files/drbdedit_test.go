package files

import (
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	drbd "example.org/classicha.git/drbdd/config"
	drbdenv "example.org/classicha.git/drbdd/control/sysenv"
)

const sample = `# resource r1 { }
skip { resource r0 { net { } } }
resource "r0" {
    NET { shared-secret "a;b}#"; } # ours
    disk /dev/sdb; device minor 0; meta-disk internal;
    disk {
        fencing resource-only; # why
    }
    syncer { rate 10M; }
    on alpha { address 10.0.0.1:7788; }
}
`

func setOption(section drbd.Section, name, value string) func(*Editor) {
	return func(e *Editor) { e.SetOption("r0", section, name, value) }
}

var otherEnd = drbd.Address{Family: "ipv4", IP: "10.9.9.9", Port: "7999"}

const newResource = "resource new { device minor 99; disk /dev/new; meta-disk internal; on alpha { address 10.9.9.8:7998; } }"

func TestDRBDEditsKeepEverythingElse(t *testing.T) {
	encodings := map[string][2]func(string) string{
		"LF":     {strings.Clone, strings.Clone},
		"CRLF":   {strings.NewReplacer("\n", "\r\n").Replace, strings.NewReplacer("\n", "\r\n").Replace},
		"UTF-16": {wide, strings.Clone},
	}
	for i, c := range []struct {
		edit    func(*Editor)
		changes []string
	}{
		{setOption(drbd.SectionDisk, "fencing", "dont-care"), []string{"resource-only", "dont-care"}},
		{setOption(drbd.SectionNet, "shared-secret", `x"y`), []string{`a;b}#`, `x\"y`}},
		{setOption(drbd.SectionNet, "tls", "yes"), []string{"} # ours", "tls yes; } # ours"}},
		{setOption(drbd.SectionStartup, "wfc-timeout", "3"), []string{"\n}\n", "\n    startup { wfc-timeout 3; }\n}\n"}},
		{setOption(drbd.SectionDisk, "resync-rate", "1M"), []string{"rate 10M;", "", "# why\n", "# why\n        resync-rate 1M;\n"}},
		{func(e *Editor) { e.SetDisk("r0", "ALPHA", 0, "/dev/a:1") }, []string{"7788; ", `7788; disk "/dev/a:1"; `}},
		{func(e *Editor) { e.SetAddress("r0", "alpha", otherEnd) }, []string{"10.0.0.1:7788", "10.9.9.9:7999"}},
		{func(e *Editor) { e.AddHost("r0", "alpha", "b", otherEnd) }, []string{"\n}\n", "\n    on b { address 10.9.9.9:7999; }\n}\n"}},
		{func(e *Editor) { e.AddResource(newResource) }, []string{"\n}\n", "\n}\n\n" + newResource + "\n"}},
		{func(e *Editor) { e.RemoveResource("r0") }, []string{sample[strings.Index(sample, `resource "r0"`):], ""}},
	} {
		for name, encode := range encodings {
			e := Set{"drbd.conf": encode[0](sample)}.Edit(testEnv)
			c.edit(e)
			want := encode[1](strings.NewReplacer(c.changes...).Replace(sample))
			if next, err := e.Done(); err != nil || next["drbd.conf"] != want {
				t.Errorf("edit %d with %s: %v\n%s\nwant\n%s", i, name, err, next["drbd.conf"], want)
			}
		}
	}
}

func TestOnlyTheFileThatDRBDReadsIsEdited(t *testing.T) {
	for _, c := range [][2]string{
		{"drbd.d/*.res", "drbd.d/r0.res"}, {"drbd.d/*.cfg", "drbd.d/r0.cfg"}, {"/etc/drbd/[!x]*.res", "drbd/r0.res"},
		{"site/r0", "drbd.include/etc/site/r0"}, {"../opt/*/r0.res", "drbd.include/opt/site/r0.res"},
	} {
		old := Set{"drbd.conf": `include "` + c[0] + `";`, c[1]: sample, "drbd.d/a-old.conf": sample, "drbd.d/.r0.res": sample}
		e := old.Edit(testEnv)
		e.SetOption("r0", drbd.SectionNet, "shared-secret", "new")
		want := maps.Clone(old)
		want[c[1]] = strings.Replace(sample, "a;b}#", "new", 1)
		if next, err := e.Done(); !maps.Equal(next, want) {
			t.Errorf("include %s: %v\n%q", c[0], err, next)
		}
		if got := Name(testEnv.Dir, Path(testEnv.Dir, c[1])); got != c[1] {
			t.Errorf("the path of %s has the name %s", c[1], got)
		}
	}
}

// A rollback would delete a file of which the set does not have the old text.
func TestAnIncludedFileOutsideTheSetIsNotEdited(t *testing.T) {
	etc := t.TempDir()
	if err := os.WriteFile(etc+"/r0.cfg", []byte(sample), 0o600); err != nil {
		t.Fatal(err)
	}
	e := Set{"drbd.conf": `include "*.cfg";`}.Edit(Env{Dir: etc + "/ha.d", DRBD: drbdenv.System()})
	e.SetOption("r0", drbd.SectionNet, "tls", "yes")
	if _, err := e.Done(); err == nil || !strings.Contains(err.Error(), etc+"/r0.cfg: this file was not read") {
		t.Errorf("got %v", err)
	}
}

func TestRemovingAResourceLeavesValidFiles(t *testing.T) {
	waiting := strings.Replace(newResource, "on alpha", "disk { resync-after r0/0; } on alpha", 1)
	e := Set{"drbd.conf": `include "drbd.d/new.res"; include "drbd.d/r0.res";`, "drbd.d/new.res": waiting,
		"drbd.d/r0.res": sample[strings.Index(sample, `resource "r0"`):]}.Edit(testEnv)
	e.RemoveResource("r0")
	if next, err := e.Done(); err != nil || next["drbd.d/r0.res"] == "" || strings.Contains(next["drbd.d/new.res"], "r0") {
		t.Errorf("got %q, %v", next, err)
	}
}

func TestADRBDEditThatWouldChangeMoreFails(t *testing.T) {
	for want, edit := range map[string]func(*Editor){
		"DRBD would refuse the result":        setOption(drbd.SectionNet, "ko-count", "many"),
		`"r0 net protocol" would not be read`: setOption(drbd.SectionNet, "protocol", "c"),
		"defines the resource r1":             func(e *Editor) { e.RemoveResource("r1") },
		"has no section for b":                func(e *Editor) { e.SetDisk("r0", "b", 0, "/dev/sdc") },
		"has no volume 1":                     func(e *Editor) { e.SetDisk("r0", "alpha", 1, "/dev/sdc") },
	} {
		e := Set{"drbd.conf": sample}.Edit(testEnv)
		edit(e)
		if _, err := e.Done(); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %q", err, want)
		}
	}
}

func TestMainFilesAreThoseOfDrbdadm(t *testing.T) {
	if !slices.EqualFunc(mainFiles, drbdenv.MainFiles, func(name, file string) bool { return Path(testEnv.Dir, name) == file }) {
		t.Errorf("got %q, want %q", mainFiles, drbdenv.MainFiles)
	}
}

// FuzzDRBDEdits judges the results by the dump of drbdadm, and not by the facts that the editor compares. Its seeds are
// the files that the real drbdadm has judged, and on those that we accept, no edit may fail.
func FuzzDRBDEdits(f *testing.F) {
	names, _ := filepath.Glob("../../../drbdd/config/testdata/vectors/*.conf")
	seeds := map[string]bool{sample: true}
	for _, name := range names {
		data, _ := os.ReadFile(name)
		seeds[string(data)] = true
	}
	if len(seeds) < 100 {
		f.Fatalf("there are only %d seeds", len(seeds))
	}
	for _, text := range slices.Sorted(maps.Keys(seeds)) {
		f.Add(text)
	}
	f.Fuzz(func(t *testing.T, text string) {
		old := Set{"drbd.conf": text}
		conf, err := old.DRBD(testEnv, "alpha")
		if err != nil || len(conf.Resources) == 0 {
			return
		}
		name := conf.Resources[len(conf.Resources)-1].Name
		dump := func(c *drbd.Config) (lines []string) {
			for line := range strings.Lines(c.Dump("alpha", drbd.DumpPlain)) {
				if line = strings.Join(strings.Fields(line), " "); line != "" && line[0] != '#' && !strings.HasPrefix(line, "resync-after") && line != "disk {" && line != "}" {
					lines = append(lines, line)
				}
			}
			slices.Sort(lines)
			return slices.Compact(lines)
		}
		// check lets want make the same change in the model.
		check := func(what string, edit func(*Editor), want func(*drbd.Config, *drbd.Resource)) {
			e := old.Edit(testEnv)
			edit(e)
			next, err := e.Done()
			if err != nil {
				if seeds[text] {
					t.Errorf("%s: %v\n%s", what, err, text)
				}
				return
			}
			model, _ := old.DRBD(testEnv, "alpha")
			want(model, model.Resource(name))
			if got, _ := drbd.Parse("/etc/drbd.conf", []byte(next["drbd.conf"]), testEnv.DRBD); !slices.Equal(dump(got), dump(model)) {
				t.Errorf("%s in\n%s\ngives\n%q\nin place of\n%q", what, text, dump(got), dump(model))
			}
		}
		check("SetOption", func(e *Editor) { e.SetOption(name, drbd.SectionNet, "protocol", "B") }, func(_ *drbd.Config, r *drbd.Resource) {
			r.Net = slices.DeleteFunc(r.Net, func(o drbd.Option) bool { return o.Name == "protocol" })
			r.Net = append(r.Net, drbd.Option{Def: drbd.Lookup(drbd.SectionNet, "protocol"), Name: "protocol", Value: "B"})
		})
		check("RemoveResource", func(e *Editor) { e.RemoveResource(name) }, func(c *drbd.Config, _ *drbd.Resource) { c.Resources = c.Resources[:len(c.Resources)-1] })
		check("AddResource", func(e *Editor) { e.AddResource(newResource) }, func(c *drbd.Config, _ *drbd.Resource) {
			added, _ := Set{"drbd.conf": newResource}.DRBD(testEnv, "alpha")
			c.Resources = append(c.Resources, added.Resources...)
		})
		r := conf.Resource(name)
		if r.Me == nil || r.Me.Kind != drbd.On || r.Me.Address == nil || len(r.Me.Volumes) == 0 || strings.Count(strings.ToLower(text), "alpha") != strings.Count(text, "alpha") {
			return
		}
		check("SetAddress", func(e *Editor) { e.SetAddress(name, "alpha", otherEnd) }, func(_ *drbd.Config, r *drbd.Resource) { r.Me.Address = &otherEnd })
		check("SetDisk", func(e *Editor) { e.SetDisk(name, "alpha", r.Me.Volumes[0].Number, "/dev/other") }, func(_ *drbd.Config, r *drbd.Resource) { r.Me.Volumes[0].Disk = "/dev/other" })
	})
}
