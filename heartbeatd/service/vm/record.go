package vm

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"regexp"
	"slices"
	"strings"
	"time"

	"example.org/classicha.git/heartbeatd/node/resource"
	"example.org/classicha.git/internal/durable"
	"example.org/classicha.git/internal/infile"
)

// record says which disks a guest was last seen to use. Snapshots, block jobs and hotplug change these without
// changing domain.xml, and libvirt's own knowledge is lost with its node. The zero value is a missing record.
type record struct {
	Version int        `json:"version"`
	Disks   []usedDisk `json:"disks"`
	// Idle has the stamps of the files to which the guest did not write. Any other file may have become a disk since.
	Idle map[string]string `json:"idle"`
}

const (
	recordVersion = 1
	anyStamp      = "any" // This marks a file of a running backup job, which changes although it is not a disk.
)

// usedDisk is a writable disk of a running guest.
type usedDisk struct {
	Target   string   `json:"target"`
	XML      string   `json:"xml"`                // This is the <disk>. It is empty if the disk was detached.
	Files    []string `json:"files"`              // These are the present and former files of the disk, and its copies.
	Attached bool     `json:"attached,omitempty"` // The guest was started without the disk.
	Merging  bool     `json:"merging,omitempty"`  // A job merges backing files, and leaves the top file alone.
}

// element returns nil for a detached disk.
func (u usedDisk) element() *element {
	e, _ := parseXML(u.XML)
	return e
}

// shortens reports whether a disk still has its top file, but has lost a backing file.
func (u usedDisk) shortens(before usedDisk) bool {
	now, then := chain(u.element()), chain(before.element())
	return len(now) > 0 && len(now) < len(then) && now[0] == then[0]
}

func (r record) disk(target string) usedDisk {
	if i := slices.IndexFunc(r.Disks, func(u usedDisk) bool { return u.Target == target }); i >= 0 {
		return r.Disks[i]
	}
	return usedDisk{Target: target}
}

func (r record) idle(path string, f imageFile) bool {
	return r.Idle[path] == f.stamp || r.Idle[path] == anyStamp
}

func recordStore(dir string) durable.File {
	return durable.File{Path: dir + "/" + recordFile, Mode: 0o600, Size: 64 << 10}
}

func readRecord(dir string) (record, error) {
	data, err := infile.Read(recordStore(dir).Path, infile.State)
	if errors.Is(err, fs.ErrNotExist) {
		return record{}, nil
	} else if err != nil {
		return record{}, err
	}
	return parseRecord(data)
}

func parseRecord(data []byte) (r record, err error) {
	damaged := func(u usedDisk) bool { return u.XML != "" && u.element().first("source") == nil }
	if json.Unmarshal(data, &r) != nil || r.Version != recordVersion || slices.ContainsFunc(r.Disks, damaged) {
		return record{}, fmt.Errorf("%s is damaged, or has an unknown version", recordFile)
	}
	return r, nil
}

func (r record) write(dir string) error {
	data, err := json.MarshalIndent(r, "", " ")
	if err != nil {
		return err
	}
	return recordStore(dir).Write(append(data, '\n'))
}

// observation is the state of a guest at one moment.
type observation struct {
	started, live *definition
	status        *element // This is the root of libvirt's status file, or nil if the guest does not run.
	files         map[string]imageFile
	// settled is the time up to which live is known to be complete. A file that was written later may be a new disk.
	settled time.Time
}

// update returns the record after an observation.
func (r record) update(o observation) record {
	next := record{Version: recordVersion, Idle: map[string]string{}}
	disks := map[string]*usedDisk{}
	get := func(target string) *usedDisk {
		if disks[target] == nil {
			disks[target] = &usedDisk{Target: target, Files: slices.Clone(r.disk(target).Files), Attached: true}
		}
		return disks[target]
	}
	for _, u := range r.Disks {
		get(u.Target)
	}
	for _, disk := range writableDisks(o.started) {
		u := get(targetOf(disk))
		u.Attached, u.Files = false, append(u.Files, chain(disk)...)
	}
	var written, backing []string
	for _, disk := range writableDisks(o.live) {
		u := get(targetOf(disk))
		u.XML = indexAttribute.ReplaceAllString(without(o.live.document, disk, isRuntimeDetail), "")
		u.Files = slices.Concat(u.Files, chain(disk), chain(disk.first("mirror")))
		u.Merging = slices.ContainsFunc(o.status.all("blockjobs/blockjob"), func(job *element) bool {
			return job.attr("type") == "commit" && job.first("disk").attr("dst") == u.Target
		})
		written, backing = append(written, top(disk), top(disk.first("mirror"))), append(backing, chain(disk)...)
	}
	for _, u := range disks {
		slices.Sort(u.Files)
		u.Files = slices.Compact(u.Files)
		next.Disks = append(next.Disks, *u)
	}
	slices.SortFunc(next.Disks, func(a, b usedDisk) int { return strings.Compare(a.Target, b.Target) })
	for path, f := range o.files {
		if !slices.Contains(written, path) && (slices.Contains(backing, path) || r.Idle[path] == f.stamp || !f.modified.After(o.settled)) {
			next.Idle[path] = f.stamp
		}
	}
	for _, disk := range o.status.all("backups/domainbackup/disks/disk") {
		for _, store := range slices.Concat(disk.all("scratch"), disk.all("target")) {
			next.Idle[resource.RealPath(store.attr("file"))] = anyStamp
		}
	}
	return next
}

// restart returns the record for a guest that is about to start from def.
func (r record) restart(def *definition, files map[string]imageFile) record {
	kept := record{Idle: map[string]string{}}
	for path, f := range files {
		kept.Idle[path] = f.stamp
	}
	for _, disk := range writableDisks(def) {
		// The former files stay known, unless the operator has replaced the disk.
		if u := r.disk(targetOf(disk)); slices.ContainsFunc(chain(disk), func(path string) bool { return slices.Contains(u.Files, path) }) {
			u.Files = slices.DeleteFunc(slices.Clone(u.Files), func(path string) bool { return files[path].stamp == "" })
			kept.Disks = append(kept.Disks, u)
		}
	}
	return kept.update(observation{started: def, live: def, files: files})
}

// indexAttribute is libvirt's number for a file of a running guest.
var indexAttribute = regexp.MustCompile(` index='\d+'`)

// isRuntimeDetail reports whether a part of a <disk> has no place in a definition. libvirt assigns a PCI address anew.
func isRuntimeDetail(e *element) bool {
	return e.name == "privateData" || e.name == "diskSecretsPlacement" || e.name == "address" && e.attr("type") == "pci" ||
		e.name == "alias" && !strings.HasPrefix(e.attr("name"), "ua-")
}
