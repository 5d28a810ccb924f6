package vm

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"time"

	"golang.org/x/sys/unix"

	"example.org/classicha.git/heartbeatd/node/resource"
	"example.org/classicha.git/internal/mounts"
)

// load reads the definition in a guest's directory.
func (n Node) load(ctx context.Context, dir string) (*definition, error) {
	file := filepath.Join(dir, definitionFile)
	if !filepath.IsAbs(dir) {
		return nil, fmt.Errorf("%q is not an absolute path; write VirtualMachine::%s, for example", dir, Dir("web"))
	}
	d, err := n.read(ctx, file)
	if errors.Is(err, errNoDefinition) {
		return nil, fmt.Errorf(`%w; the mirror must be mounted first, and "hb add vm NAME" puts a guest on it`, err)
	} else if err == nil && d.name != filepath.Base(dir) {
		return nil, fmt.Errorf("%s: the guest is called %s, but must have the name of its directory", file, d.name)
	}
	return d, err
}

func (a *agent) start(ctx context.Context) error {
	def, err := a.load(ctx, a.dir)
	if err != nil {
		return err
	}
	d, err := a.await(ctx)
	switch {
	case err != nil:
		return err
	case d.active() && !d.broken() && mayExist(a.startedFile()):
		return nil
	case d.uuid != "" && d.uuid != def.uuid:
		return fmt.Errorf("libvirt on %s has another guest with the name %s; rename it with virsh domrename", a.Name, a.name)
	}
	if err := a.track(ctx); err != nil {
		return err
	}
	// A refusal comes before the saved state is touched, so that the peer can still restore it.
	// A saved state names its own disks, so a doubt about them only prevents a boot.
	current, doubt := a.current(ctx, def, a.dir, true)
	if doubt == nil {
		def = current
	} else if a.checkSeal() != nil {
		return doubt
	}
	if err := a.obstacle(ctx, def); err != nil {
		return err
	}
	if d.uuid != "" {
		if err := errors.Join(a.end(ctx, d, a.limit/2), a.forget(ctx)); err != nil {
			return err
		}
	}
	if err := os.MkdirAll(filepath.Dir(a.startedFile()), 0o755); err != nil { //nolint:gosec // Other resource scripts share the directory.
		return err
	}
	_ = os.Remove(a.file(reserveFile))
	defer a.reserve()
	if err := errors.Join(os.WriteFile(a.startedFile(), []byte(def.keepingTPM()), 0o600), os.WriteFile(a.bootingFile(), []byte("\n"), 0o600), a.mountTPM(def)); err != nil {
		return err
	}
	usable, err := a.unseal()
	if err == nil && doubt == nil {
		old, _ := readRecord(a.dir)
		err = a.commit(def, old)
	}
	if err != nil {
		return err
	}
	// At a shutdown, systemd stops the guest's scope after this target, and so after heartbeat, but only if it is active.
	_, _ = a.Run(ctx, "systemctl", "start", "--no-block", "virt-guest-shutdown.target")
	if err := a.startWatcher(ctx); err != nil {
		a.note("WARN: %s", oneLine(err))
	}
	if err := a.restoreOrBoot(ctx, def, usable, doubt); err != nil {
		return err
	}
	if err := a.track(ctx); err != nil {
		a.note("WARN: %s", oneLine(err))
	}
	return a.writeThrough(def)
}

// obstacle returns the first reason why this node cannot start the guest.
func (a *agent) obstacle(ctx context.Context, def *definition) error {
	for _, p := range slices.Concat(def.problems(a.dir), a.missingDisks(ctx, def, a.dir), a.missingNetworks(ctx, def)) {
		if p.Severity == Obstacle {
			return p
		}
	}
	return nil
}

// reserve keeps some space for the next start. libvirt sets attributes on each image, and fails if the file system is full.
func (a *agent) reserve() {
	if f, err := os.OpenFile(a.file(reserveFile), os.O_WRONLY|os.O_CREATE, 0o600); err == nil {
		_ = unix.Fallocate(int(f.Fd()), 0, 0, 4<<20) // On a full file system, it keeps what it could get.
		_, _ = f.Sync(), f.Close()
	}
}

// restoreOrBoot restores a usable saved state. Otherwise it boots the guest, unless there is a doubt about its disks.
func (a *agent) restoreOrBoot(ctx context.Context, def *definition, usable bool, doubt error) (err error) {
	for _, i := range def.images() {
		// libvirt counts the users of an image here. After a power cut, the count would keep it from changing the owner.
		for _, name := range []string{"dac", "ref_dac", "timestamp_dac", "selinux", "ref_selinux", "timestamp_selinux"} {
			if within(i.path, a.dir) {
				_ = unix.Removexattr(i.path, labelPrefix+name)
			}
		}
	}
	if usable {
		if _, err = a.virsh(ctx, "restore", "--running", a.file(memoryFile)); err != nil {
			a.note("WARN: the saved state of guest %s cannot be restored: %v", a.name, err)
		}
	}
	_ = os.Remove(a.file(memoryFile)) // Without its seal, the file only takes up space.
	if usable && err == nil {
		a.note("INFO: guest %s was restored from its saved state", a.name)
		ctx, cancel := context.WithTimeout(ctx, 3*time.Second)
		defer cancel()
		_, _ = a.virsh(ctx, "domtime", "--now", def.uuid) // The guest's clock was stopped. This needs the guest agent.
		return nil
	}
	if doubt != nil {
		return doubt
	}
	if _, err = a.virsh(ctx, "create", a.startedFile()); err == nil {
		a.note("INFO: guest %s is booting", a.name)
		// QEMU does this by itself only after a restore. A silent guest would leave the switches with the port of the peer.
		_, _ = a.virsh(ctx, "qemu-monitor-command", "--hmp", def.uuid, "announce_self")
	}
	return err
}

// tpmMount is where libvirt 9 insists on keeping the TPM state.
func (a *agent) tpmMount(def *definition) (dir string, mounted bool) {
	dir = resource.RealPath(a.root+libvirtState) + "/swtpm/" + def.uuid
	table, _ := mounts.Read(mounts.Self)
	return dir, slices.ContainsFunc(table, func(m *mounts.Mount) bool { return m.Mountpoint == dir })
}

// mountTPM uses a bind mount, because AppArmor would not let swtpm follow a symbolic link.
func (a *agent) mountTPM(def *definition) error {
	target, mounted := a.tpmMount(def)
	if mounted || def.tpm().attr("type") != "emulator" {
		return nil
	}
	for _, dir := range []string{a.file(tpmDir), target} {
		if err := os.MkdirAll(dir, 0o711); err != nil { //nolint:gosec // swtpm must reach its own directory inside.
			return err
		}
	}
	return os.NewSyscallError("mount "+target, unix.Mount(a.file(tpmDir), target, "", unix.MS_BIND, ""))
}

// writeThrough makes all writes to the NVRAM and the TPM state synchronous, as "chattr +S" does. The guest takes them
// for durable, but neither QEMU nor swtpm flushes them. New files inherit the flag from their directory.
func (a *agent) writeThrough(def *definition) error {
	const syncFlag = 0x8 // FS_SYNC_FL
	for _, file := range a.stateFiles(def, func(i image) bool { return i.what == nvramLabel }) {
		f, err := os.Open(filepath.Clean(file))
		if errors.Is(err, fs.ErrNotExist) { // swtpm replaces its files.
			continue
		} else if err != nil {
			return err
		}
		flags, err := unix.IoctlGetUint32(int(f.Fd()), unix.FS_IOC_GETFLAGS)
		if err == nil {
			err = unix.IoctlSetPointerInt(int(f.Fd()), unix.FS_IOC_SETFLAGS, int(flags|syncFlag))
		}
		if err := errors.Join(err, f.Sync(), f.Close()); err != nil {
			a.note("WARN: a power cut may lose the last changes to %s: %v", file, err)
		}
	}
	return nil
}

// stateFiles returns the chosen images, and the files and directories of the TPM state.
func (a *agent) stateFiles(def *definition, chosen func(image) bool) (files []string) {
	for _, i := range def.images() {
		if chosen(i) {
			files = append(files, i.path)
		}
	}
	_ = filepath.WalkDir(a.file(tpmDir), func(path string, _ fs.DirEntry, err error) error {
		if err == nil {
			files = append(files, path)
		}
		return nil
	})
	return files
}
