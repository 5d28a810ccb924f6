package vm

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"reflect"
	"time"

	"golang.org/x/sys/unix"

	"example.org/classicha.git/internal/durable"
	"example.org/classicha.git/internal/infile"
)

const (
	// watchInterval is the time between two looks at the files if libvirt reports no change.
	watchInterval = 5 * time.Second
	// settleTime is how long libvirt may take to report a file that the guest has begun to use.
	settleTime = 10 * time.Second
)

// statusFile has the state of a running guest. libvirt replaces it in each command that changes a disk. It has no hook
// for these commands, and no event for a snapshot.
func (a *agent) statusFile() string { return a.root + libvirtRun + "/" + a.name + ".xml" }

// lock takes one of the guest's locks in /run. Closing the file releases it.
func (a *agent) lock(name string, flags int) (*os.File, error) {
	if err := os.MkdirAll(filepath.Dir(a.startedFile()), 0o755); err != nil { //nolint:gosec // Other resource scripts share the directory.
		return nil, err
	}
	f, err := os.OpenFile(a.startedFile()+"."+name, os.O_RDWR|os.O_CREATE, 0o600)
	if err != nil {
		return nil, err
	}
	if err := unix.Flock(int(f.Fd()), unix.LOCK_EX|flags); err != nil {
		return nil, errors.Join(err, f.Close())
	}
	return f, nil
}

// startWatcher runs the operation "watch" in the background, unless it is running.
func (a *agent) startWatcher(ctx context.Context) error {
	lock, err := a.lock("watcher", unix.LOCK_NB)
	if errors.Is(err, unix.EWOULDBLOCK) {
		return nil
	} else if err == nil {
		_ = lock.Close()
		// The high priority keeps the record close behind libvirt on a busy host.
		_, err = a.Run(ctx, append([]string{"sh", "-c", `exec setsid --fork nice -n -15 "$@" </dev/null >/dev/null 2>&1`, "sh"}, a.command("watch")...)...)
	}
	if err != nil {
		return fmt.Errorf("the disks of guest %s cannot be watched: %w", a.name, err)
	}
	return nil
}

// command returns the command line of another operation for this guest.
func (a *agent) command(op string) []string {
	self, _ := os.Executable()
	return []string{self, "--vm", a.dir, op}
}

// watch updates the record whenever libvirt reports a change, until the cluster has stopped the guest.
// A monitor alone would be too late: the files do not show a commit and its pivot until the file system writes its
// journal some seconds later, and they never show an overlay outside the mirror.
func (a *agent) watch(ctx context.Context) error {
	lock, err := a.lock("watcher", unix.LOCK_NB)
	if err != nil {
		return err
	}
	defer func() { _ = lock.Close() }()
	fd, err := unix.InotifyInit1(unix.IN_CLOEXEC | unix.IN_NONBLOCK)
	if err != nil {
		return os.NewSyscallError("inotify_init1", err)
	}
	events := os.NewFile(uintptr(fd), "inotify") //nolint:gosec // A descriptor is not negative.
	defer func() { _ = events.Close() }()
	for dir, mask := range map[string]uint32{filepath.Dir(a.statusFile()): unix.IN_MOVED_TO, filepath.Dir(a.startedFile()): unix.IN_DELETE} {
		if _, err := unix.InotifyAddWatch(fd, dir, mask); err != nil {
			return &fs.PathError{Op: "watch", Path: dir, Err: err}
		}
	}
	for buffer := make([]byte, 64<<10); mayExist(a.startedFile()); {
		_ = a.track(ctx) // The monitor does the same, and reports an error.
		_ = events.SetReadDeadline(time.Now().Add(watchInterval))
		if _, err := events.Read(buffer); err != nil && !errors.Is(err, os.ErrDeadlineExceeded) {
			return err
		}
	}
	return nil
}

// track brings the record up to date if the guest runs.
func (a *agent) track(ctx context.Context) error {
	if !mayExist(a.statusFile()) {
		return nil
	}
	lock, err := a.lock("record", 0)
	if err != nil {
		return err
	}
	defer func() { _ = lock.Close() }()
	o, err := a.observe()
	if errors.Is(err, fs.ErrNotExist) { // The guest has just stopped, or it was started by hand without the mirror.
		return nil
	} else if err == nil {
		old, _ := readRecord(a.dir) // A damaged record is replaced.
		next := old.update(o)
		for i, u := range next.Disks {
			if before := old.disk(u.Target); u.shortens(before) {
				if failure := a.flush(ctx, o.live, u.Target); failure != nil {
					next.Disks[i].XML, err = before.XML, failure
				}
			}
		}
		if !reflect.DeepEqual(next, old) {
			err = errors.Join(err, next.write(a.dir))
		}
	}
	if err != nil {
		return fmt.Errorf("the disks of guest %s cannot be recorded: %w", a.name, err)
	}
	return nil
}

// flush makes QEMU write its cached tables of a disk. At the end of a blockpull, QEMU 7.2 removes the backing file
// from the header without doing that. Until the next flush, only a boot with the old chain finds all the data.
func (a *agent) flush(ctx context.Context, live *definition, target string) error {
	ctx, cancel := context.WithTimeout(ctx, answerLimit)
	defer cancel()
	for _, disk := range writableDisks(live) {
		for _, node := range disk.all("source/privateData/nodenames/nodename") {
			if targetOf(disk) != target || node.attr("type") != "format" {
				continue
			}
			complaint, err := a.virsh(ctx, "qemu-monitor-command", "--hmp", live.uuid, "qemu-io "+node.attr("name")+" flush")
			if complaint != "" { // virsh does not look at the answer.
				err = errors.New(complaint)
			}
			return err
		}
	}
	return fmt.Errorf("%s does not name the format node of disk %s", a.statusFile(), target)
}

// observe reads the files before libvirt's status, so that a file which has just become a disk does not pass for idle.
func (a *agent) observe() (o observation, err error) {
	info, err := os.Stat(a.statusFile())
	if err != nil {
		return o, err
	}
	if o.settled = time.Now().Add(-settleTime); info.ModTime().After(o.settled) {
		o.settled = info.ModTime()
	}
	if o.files, err = survey(a.dir); err != nil {
		return o, err
	}
	data, err := infile.Read(a.statusFile(), infile.State)
	if err != nil {
		return o, err
	}
	if o.status, err = parseXML(string(data)); err == nil {
		o.live, err = parseDefinition(o.status.first("domain").in(string(data)))
	}
	if err != nil {
		return o, fmt.Errorf("%s: %w", a.statusFile(), err)
	}
	if data, err = infile.Read(a.startedFile(), infile.Config); err != nil { // The guest was started by hand.
		data, err = infile.Read(a.file(definitionFile), infile.Config)
	}
	if err != nil {
		return o, err
	}
	if o.started, err = parseDefinition(string(data)); err == nil && o.started.uuid != o.live.uuid {
		err = errors.New("libvirt runs another guest with that name")
	}
	return o, err
}

// gather collects the evidence in a guest's directory. It compares no images.
func gather(dir string) (v evidence, err error) {
	v = evidence{dir: dir, same: func(_, _ layerFile) bool { return false }}
	v.files, err = survey(dir)
	if err == nil {
		v.record, err = readRecord(dir)
	}
	return v, err
}

// current returns the definition for the next boot. With compare, it may read whole disks to remove a doubt.
func (n Node) current(ctx context.Context, def *definition, dir string, compare bool) (*definition, error) {
	v, err := gather(dir)
	if err != nil {
		return nil, v.refusal(def, err.Error())
	}
	if compare {
		v.same = func(a, b layerFile) bool {
			words := []string{"qemu-img", "compare", "-f", cmp.Or(a.format, "raw")}
			if b.format != "" {
				words = append(words, "-F", b.format)
			}
			_, err := n.Run(ctx, append(words, a.path, b.path)...)
			return err == nil
		}
	}
	return v.current(def)
}

// commit makes def the guest's definition, and starts a new record. If it is interrupted, the old record leads to def again.
func (a *agent) commit(def *definition, old record) error {
	lock, err := a.lock("record", 0)
	if err != nil {
		return err
	}
	defer func() { _ = lock.Close() }()
	if data, _ := infile.Read(a.file(definitionFile), infile.Config); string(data) != def.document {
		tmp, err := os.OpenFile(a.file(definitionFile+".new"), os.O_WRONLY|os.O_CREATE|os.O_TRUNC, 0o600)
		if err == nil {
			err = durable.Replace(a.file(definitionFile), tmp, []byte(def.document))
		}
		if err != nil {
			return err
		}
		a.note("INFO: %s now names the disks that guest %s used last", a.file(definitionFile), a.name)
	}
	files, err := survey(a.dir)
	if err != nil {
		return err
	}
	return old.restart(def, files).write(a.dir)
}

// accept records that the disks in domain.xml are the current ones. It changes no image.
func (a *agent) accept(ctx context.Context) error {
	def, err := a.load(ctx, a.dir)
	if err != nil {
		return err
	}
	if d, err := a.state(ctx); err != nil || d.active() {
		return cmp.Or(err, fmt.Errorf(`guest %s is running, so its disks are known; to change them, run "hb stop %[1]s" first`, a.name))
	}
	if err := a.obstacle(ctx, def); err != nil {
		return err
	}
	if err := errors.Join(a.sealStore().Remove(), a.commit(def, record{})); err != nil { // A restore would use the former disks.
		return err
	}
	for _, disk := range writableDisks(def) {
		a.note("INFO: guest %s will boot with %s as disk %s", a.name, top(disk), targetOf(disk))
	}
	return nil
}
