package vm

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"
)

// diskXML describes a disk whose files are given from the top to the base.
func diskXML(target, extra string, paths ...string) string {
	format := func(path string) string {
		if strings.HasSuffix(path, ".raw") {
			return "raw"
		}
		return "qcow2"
	}
	backing := ""
	for _, path := range slices.Backward(paths[1:]) {
		backing = fmt.Sprintf("<backingStore type='file'><format type='%s'/><source file='%s'/>%s</backingStore>", format(path), escape(path), backing)
	}
	return fmt.Sprintf("<disk type='file'><driver type='%s'/><source file='%s' index='1'><privateData><nodenames><nodename type='format' name='f1'/></nodenames></privateData></source>%s%s<target dev='%s'/></disk>",
		format(paths[0]), escape(paths[0]), backing, extra, target)
}

func devicesXML(disks ...string) string { return "<devices>" + strings.Join(disks, "") + "</devices>" }

// layout lists the disks of a definition, as in "vda=overlay:qcow2,base".
func layout(def *definition, dir string) string {
	var disks []string
	for _, disk := range def.all("devices/disk") {
		files := chain(disk)
		files[0] += ":" + topLayer(disk).format
		disks = append(disks, targetOf(disk)+"="+strings.ReplaceAll(strings.Join(files, ","), dir+"/", ""))
	}
	return strings.Join(disks, " ")
}

// world is a running guest in /m, with what libvirt 9 does to its files. The guest starts with the disk base.raw.
type world struct {
	t       *testing.T
	now     time.Time
	files   map[string]imageFile
	data    map[string]int // This is the version of the data that a file shows together with its backing files.
	chains  map[string][]string
	mirror  string // This is the <mirror> of vda.
	copy    string // This is its destination.
	status  string
	started *definition
	defined string
	record  record
}

func newWorld(t *testing.T) *world {
	t.Helper()
	w := &world{t: t, files: map[string]imageFile{}, data: map[string]int{}, chains: map[string][]string{}}
	w.attach("vda", "/m/base.raw")
	w.defined = devicesXML(diskXML("vda", "", "/m/base.raw"))
	w.started = mustParse(t, w.defined)
	w.record = record{}.restart(w.started, w.files)
	return w
}

func (w *world) touch(path string, change func(*imageFile)) {
	w.now = w.now.Add(time.Second)
	f := w.files[path]
	f.modified, f.stamp, f.size = w.now, w.now.String(), 100
	if change != nil {
		change(&f)
	}
	w.files[path] = f
}

func (w *world) label(path string, labeled bool) {
	f := w.files[path]
	f.labeled = labeled
	w.files[path] = f
}

func (w *world) write() {
	for _, target := range slices.Sorted(maps.Keys(w.chains)) {
		w.touch(w.chains[target][0], nil)
		w.data[w.chains[target][0]] = int(w.now.Sub(time.Time{}).Seconds())
	}
}

func (w *world) attach(target, path string) {
	w.touch(path, func(f *imageFile) { f.labeled = true })
	w.chains[target] = []string{path}
}

func (w *world) overlay(path, base string, labeled bool) {
	w.touch(path, func(f *imageFile) { f.backing, f.labeled = base, labeled })
	w.data[path] = w.data[base]
}

func (w *world) job(kind, ready string) {
	format := map[string]string{"copy": "qcow2", "active-commit": "raw"}[kind]
	w.mirror = fmt.Sprintf("<mirror job='%s' ready='%s'><format type='%s'/><source file='%s'/></mirror>", kind, ready, format, w.copy)
}

// do takes one step. Names without a slash are in /m.
func (w *world) do(step string) {
	verb, rest, _ := strings.Cut(step, " ")
	name, target, _ := strings.Cut(rest, " on ")
	if target = cmp.Or(target, "vda"); !strings.HasPrefix(name, "/") {
		name = "/m/" + name
	}
	files := w.chains[target]
	switch verb {
	case "write":
		w.write()
	case "snapshot":
		w.overlay(name, files[0], true)
		w.chains[target] = slices.Insert(files, 0, name)
	case "clone": // Another program makes an overlay.
		w.overlay(name, files[0], false)
	case "change":
		w.touch(name, nil)
		w.data[name] = -1
	case "commit":
		w.copy = files[len(files)-1]
		w.do("change " + w.copy)
		w.job("active-commit", "")
	case "merge":
		w.do("change " + files[len(files)-1])
		w.status = "<blockjobs><blockjob type='commit'><disk dst='vda'/></blockjob></blockjobs>"
	case "backup":
		w.overlay(name, files[0], true)
		w.status = "<backups><domainbackup><disks><disk><scratch file='" + name + "'/></disk></disks></domainbackup></backups>"
	case "copy":
		w.touch(name, func(f *imageFile) { f.labeled = true })
		w.copy, w.data[name] = name, -1
		w.job("copy", "")
	case "ready":
		w.touch(w.copy, nil)
		w.data[w.copy], w.mirror = w.data[files[0]], strings.Replace(w.mirror, "ready=''", "ready='yes'", 1)
	case "pivot":
		w.label(files[0], false)
		w.chains[target], w.mirror = []string{w.copy}, ""
	case "abort":
		w.label(w.copy, false)
		w.mirror = ""
	case "pull":
		w.touch(files[0], func(f *imageFile) { f.backing = "" })
		w.chains[target] = files[:1]
	case "delete":
		delete(w.files, name)
	case "attach":
		w.attach(target, name)
	case "detach":
		w.label(files[0], false)
		delete(w.chains, target)
	case "edit":
		w.defined = devicesXML(diskXML(target, "", name))
	case "crash": // libvirt survives QEMU, and removes its labels.
		for path := range w.files {
			w.label(path, false)
		}
	case "boot":
		def, err := w.boot()
		if err != nil {
			w.t.Fatal(err)
		}
		w.started, w.defined, w.record = def, def.first("devices").in(def.document), w.record.restart(def, w.files)
	case "clock": // The guest now runs on a node whose clock is behind.
		w.now = w.now.Add(-time.Hour)
	case "0.2.0":
		w.record = record{}
	case "stale-boot": // The earlier release boots from domain.xml.
		w.chains[target] = []string{"/m/base.raw"}
	default:
		w.t.Fatalf("unknown step %q", step)
	}
}

func (w *world) live() *definition {
	var disks []string
	for _, target := range slices.Sorted(maps.Keys(w.chains)) {
		disks = append(disks, diskXML(target, map[string]string{"vda": w.mirror}[target], w.chains[target]...))
	}
	return mustParse(w.t, devicesXML(disks...))
}

func (w *world) evidence() evidence {
	files := maps.Clone(w.files)
	maps.DeleteFunc(files, func(path string, _ imageFile) bool { return !within(path, "/m") })
	return evidence{"/m", w.record, files, func(a, b layerFile) bool { return within(b.path, "/m") && w.data[a.path] == w.data[b.path] }}
}

func (w *world) observe() {
	status, _ := parseXML("<domstatus>" + w.status + "</domstatus>")
	data, err := json.Marshal(w.record.update(observation{w.started, w.live(), status, w.evidence().files, w.now}))
	if err == nil {
		w.record, err = parseRecord(data)
	}
	if err != nil {
		w.t.Fatal(err)
	}
}

func (w *world) boot() (*definition, error) { return w.evidence().current(mustParse(w.t, w.defined)) }

// play takes the steps of a script. The watcher records each of them up to the word "unseen", or up to "0.2.0".
func play(t *testing.T, steps []string) *world {
	t.Helper()
	w, watched := newWorld(t), true
	for _, step := range steps {
		if step != "unseen" && step != "seen" {
			w.do(step)
		}
		if watched = step == "seen" || watched && step != "unseen" && step != "0.2.0"; watched {
			w.observe()
		}
	}
	return w
}

func TestBootAfterAPowerCut(t *testing.T) {
	const base, onOverlay, either = "vda=base.raw:raw", "vda=o:qcow2,base.raw", "to the overlay /m/o or to its backing file /m/base.raw"
	const committed = "snapshot o, write, commit, ready, pivot, write"
	for script, want := range map[string]string{
		"write":                            base,
		"snapshot o":                       onOverlay,
		"snapshot o, write":                onOverlay,
		"snapshot o, write, crash":         onOverlay,
		"unseen, snapshot o, write":        onOverlay,
		"snapshot it's <a> dir/x, write":   "vda=it's <a> dir/x:qcow2,base.raw",
		"unseen, snapshot it's <a>, write": "vda=it's <a>:qcow2,base.raw",
		"unseen, snapshot o, change base.raw, snapshot p, write":           "vda=p:qcow2,o,base.raw",
		"snapshot o, write, unseen, snapshot p, write":                     "vda=p:qcow2,o,base.raw",
		"attach b on vdb, unseen, snapshot o, snapshot p on vdb, write":    onOverlay + " vdb=p:qcow2,b",
		"clone o, unseen, snapshot o, write":                               onOverlay,
		"unseen, snapshot o, write, crash":                                 either,
		"snapshot /tmp/o, write":                                           "wrote last to /tmp/o, which is outside the mirror",
		"snapshot /tmp/o, write, commit, ready, pivot, write":              base,
		"snapshot o, write, delete o":                                      "wrote last to /m/o, which is missing",
		"snapshot o, write, commit":                                        onOverlay,
		"snapshot o, write, commit, ready":                                 onOverlay,
		"snapshot o, write, commit, ready, write":                          "from /m/o to /m/base.raw",
		"snapshot o, write, commit, ready, write, abort":                   onOverlay,
		"snapshot o, write, commit, ready, unseen, pivot, write":           "from /m/o to /m/base.raw",
		"snapshot o, write, commit, unseen, ready, pivot, write":           "from /m/o to /m/base.raw",
		"snapshot o, write, commit, ready, unseen, pivot, write, delete o": base,
		"snapshot o, write, unseen, commit, ready, pivot, write":           either,
		"snapshot o, write, snapshot p, write, merge, change base.raw":     "vda=p:qcow2,o,base.raw",
		"snapshot o, write, snapshot p, write, merge, unseen, delete o":    "vda=p:qcow2",
		"snapshot o, write, boot, pull, delete base.raw":                   "vda=o:qcow2",
		"snapshot o, write, boot, commit, ready, pivot, write":             base,
		committed:                base,
		committed + ", delete o": base,
		committed + ", unseen, snapshot p, write":                                 "vda=p:qcow2,base.raw",
		committed + ", delete o, unseen, snapshot o, write":                       onOverlay,
		"unseen, " + committed:                                                    either,
		"copy c, write":                                                           base,
		"copy /tmp/c, write":                                                      base,
		"copy c, ready, write":                                                    "from /m/base.raw to /m/c",
		"copy c, ready, abort, write":                                             base,
		"copy c, ready, pivot, write, delete base.raw":                            "vda=c:qcow2",
		"copy /tmp/c, ready, pivot, write":                                        "/tmp/c, which is outside",
		"unseen, copy c, ready, pivot, write":                                     "may have written to /m/c",
		"attach b on vdb, write":                                                  base + " vdb=b:qcow2",
		"attach /tmp/b on vdb, write":                                             "/tmp/b, which is outside",
		"attach /tmp/b on vdb, detach  on vdb":                                    base,
		"attach b on vdb, boot, detach  on vdb, delete b":                         base,
		"attach b on vdb, boot, detach  on vdb, attach c on vdb, attach b on vdc": base + " vdb=c:qcow2 vdc=b:qcow2",
		"unseen, attach b on vdb, write":                                          "may have written to /m/b",
		"backup scratch, unseen, change scratch":                                  base,
		"unseen, change backup.qcow2":                                             base,
		"unseen, clone o":                                                         base,
		"unseen, clone o, change o":                                               either,
		"clone o, change o":                                                       base,

		// The operator edits domain.xml.
		"snapshot o, write, edit base.raw on sda":        "sda=o:qcow2,base.raw",
		"snapshot o, write, boot, boot, edit base.raw":   onOverlay,
		"snapshot o, write, edit o":                      "vda=o:qcow2",
		committed + ", edit o":                           base,
		committed + ", boot, edit o":                     base,
		committed + ", edit o, delete o":                 base,
		"copy c, edit c, abort, write":                   base,
		"snapshot o, write, change new, edit new, write": "vda=new:qcow2",

		// The earlier release has run the guest.
		"snapshot o, write, unseen, clock, stale-boot, write": either,
		"0.2.0, write":             base,
		"0.2.0, snapshot o, write": onOverlay,
		"0.2.0, snapshot o, write, snapshot p, write, crash": "vda=p:qcow2,o,base.raw",
		"0.2.0, snapshot o, write, seen":                     onOverlay,
		"0.2.0, snapshot o, write, stale-boot, write":        either,
		"snapshot o, write, unseen, stale-boot, write":       either,
		"0.2.0, snapshot o, write, commit":                   either,
		"0.2.0, " + committed:                                either,
		"0.2.0, " + committed + ", edit o":                   either,
		"0.2.0, " + committed + ", seen":                     base,
		"0.2.0, " + committed + ", delete o":                 base,
		"0.2.0, " + committed + ", snapshot p, write":        "vda=p:qcow2,base.raw",
		"0.2.0, snapshot o, write, stale-boot, snapshot p":   "several newer overlays: /m/o, /m/p",
		"0.2.0, snapshot o, write, pull, crash":              "may have written to /m/o",
		"0.2.0, copy c, ready, pivot, write, crash":          "may have written to /m/c",
		"0.2.0, attach b on vdb, write, change base.raw":     "may have written to /m/b",
	} {
		w := play(t, strings.Split(script, ", "))
		def, err := w.boot()
		if refuses := !strings.Contains(want, "="); refuses != (err != nil) || refuses && !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got the error %v, want %q", script, err, want)
		} else if !refuses {
			if got := layout(def, "/m"); got != want || strings.Contains(def.document, "<mirror") {
				t.Errorf("%s: got %s, want %s:\n%s", script, got, want, def.document)
			}
			// A start may be interrupted after it has written domain.xml.
			if again, err := w.evidence().current(def); err != nil || layout(again, "/m") != want {
				t.Errorf("%s: the second start gives %+v and the error %v", script, again, err)
			}
		}
	}
}

// TestNoBootIsStale cuts the power after each step, with a record that ends at each earlier step.
func TestNoBootIsStale(t *testing.T) {
	boots := 0
	for _, script := range []string{
		"write, snapshot o, write, snapshot p, write, commit, write, ready, write, ready, pivot, write, snapshot q, write, commit, ready, pivot, write, delete q",
		"snapshot o, write, pull, write, copy c, write, ready, pivot, write, snapshot p, write",
		"attach b on vdb, write, snapshot o, snapshot p on vdb, write, copy c, ready, abort, write",
	} {
		steps := strings.Split(script, ", ")
		for cut := range len(steps) + 1 {
			for seen := -1; seen <= cut; seen++ {
				history := slices.Concat([]string{"0.2.0"}, steps[:cut])
				if seen >= 0 {
					history = slices.Concat(steps[:seen], []string{"unseen"}, steps[seen:cut])
				}
				w := play(t, history)
				def, err := w.boot()
				if err != nil {
					if seen == cut && !strings.Contains(w.mirror, "ready='yes'") {
						t.Errorf("%q: the record is complete, but %v", history, err)
					}
					continue
				}
				boots++
				for target, files := range w.chains {
					i := slices.IndexFunc(def.all("devices/disk"), func(disk *element) bool { return targetOf(disk) == target })
					if i < 0 || w.data[top(def.all("devices/disk")[i])] != w.data[files[0]] {
						t.Errorf("%q: the guest boots from %s, but wrote to %s", history, layout(def, "/m"), files[0])
					}
				}
			}
		}
	}
	if boots == 0 {
		t.Error("each boot was refused")
	}
}

func TestAbandonedOverlayIsReported(t *testing.T) {
	for script, want := range map[string]int{
		"0.2.0, snapshot o, write, stale-boot, write, seen":           1,
		"0.2.0, snapshot o, write, commit, ready, pivot, write, seen": 0,
		"snapshot o, snapshot p, write, commit, ready, pivot, write":  0,
	} {
		if w := play(t, strings.Split(script, ", ")); len(w.evidence().abandoned(w.live())) != want {
			t.Errorf("%s: got %v, want %d findings", script, w.evidence().abandoned(w.live()), want)
		}
	}
}

// qcow2Header is the beginning of an overlay of 64 MiB.
func qcow2Header(backing string) string {
	header := binary.BigEndian.AppendUint64([]byte("QFI\xfb\x00\x00\x00\x03"), 32)
	header = binary.BigEndian.AppendUint32(header, uint32(len(backing)))
	return string(binary.BigEndian.AppendUint64(append(header, 0, 0, 0, 16), 64<<20)) + backing
}

func FuzzHeader(f *testing.F) {
	f.Add([]byte(qcow2Header("base")))
	f.Add([]byte(qcow2Header("base")[:34]))
	f.Add([]byte("QFI\xfb" + strings.Repeat("\xff", 40)))
	f.Fuzz(func(t *testing.T, data []byte) {
		if size, backing, err := readHeader(bytes.NewReader(data), int64(len(data))); err != nil || size < 0 || !bytes.Contains(data, []byte(backing)) {
			t.Errorf("got the size %d, the backing file %q and the error %v", size, backing, err)
		}
	})
}

func FuzzRecord(f *testing.F) {
	data, _ := json.Marshal(record{Version: recordVersion, Disks: []usedDisk{
		{Target: "vda", XML: diskXML("vda", "<mirror job='active-commit'/>", "/m/o", "/m/b"), Files: []string{"/m/b"}},
		{Target: "vdb", XML: diskXML("vdb", "", "/m/c"), Attached: true},
	}})
	f.Add(data)
	f.Add([]byte(`{"version": 1, "disks": [{"target": "vda", "xml": "<disk", "files": ["/m/b"]}]}`))
	f.Fuzz(func(t *testing.T, data []byte) {
		r, err := parseRecord(data)
		if err != nil {
			return
		}
		now := time.Unix(1, 0)
		files := map[string]imageFile{"/m/b": {stamp: "1", backing: "/m/o"}, "/m/o": {now, "2", 1, "/m/b", true}, "/m/c": {stamp: "3"}}
		v := evidence{"/m", r, files, func(_, _ layerFile) bool { return true }}
		if def, err := v.current(mustParse(t, devicesXML(diskXML("vda", "", "/m/b")))); err == nil && r.restart(def, files).Version != recordVersion {
			t.Error("the new record has no version")
		}
	})
}
