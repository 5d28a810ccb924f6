package vm

import (
	"context"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

const testUUID = "aa37138e-bbac-44a0-9620-c89e5ce9ea20"

func domainXML(inside string) string {
	return "<domain type='kvm'><name>web</name><uuid>" + testUUID + "</uuid>" + inside + "</domain>\n"
}

func mustParse(t *testing.T, inside string) *definition {
	t.Helper()
	d, err := parseDefinition(domainXML(inside))
	if err != nil {
		t.Fatal(err)
	}
	return d
}

func disk(attributes, inside string) string {
	return "<devices><disk " + attributes + "><target dev='vda'/>" + inside + "</disk></devices>"
}

func TestProblems(t *testing.T) {
	dir := t.TempDir()
	if err := os.Symlink("/dev/null", dir+"/link"); err != nil {
		t.Fatal(err)
	}
	own := "<source file='" + dir + "/a'/>"
	for _, c := range []struct {
		inside, want string
		severity     Severity
	}{
		{disk("", own), "", 0},
		{disk("device='cdrom'", "<source index='2'/>"), "", 0},
		{disk("", own+"<driver cache='unsafe'/><readonly/>"), "", 0},
		{"<os firmware='efi'><loader stateless='yes'/></os>", "", 0},
		{disk("", own+"<driver cache='unsafe'/>"), "cache=unsafe", Defect},
		{disk("", "<source file='"+dir+"2/a'/>"), "disk vda of guest web is outside", Obstacle},
		{disk("", "<source file='"+dir+"/../a'/>"), "outside", Obstacle},
		{disk("", "<source file='"+dir+"/link'/>"), "outside", Obstacle},
		{disk("", "<source protocol='rbd' name='a'/>"), "outside", Obstacle},
		{disk("", "<source pool='p' volume='a'/>"), "outside", Obstacle},
		{disk("device='cdrom'", "<source file='/a.iso'/>"), "at /a.iso", Defect},
		{disk("", own+"<backingStore>"+own+"<backingStore><source file='/base'/></backingStore></backingStore>"), "a backing file of disk vda", Defect},
		{"<os firmware='efi'/>", "the NVRAM", Obstacle},
		{"<os><loader type='pflash' readonly='yes'>/code</loader></os>", "the NVRAM", Obstacle},
		{"<devices><hostdev/></devices>", "a device of the host", Defect},
	} {
		list := mustParse(t, c.inside).problems(dir)
		if c.want == "" && len(list) > 0 || c.want != "" && (len(list) != 1 || list[0].Severity != c.severity || !strings.Contains(list[0].Text, c.want)) {
			t.Errorf("%s: got %+v, want %q with severity %d", c.inside, list, c.want, c.severity)
		}
	}
}

func TestMemory(t *testing.T) {
	for element, want := range map[string]int64{
		"<memory>2</memory>": 2048, "<memory unit='GiB'> 2 </memory>": 2 << 30, "<memory unit='G'>2</memory>": 2 << 30,
		"<memory unit='MB'>2</memory>": 2e6, "<memory unit='bytes'>2</memory>": 2, "<memory>-1</memory>": 0, "": 0,
	} {
		if got := mustParse(t, element).memory(); got != want {
			t.Errorf("%s: %d, want %d", element, got, want)
		}
	}
	const info = "MemFree: 1 kB\nMemAvailable:   3 kB\nHugePages_Free:  2\nHugepagesize:  2048 kB\n"
	if plain, huge := availableMemory(info, false), availableMemory(info, true); plain != 3<<10 || huge != 4<<20 {
		t.Errorf("%d bytes and %d bytes of huge pages are available", plain, huge)
	}
}

func relocated(t *testing.T, inside, chain string) (*Adoption, error) {
	t.Helper()
	a := &Adoption{Guest: Guest{dir: "/m", holder: Node{Run: func(context.Context, ...string) (string, error) { return chain, nil }}}}
	return a, a.relocate(t.Context(), mustParse(t, inside))
}

func TestRelocateChangesOnlyThePaths(t *testing.T) {
	file := filepath.Join(t.TempDir(), "a")
	if err := os.WriteFile(file, nil, 0o600); err != nil {
		t.Fatal(err)
	}
	const unknown = `<!-- a comment --><q:args xmlns:q="urn:q"><q:arg value="&lt;"/></q:args>`
	for before, after := range map[string]string{
		unknown + "<os><kernel>" + file + "</kernel></os>":                                                              unknown + "<os><kernel>/m/kernel</kernel></os>",
		"<os><nvram template='/t'>" + file + "</nvram></os>":                                                            "<os><nvram template='/t'>/m/nvram</nvram></os>",
		"<os><nvram template='/t'/></os>":                                                                               "<os><nvram template='/t'>/m/nvram</nvram></os>",
		"<os><nvram type='block'><source dev='/none'/></nvram></os>":                                                    "<os><nvram type='file'><source file='/m/nvram'/></nvram></os>",
		"<os firmware='efi'><type/></os>":                                                                               "<os firmware='efi'><type/>  <nvram>/m/nvram</nvram>\n  </os>",
		"<devices><tpm><backend type='emulator'/></tpm></devices>":                                                      "<devices><tpm><backend type='emulator' persistent_state='yes'/></tpm></devices>",
		disk(`a=" type='x'" type="block"`, "<driver type='qcow2'/><source dev='"+file+"'><x/></source><backingStore/>"): disk(`a=" type='x'" type='file'`, "<driver type='qcow2'/><source file='/m/vda.qcow2'/>"),
	} {
		if a, err := relocated(t, before, "[{}]"); err != nil || a.def.document != domainXML(after) {
			t.Errorf("%s: got %+v and the error %v, want %s", before, a.def, err, after)
		}
	}
	a, err := relocated(t, disk("", "<driver type='qcow2'/><source file='"+file+"'/>"), `[{"virtual-size": 100, "actual-size": 10}, {"virtual-size": 50}]`)
	if err != nil || a.Bytes != 60 || !a.copies[0].flatten {
		t.Errorf("a disk with a backing device: %+v, %v", a, err)
	}
}

func TestRelocateRefuses(t *testing.T) {
	for inside, want := range map[string]string{
		disk("type='network'", "<driver type='raw'/><source protocol='rbd'/>"):                                "not a whole local file",
		disk("device='lun'", "<driver type='raw'/><source dev='/a'/>"):                                        "not a whole local file",
		disk("type='block' device='cdrom'", "<driver type='raw'/><source dev='/dev/sr0'/>"):                   "eject it",
		disk("", "<driver type='vmdk'/><source file='/a'/>"):                                                  "raw or qcow2",
		disk("", "<driver type='qcow2'/><source file='/a'/><backingStore><source file='/b'/></backingStore>"): "qemu-img rebase",
		disk("", "<driver type='raw'/><source file='/nonexistent/a'/>"):                                       "no such file",
		"<os><nvram type='network'><source protocol='iscsi'/></nvram></os>":                                   "on the network",
	} {
		if _, err := relocated(t, inside, "[{}]"); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %q", inside, err, want)
		}
	}
}

func FuzzDefinition(f *testing.F) {
	f.Add(domainXML("<memory unit='G'>1</memory><os firmware='efi'/><devices><tpm><backend type='emulator' persistent_state=\"no\"/></tpm></devices>"))
	f.Add(domainXML("<os><kernel>/dev/null</kernel><nvram/></os>" + disk("", "<driver type='raw'/><source file='/dev/null'/><backingStore/>")))
	f.Add("<domain>" + strings.Repeat("<a>", maxDepth))
	f.Fuzz(func(t *testing.T, text string) {
		d, err := parseDefinition(text)
		if err != nil {
			return
		}
		if d.problems("/m"); d.memory() < 0 {
			t.Error("the memory is negative")
		}
		kept, err := parseDefinition(d.keepingTPM())
		if err != nil || kept.keepingTPM() != kept.document || d.tpm().attr("type") == "emulator" && kept.tpm().attr("persistent_state") != "yes" {
			t.Fatalf("%v: %s", err, d.keepingTPM())
		}
		a := &Adoption{Guest: Guest{dir: "/m", holder: Node{Run: func(context.Context, ...string) (string, error) { return "[{}]", nil }}}}
		if a.relocate(t.Context(), d) == nil && a.def.uuid != d.uuid {
			t.Errorf("the guest has changed: %s", a.def.document)
		}
	})
}

// FuzzOutput covers the seal and what the programs print.
func FuzzOutput(f *testing.F) {
	f.Add(`{"version": 1, "files": {"/m/memory.save": "1 2 3 4"}}`)
	f.Add(testUUID + " web\nMemAvailable: 99999999999999999999 kB\n")
	f.Fuzz(func(t *testing.T, text string) {
		if verifySeal([]byte(text), "/nonexistent/memory.save") == nil {
			t.Error("the seal of a missing file is valid")
		}
		if uuid := uuidOf(text, "web"); uuid != "" && len(uuid) != len(testUUID) {
			t.Errorf("%q is not a UUID", uuid)
		}
		availableMemory(text, true)
	})
}
