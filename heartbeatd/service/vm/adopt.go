package vm

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"time"

	"golang.org/x/sys/unix"
)

// Dir returns the mount point of a guest's mirror.
func Dir(name string) string { return "/srv/vm/" + name }

var validName = regexp.MustCompile(`^[A-Za-z0-9][A-Za-z0-9_.+-]*$`)

// CheckName fails for a name that cannot be part of a word of haresources.
func CheckName(name string) error {
	if !validName.MatchString(name) {
		return fmt.Errorf(`%q cannot be the name of a guest in a cluster; use letters, digits and "_.+-", and rename the guest with virsh domrename`, name)
	}
	return nil
}

// originalFile keeps libvirt's definition from before "hb add vm".
func originalFile(name string) string { return libvirtState + "/" + name + ".original.xml" }

// Has reports whether libvirt knows a guest, and whether the guest is active.
func (n Node) Has(ctx context.Context, name string) (known, active bool, err error) {
	d, err := n.find(ctx, name)
	if err != nil {
		err = fmt.Errorf("libvirt on %s does not answer; install it on all nodes and start libvirtd: %w", n.Name, err)
	}
	return d.uuid != "", d.active(), err
}

// Adoption is the plan to put a guest of this node on a mirror. The original files are only read.
type Adoption struct {
	Guest           // This has the new definition.
	Defined   bool  // libvirt still has the original definition.
	Autostart bool  // libvirt starts the guest at boot.
	Bytes     int64 // This is the size of the copies.
	copies    []fileCopy
	stamp     string // This was the state of the files when Copy began.
}

// fileCopy is one file of the guest's directory.
type fileCopy struct {
	from, name string
	format     string // This is empty unless it is a disk.
	flatten    bool   // The disk consists of several files.
}

// Adopt examines a guest on this node, and changes nothing. With resume, an earlier attempt may have retired the guest.
func (n Node) Adopt(ctx context.Context, name string, resume bool) (*Adoption, error) {
	d, err := n.find(ctx, name)
	a := &Adoption{Guest: Guest{holder: n, dir: Dir(name)}, Defined: d.uuid != ""}
	var original *definition
	switch {
	case err != nil:
	case d.persistent:
		if err = n.checkRetirable(ctx, name, d); err == nil {
			original, err = n.dump(ctx, d.uuid, "--inactive", "--security-info")
		}
		automatic, _ := n.virsh(ctx, "list", "--all", "--uuid", "--name", "--autostart")
		a.Autostart = uuidOf(automatic, name) != ""
	case a.Defined:
		err = fmt.Errorf("guest %s is transient, so its definition would be lost at its shutdown; define it with virsh define", name)
	case resume:
		original, err = n.read(ctx, originalFile(name))
	default:
		err = fmt.Errorf(`libvirt on %s has no guest %s; "virsh list --all" shows the names`, n.Name, name)
	}
	if err != nil {
		return nil, err
	}
	return a, a.relocate(ctx, original)
}

// checkRetirable refuses a guest of which libvirt keeps more than the definition.
func (n Node) checkRetirable(ctx context.Context, name string, d domain) error {
	if help, _ := n.virsh(ctx, "help", "undefine"); help != "" && !strings.Contains(help, "--keep-tpm") {
		return fmt.Errorf("libvirt on %s is too old, because virsh undefine lacks --keep-tpm; install version 9.0 or later", n.Name)
	}
	for _, kind := range []struct{ option, what, remedy string }{
		{"--with-snapshot", "snapshots", "delete them with virsh snapshot-delete"},
		{"--with-checkpoint", "checkpoints", "delete them with virsh checkpoint-delete"},
		{"--with-managed-save", "a saved state", "start the guest first"},
	} {
		if list, err := n.virsh(ctx, "list", "--all", "--uuid", "--name", kind.option); err != nil || uuidOf(list, name) == d.uuid {
			return cmp.Or(err, fmt.Errorf("guest %s has %s on %s, which cannot fail over; %s", name, kind.what, n.Name, kind.remedy))
		}
	}
	return nil
}

// CheckPeer refuses another node that runs the guest, or that has a different guest with its name.
func (a *Adoption) CheckPeer(ctx context.Context, n Node) error {
	switch d, err := n.find(ctx, a.def.name); {
	case err != nil || d.uuid == "":
		return err
	case d.uuid != a.def.uuid:
		return fmt.Errorf("%s has another guest with the name %s; rename one of them with virsh domrename", n.Name, a.def.name)
	case d.active():
		return fmt.Errorf("guest %s runs on %s; shut it down there, or use that node's data with --from=%[2]s", a.def.name, n.Name)
	default:
		return n.checkRetirable(ctx, a.def.name, d)
	}
}

// relocate plans the copies, and makes the definition that names them.
func (a *Adoption) relocate(ctx context.Context, d *definition) (err error) {
	var edits []edit
	for _, i := range d.images() {
		c := fileCopy{from: i.path, name: strings.ToLower(strings.TrimPrefix(i.what, "the "))}
		to := escape(filepath.Join(a.dir, c.name))
		switch {
		case i.what == nvramLabel && i.at == nil:
			end := d.document[:d.first("os").end]
			at := strings.LastIndex(end, "<")
			edits = append(edits, edit{at, at, "  <nvram>" + to + "</nvram>\n  "})
		case i.at == nil: // A backing file becomes part of its disk.
			continue
		case i.at.name == "disk":
			if c, err = a.examineDisk(ctx, i); err != nil {
				return fmt.Errorf("%s of guest %s cannot be copied: %w", i.what, d.name, err)
			}
			edits = append(edits, i.at.setAttr(d.document, "type", "file"), i.at.first("source").replace("<source file='"+escape(filepath.Join(a.dir, c.name))+"'/>"))
			if backing := i.at.first("backingStore"); backing != nil {
				edits = append(edits, backing.replace(""))
			}
		case i.at.first("source") != nil && i.path == "":
			return fmt.Errorf("%s of guest %s is on the network; put it into a file", i.what, d.name)
		case i.at.first("source") != nil:
			edits = append(edits, i.at.setAttr(d.document, "type", "file"), i.at.first("source").replace("<source file='"+to+"'/>"))
		default:
			tag := strings.TrimRight(d.document[i.at.start:i.at.inside], "/>")
			edits = append(edits, i.at.replace(tag+">"+to+"</"+i.at.name+">"))
		}
		if i.what == nvramLabel {
			if c.from = cmp.Or(c.from, libvirtState+"/qemu/nvram/"+d.name+"_VARS.fd"); !mayExist(c.from) {
				continue // The guest has never run.
			}
		}
		if info, err := os.Stat(c.from); err != nil {
			return fmt.Errorf("%s of guest %s cannot be copied: %w", i.what, d.name, err)
		} else if c.format == "" {
			a.Bytes += info.Size()
		}
		a.copies = append(a.copies, c)
	}
	if a.def, err = parseDefinition(apply(d.document, edits)); err == nil {
		a.def, err = parseDefinition(a.def.keepingTPM())
	}
	return err
}

// layer is what "qemu-img info" says about one file of a disk.
type layer struct {
	Size     int64 `json:"virtual-size"`
	Used     int64 `json:"actual-size"` // This is 0 for a block device.
	Specific struct {
		Data struct {
			File string `json:"data-file"`
		}
	} `json:"format-specific"`
}

func (a *Adoption) examineDisk(ctx context.Context, i image) (c fileCopy, err error) {
	source := i.at.first("source")
	c = fileCopy{from: i.path, format: i.at.first("driver").attr("type")}
	if i.at.attr("type") == "volume" {
		if c.from, err = a.holder.virsh(ctx, "vol-path", "--pool="+source.attr("pool"), "--vol="+source.attr("volume")); err != nil {
			return c, err
		}
	}
	switch {
	case !filepath.IsAbs(c.from) || i.at.attr("type") == "dir" || i.at.attr("device") == "lun" || source.first("slices") != nil:
		return c, errors.New("it is not a whole local file or block device; convert it with qemu-img convert, or detach it")
	case i.at.attr("device") == "cdrom" && i.at.attr("type") == "block":
		return c, errors.New("it is a drive of the host; eject it with virsh change-media --eject --config")
	case c.format != "raw" && c.format != "qcow2":
		return c, errors.New("its <driver> must have the type raw or qcow2; set that with virsh edit, after qemu-img convert if it has another format")
	}
	c.name = filepath.Base(i.at.first("target").attr("dev")) + "." + c.format
	out, err := a.holder.Run(ctx, "qemu-img", "info", "--force-share", "--backing-chain", "--output=json", "-f", c.format, c.from)
	var chain []layer
	if err != nil || json.Unmarshal([]byte(out), &chain) != nil || len(chain) == 0 {
		return c, errors.New(oneLine(cmp.Or(err, errors.New("the output of qemu-img info cannot be read"))))
	}
	if len(chain) == 1 && i.at.first("backingStore/source") != nil {
		return c, errors.New("only the definition names its backing file; record that in the image with qemu-img rebase -u")
	}
	var used int64
	for _, l := range chain {
		if used += cmp.Or(l.Used, l.Size); l.Specific.Data.File != "" {
			used, c.flatten = used+l.Size, true
		}
	}
	if c.flatten = c.flatten || len(chain) > 1; c.flatten {
		used = min(used, chain[0].Size)
	}
	a.Bytes += used
	return c, nil
}

// Files returns the paths that are copied.
func (a *Adoption) Files() (list []string) {
	for _, c := range a.copies {
		list = append(list, c.from)
	}
	return list
}

// shutdownLimit is how long "hb add vm" waits for a guest.
const shutdownLimit = 5 * time.Minute

// ShutDown never destroys the guest.
func (n Node) ShutDown(ctx context.Context, name string) error {
	d, err := n.find(ctx, name)
	if err != nil || d.uuid == "" {
		return err
	}
	if d = n.shutDown(ctx, name, d, shutdownLimit); d.active() {
		return fmt.Errorf("guest %s has not shut down, and is %s; shut it down yourself", name, d.state)
	}
	return nil
}

// Retire shuts a guest down and removes its definition from libvirt.
func (n Node) Retire(ctx context.Context, name string) error {
	if err := n.ShutDown(ctx, name); err != nil {
		return err
	}
	d, err := n.find(ctx, name)
	if err != nil || d.uuid == "" {
		return err
	}
	return n.undefine(ctx, d.uuid, originalFile(name))
}

// currentStamp changes with each write to the original files. A block device has no time of its last write, but the
// kernel counts the sectors.
func (a *Adoption) currentStamp() (stamp string) {
	const sectorsWritten = 6
	for _, c := range a.copies {
		var st unix.Stat_t
		if err := unix.Stat(c.from, &st); err != nil || st.Mode&unix.S_IFMT != unix.S_IFBLK {
			stamp += fmt.Sprintln(st.Size, st.Mtim)
			continue
		}
		device := uint64(st.Rdev) //nolint:unconvert // Its type depends on the architecture.
		counters, _ := os.ReadFile(fmt.Sprintf("/sys/dev/block/%d:%d/stat", unix.Major(device), unix.Minor(device)))
		if fields := strings.Fields(string(counters)); len(fields) > sectorsWritten {
			stamp += fields[sectorsWritten] + "\n"
		}
	}
	return stamp
}

// Unchanged fails if the guest has been started since Copy began.
func (a *Adoption) Unchanged(ctx context.Context) error {
	d, err := a.holder.find(ctx, a.def.name)
	if err == nil && (d.active() || a.stamp != "" && a.stamp != a.currentStamp()) {
		return fmt.Errorf("guest %s has been started since the copy began, so the copy is stale", a.def.name)
	}
	return err
}

// Reinstate undoes Retire, and starts the guest on its original files.
func (n Node) Reinstate(ctx context.Context, name string, autostart bool) error {
	d, err := n.find(ctx, name)
	if err == nil && d.uuid == "" {
		if _, err = n.virsh(ctx, "define", originalFile(name)); err == nil {
			d, err = n.find(ctx, name)
		}
	}
	if err == nil && autostart {
		_, err = n.virsh(ctx, "autostart", d.uuid)
	}
	if err == nil && !d.active() {
		_, err = n.virsh(ctx, "start", d.uuid)
	}
	return err
}

// Copy fills the new file system at target with the files of the stopped guest, and verifies them.
func (a *Adoption) Copy(ctx context.Context, target string) error {
	run := func(commands ...[]string) error {
		for _, words := range commands {
			if _, err := a.holder.Run(ctx, words...); err != nil {
				return fmt.Errorf("%s: %s", strings.Join(words, " "), oneLine(err))
			}
		}
		return nil
	}
	for _, c := range a.copies { // Writes that are still cached would change the stamp.
		_ = run([]string{"sync", "-d", c.from}) // A read-only medium refuses that.
	}
	a.stamp = a.currentStamp()
	for _, c := range a.copies {
		to := filepath.Join(target, c.name)
		write, verify := [][]string{{"cp", "--sparse=always", c.from, to}}, []string{"cmp", c.from, to}
		if c.flatten || c.format == "raw" { // This skips the holes, but would also skip the snapshots in a qcow2 file.
			verify = []string{"qemu-img", "compare", "-f", c.format, "-F", c.format, c.from, to}
		}
		if c.flatten {
			write = [][]string{{"qemu-img", "convert", "-f", c.format, "-O", c.format, c.from, to}}
		} else if c.format != "" { // This fails if another guest writes to the disk.
			write = slices.Insert(write, 0, []string{"qemu-img", "info", "-f", c.format, c.from})
		}
		if err := run(write...); err != nil {
			return err
		}
		if err := cmp.Or(settle(to), run(verify)); err != nil {
			return err
		}
	}
	if from, to := libvirtState+"/swtpm/"+a.def.uuid, filepath.Join(target, tpmDir); a.def.tpm() != nil && mayExist(from) {
		if err := run([]string{"cp", "-aT", from, to}, []string{"diff", "-r", from, to}); err != nil {
			return err
		}
	}
	//nolint:gosec // QEMU must reach its files.
	return errors.Join(os.WriteFile(filepath.Join(target, definitionFile), []byte(a.def.document), 0o600), os.Chmod(target, 0o711), run([]string{"sync", "-f", target}))
}

// settle makes a copy private and drops it from the page cache, so that the verification reads the disk.
func settle(file string) error {
	f, err := os.Open(filepath.Clean(file))
	if err != nil {
		return err
	}
	return errors.Join(f.Chmod(0o600), f.Sync(), unix.Fadvise(int(f.Fd()), 0, 0, unix.FADV_DONTNEED), f.Close())
}
