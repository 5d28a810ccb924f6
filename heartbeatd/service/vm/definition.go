package vm

import (
	"cmp"
	"errors"
	"fmt"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
)

// definition is the domain XML of a guest.
type definition struct {
	*element
	document   string
	name, uuid string
}

var validUUID = regexp.MustCompile(`^[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}$`)

func parseDefinition(text string) (*definition, error) {
	root, err := parseXML(text)
	if err != nil {
		return nil, err
	}
	d := &definition{root, text, root.first("name").value(), strings.ToLower(root.first("uuid").value())}
	if root.name != "domain" || d.name == "" || !validUUID.MatchString(d.uuid) {
		return nil, errors.New("a definition must be a <domain> with a <name> and a <uuid>")
	}
	return d, nil
}

// memory returns the size of the guest's memory in bytes, or 0 if libvirt would refuse it.
func (d *definition) memory() int64 {
	size := d.first("memory")
	unit, base := strings.ToLower(cmp.Or(size.attr("unit"), "KiB")), 1024.0
	if len(unit) == 2 { // KB, MB and so on
		base = 1000
	}
	number, _ := strconv.ParseUint(size.value(), 10, 64)
	bytes := float64(number)
	for range strings.IndexByte("bkmgt", unit[0]) {
		bytes *= base
	}
	return int64(min(bytes, 1<<60))
}

func (d *definition) tpm() *element { return d.first("devices/tpm/backend") }

// keepingTPM returns the text from which the guest is started. Without persistent_state, libvirt deletes the TPM state
// whenever a transient guest stops.
func (d *definition) keepingTPM() string {
	if d.tpm().attr("type") != "emulator" {
		return d.document
	}
	return apply(d.document, []edit{d.tpm().setAttr(d.document, "persistent_state", "yes")})
}

// image is a file or a device that QEMU opens.
type image struct {
	what     string // This names it in messages.
	path     string // This is empty for a volume, a network disk, and NVRAM at its default place.
	writable bool
	at       *element // This is the <disk>, or the element of <os>. It is nil for a backing file and for default NVRAM.
}

const nvramLabel = "the NVRAM"

func sourcePath(e *element) string {
	source := e.first("source")
	return cmp.Or(source.attr("file"), source.attr("dev"), source.attr("dir"))
}

// images leaves out empty drives and the firmware, which belongs to a package.
func (d *definition) images() (list []image) {
	for _, disk := range d.all("devices/disk") {
		source, what := disk.first("source"), "disk "+disk.first("target").attr("dev")
		if cmp.Or(sourcePath(disk), source.attr("volume"), source.attr("protocol"), source.attr("type")) == "" {
			continue
		}
		list = append(list, image{what, sourcePath(disk), disk.first("readonly") == nil && disk.attr("device") != "cdrom", disk})
		for b := disk.first("backingStore"); b.first("source") != nil; b = b.first("backingStore") {
			list = append(list, image{what: "a backing file of " + what, path: sourcePath(b)})
		}
	}
	for _, name := range []string{"kernel", "initrd", "dtb"} {
		if e := d.first("os/" + name); e.value() != "" {
			list = append(list, image{"the " + name, e.value(), false, e})
		}
	}
	loader, nvram := d.first("os/loader"), d.first("os/nvram")
	uefi := d.first("os").attr("firmware") == "efi" && loader.attr("type") != "rom" || loader.attr("type") == "pflash" && loader.attr("readonly") == "yes"
	if nvram != nil || uefi && loader.attr("stateless") != "yes" {
		list = append(list, image{nvramLabel, cmp.Or(nvram.value(), sourcePath(nvram)), true, nvram})
	}
	return list
}

// Severity says what a problem means.
type Severity uint8

// The severities.
const (
	Risk     Severity = iota // A switchover may reboot the guest, or the operator must judge.
	Defect                   // A failover may fail or lose data.
	Obstacle                 // The guest is not started.
)

// Problem is a finding about a guest.
type Problem struct {
	Severity     Severity
	Text, Remedy string
}

func (p Problem) Error() string { return p.Text + "; " + p.Remedy }

// hostBound are the parts of a definition that do not follow a guest to another node.
var hostBound = []struct{ path, what string }{
	{"devices/hostdev", "a device of the host"},
	{"devices/filesystem", "a directory of the host"},
	{"devices/memory/source/path", "a memory device of the host"},
	{"devices/tpm/backend/device", "the TPM of the host"},
	{"devices/tpm/backend/source", "TPM state in a place of its own"},
	{"devices/tpm/backend/encryption", "a secret of libvirt for its TPM"},
	{"devices/disk/encryption", "a secret of libvirt for a disk"},
	{"devices/disk/source/encryption", "a secret of libvirt for a disk"},
	{"devices/disk/shareable", "a disk that it shares with other guests"},
}

// problems returns what a failover would leave behind or lose. dir is the guest's directory on the mirror.
func (d *definition) problems(dir string) (list []Problem) {
	for _, i := range d.images() {
		if within(i.path, dir) {
			continue
		}
		p := Problem{Defect, fmt.Sprintf("%s of guest %s is outside the mirror", i.what, d.name), "move it into " + dir + ", and set its path in " + filepath.Join(dir, definitionFile)}
		if i.path != "" {
			p.Text += ", at " + i.path
		}
		if i.writable {
			p.Severity = Obstacle
		}
		list = append(list, p)
	}
	for _, disk := range d.all("devices/disk") {
		if disk.first("driver").attr("cache") == "unsafe" && disk.first("readonly") == nil {
			list = append(list, Problem{Defect, fmt.Sprintf("disk %s of guest %s has cache=unsafe, so a power cut loses data that the guest has synced", disk.first("target").attr("dev"), d.name),
				"set cache='none' in its <driver>"})
		}
	}
	for _, part := range hostBound {
		if d.first(part.path) != nil {
			list = append(list, Problem{Defect, fmt.Sprintf("guest %s uses %s, which cannot fail over", d.name, part.what), "remove " + part.path + " from its definition"})
		}
	}
	return append(list, d.hostOnly()...)
}

// within reports whether a path lies below dir, also after its symbolic links are resolved.
func within(path, dir string) bool {
	if resolved, err := filepath.EvalSymlinks(path); err == nil {
		path = resolved
	}
	return strings.HasPrefix(filepath.Clean(path), dir+"/")
}
