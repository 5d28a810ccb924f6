package vm

import (
	"cmp"
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"strings"
)

// evidence is what a node knows about the disks of a guest before a boot. Its methods decide, and change nothing.
//
// The record comes first. The files then show what has happened after it, or in a release that kept no record.
type evidence struct {
	dir    string
	record record
	files  map[string]imageFile
	// same reports whether two images are known to show a guest the same data.
	same func(a, b layerFile) bool
}

// layerFile is one file of a disk.
type layerFile struct{ path, format string }

func topLayer(disk *element) layerFile {
	return layerFile{top(disk), disk.first("driver").attr("type")}
}

// current returns the definition with the disks to which the guest wrote last. It fails if these are uncertain.
func (v evidence) current(def *definition) (*definition, error) {
	def, used, err := v.followRecord(def)
	if err != nil {
		return nil, err
	}
	var edits []edit
	for _, disk := range writableDisks(def) {
		layers, err := v.followFiles(disk, used[targetOf(disk)])
		if err != nil {
			return nil, v.refusal(def, fmt.Sprintf("disk %s: %v", targetOf(disk), err))
		}
		if layers[0].path != top(disk) {
			edits = append(edits, setLayers(def.document, disk, layers)...)
		}
	}
	if def, err = parseDefinition(apply(def.document, edits)); err != nil {
		return nil, err
	}
	if path := v.stray(def); path != "" {
		return nil, v.refusal(def, "the guest may have written to "+path+", after virsh blockcopy, blockpull or attach-disk")
	}
	return def, nil
}

func (v evidence) refusal(def *definition, reason string) Problem {
	return Problem{Obstacle, fmt.Sprintf("the current disks of guest %s are uncertain: %s", def.name, reason),
		fmt.Sprintf(`name the right files in %s, and run "VirtualMachine %s accept", as "If a boot is refused" in how-to/virtual-machines.md explains`, filepath.Join(v.dir, definitionFile), v.dir)}
}

// followRecord applies the recorded changes to a definition, and returns the recorded disks by their targets in it.
// A disk that names a file which the record does not connect with it is an edit of the operator, and stays.
func (v evidence) followRecord(def *definition) (*definition, map[string]usedDisk, error) {
	used, left := map[string]usedDisk{}, slices.Clone(v.record.Disks)
	var edits []edit
	for _, sameTarget := range []bool{true, false} { // An edit may have changed the target of a disk.
		for _, disk := range def.all("devices/disk") {
			i := slices.IndexFunc(left, func(u usedDisk) bool {
				return slices.Contains(u.Files, top(disk)) && (u.Target == targetOf(disk) || !sameTarget && u.XML != "")
			})
			if _, done := used[targetOf(disk)]; done || i < 0 {
				continue
			}
			used[targetOf(disk)], edits = left[i], append(edits, v.setSource(def.document, disk, left[i])...)
			left = slices.Delete(left, i, i+1)
		}
	}
	for _, u := range left {
		taken := slices.ContainsFunc(def.all("devices/disk"), func(disk *element) bool { return targetOf(disk) == u.Target })
		if devices := def.first("devices"); u.Attached && u.XML != "" && !taken && devices != nil {
			end := strings.LastIndex(def.document[:devices.end], "<")
			text := without(u.XML, u.element(), func(e *element) bool { return e.name == "mirror" })
			used[u.Target], edits = u, append(edits, edit{end, end, "  " + text + "\n  "})
		}
	}
	def, err := parseDefinition(apply(def.document, edits))
	return def, used, err
}

// setSource returns the edits that give a disk its recorded files, and keep its other settings.
func (v evidence) setSource(document string, disk *element, u usedDisk) []edit {
	live := u.element()
	if live == nil {
		return []edit{disk.remove(document)}
	}
	// A job may have ended and deleted a backing file. libvirt then reads the chain from the images.
	backing, files := live.first("backingStore").in(u.XML), chain(live)
	if slices.ContainsFunc(chain(live.first("backingStore")), v.missing) {
		backing, files = "", []string{top(live)}
	}
	outdated := func(path string) bool { return slices.Contains(u.Files, path) && !slices.Contains(files, path) }
	if top(disk) == top(live) && !slices.ContainsFunc(chain(disk), outdated) {
		return nil
	}
	return replaceSource(document, disk, live.attr("type"), topLayer(live).format, live.first("source").in(u.XML), backing)
}

func (v evidence) missing(path string) bool { return within(path, v.dir) && v.files[path].stamp == "" }

// setLayers returns the edits that give a disk other files. If the last layer is its top file, it keeps that file's chain.
func setLayers(document string, disk *element, layers []layerFile) []edit {
	source := func(l layerFile) string { return "<source file='" + escape(l.path) + "'/>" }
	backing := ""
	if layers[len(layers)-1].path == top(disk) {
		backing = disk.first("backingStore").in(document)
	}
	for _, l := range slices.Backward(layers[1:]) {
		backing = "<backingStore type='file'><format type='" + escape(l.format) + "'/>" + source(l) + backing + "</backingStore>"
	}
	return replaceSource(document, disk, "file", layers[0].format, source(layers[0]), backing)
}

func replaceSource(document string, disk *element, kind, format, source, backing string) []edit {
	var edits []edit
	if kind != "" {
		edits = append(edits, disk.setAttr(document, "type", kind))
	}
	if driver := disk.first("driver"); driver == nil {
		source = "<driver type='" + escape(format) + "'/>" + source
	} else {
		edits = append(edits, driver.setAttr(document, "type", format))
	}
	if old := disk.first("backingStore"); old != nil {
		edits = append(edits, old.remove(document))
	}
	if backing != "" {
		source += "\n      " + backing
	}
	return append(edits, disk.first("source").replace(source))
}

// followFiles returns the current file of a disk, followed by the files below it down to the disk's top file.
func (v evidence) followFiles(disk *element, u usedDisk) ([]layerFile, error) {
	layer := topLayer(disk)
	var err error
	if job := u.element().first("mirror"); job != nil {
		layer, err = v.afterJob(layer, job)
	} else if !u.Merging {
		err = v.checkBacking(layer)
	}
	switch {
	case err != nil || u.XML == "":
	case !within(layer.path, v.dir):
		err = fmt.Errorf("the guest wrote last to %s, which is outside the mirror", cmp.Or(layer.path, "a volume or a network disk"))
	case v.missing(layer.path) && disk.first("source").attr("startupPolicy") != "optional":
		err = fmt.Errorf("the guest wrote last to %s, which is missing", layer.path)
	}
	layers := []layerFile{layer}
	for err == nil {
		if layer, err = v.overlayOn(layer); layer.path == "" {
			break
		} else if slices.Contains(layers, layer) {
			return nil, fmt.Errorf("%s is its own backing file", layer.path)
		}
		layers = slices.Insert(layers, 0, layer)
	}
	return layers, err
}

// afterJob chooses between the source and the destination of a copy or an active commit whose end is not recorded.
// libvirt cannot switch the guest to the destination before it has reported the job as ready.
func (v evidence) afterJob(source layerFile, job *element) (layerFile, error) {
	destination := layerFile{top(job), job.first("format").attr("type")}
	switched := v.files[destination.path].labeled && !v.files[source.path].labeled
	switch {
	case job.attr("job") == "active-commit" && v.missing(source.path): // --delete acts after the switch.
		return destination, nil
	case job.attr("ready") == "" && !switched, v.same(source, destination):
		return source, nil
	}
	return source, fmt.Errorf("a block job may or may not have switched it from %s to %s (if the guest still runs, end the job with virsh blockjob)", source.path, destination.path)
}

// below returns a file and its backing files, as far as their headers in the directory name them.
func (v evidence) below(path string) (paths []string) {
	for ; path != "" && !slices.Contains(paths, path); path = v.files[path].backing {
		paths = append(paths, path)
	}
	return paths
}

// checkBacking fails if a backing file may have replaced its overlay, as it does after a commit.
func (v evidence) checkBacking(layer layerFile) error {
	if layer.format != "qcow2" { // The guest controls the header of a raw image.
		return nil
	}
	for _, path := range v.below(v.files[layer.path].backing) {
		base, exists := v.files[path]
		// The clocks of two nodes may differ, so the times count only if there is no stamp.
		frozen := v.record.idle(path, base) || v.record.Idle[path] == "" && v.files[layer.path].modified.After(base.modified)
		if exists && !frozen && !v.same(layer, layerFile{path: path}) {
			return errEitherWritten(layer.path, path)
		}
	}
	return nil
}

func errEitherWritten(overlay, base string) error {
	return fmt.Errorf("the guest may have written last to the overlay %s or to its backing file %s", overlay, base)
}

// overlayOn returns the overlay that has taken over the writes from a file, or the zero value. A snapshot freezes
// the file, and a commit writes to it. So an overlay of the guest is current if it was written after the file.
func (v evidence) overlayOn(base layerFile) (layerFile, error) {
	var newer, doubtful []string
	for _, path := range slices.Sorted(maps.Keys(v.files)) {
		f, files := v.files[path], v.below(path)
		switch depth := slices.Index(files, base.path); {
		case depth < 1 || v.record.idle(path, f):
		// An overlay that neither libvirt nor the record knows may belong to another program.
		case f.modified.After(v.files[base.path].modified) && (f.labeled || v.record.Version == 0):
			newer = append(newer, files[depth-1])
		default:
			doubtful = append(doubtful, path)
		}
	}
	if slices.Sort(newer); len(newer) > 0 {
		if newer = slices.Compact(newer); len(newer) > 1 {
			return layerFile{}, fmt.Errorf("%s has several newer overlays: %s", base.path, strings.Join(newer, ", "))
		}
		return layerFile{newer[0], "qcow2"}, nil
	}
	for _, path := range doubtful {
		if !v.same(layerFile{path, "qcow2"}, base) {
			return layerFile{}, errEitherWritten(path, base.path)
		}
	}
	return layerFile{}, nil
}

// stray returns a file that the guest may have used as a disk, and that neither def nor the record explains.
func (v evidence) stray(def *definition) string {
	var known, tops []string
	for _, disk := range def.all("devices/disk") {
		known, tops = slices.Concat(known, chain(disk), v.below(top(disk))), append(tops, top(disk))
	}
	for _, u := range v.record.Disks {
		known = slices.Concat(known, chain(u.element()), chain(u.element().first("mirror")), chain(u.element().first("source/dataStore")))
	}
	for _, path := range slices.Sorted(maps.Keys(v.files)) {
		f := v.files[path]
		if f.size == 0 || slices.Contains(known, path) || v.record.idle(path, f) || def.mentions(path) { // It may be the NVRAM or a log.
			continue
		}
		// overlayOn has ruled out the overlays on a top file, and those that are older than their backing file.
		if slices.ContainsFunc(v.below(f.backing), func(base string) bool {
			return slices.Contains(tops, base) || slices.Contains(known, base) && !f.modified.After(v.files[base].modified)
		}) {
			continue
		}
		// libvirt removes its labels when a guest stops, so without a record any newer twin of a disk counts.
		twin := v.record.Version == 0 && slices.ContainsFunc(writableDisks(def), func(disk *element) bool {
			return f.size == v.files[top(disk)].size && !f.modified.Before(v.files[top(disk)].modified)
		})
		if f.labeled || twin {
			return path
		}
	}
	return ""
}

// dropped returns the disks of a running guest that an edit has taken out of def, the definition for its next boot.
func (r record) dropped(def *definition) (list []Problem) {
	for _, u := range r.Disks {
		path := top(u.element())
		if path != "" && !slices.ContainsFunc(def.all("devices/disk"), func(disk *element) bool { return slices.Contains(chain(disk), path) }) {
			list = append(list, Problem{Risk, fmt.Sprintf("guest %s writes to %s, but its next boot, also after a failover, does not use that file", def.name, path),
				fmt.Sprintf(`undo the edit of disk %s in %s, or apply it with "hb restart %s"`, u.Target, definitionFile, def.name)})
		}
	}
	return list
}

// abandoned returns the overlays that were in use when an earlier release booted the guest from their backing files.
func (v evidence) abandoned(live *definition) (list []Problem) {
	for _, disk := range writableDisks(live) {
		for _, path := range slices.Sorted(maps.Keys(v.files)) {
			if f := v.files[path]; f.labeled && f.backing == top(disk) && v.record.Idle[path] == f.stamp && !slices.Contains(v.record.disk(targetOf(disk)).Files, path) {
				list = append(list, Problem{Risk, fmt.Sprintf("guest %s runs without its former overlay %s, which may hold writes that the guest has lost", live.name, path),
					"save what you need from the overlay, and remove it"})
			}
		}
	}
	return list
}
