package modeldisk

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"syscall"
	"time"

	"golang.org/x/sys/unix"
)

// serverEnv turns a copy of this program into the server of a disk. Its value holds the Options.
const serverEnv = "MODELDISK_SERVER"

// The descriptors that the server inherits.
const (
	fuseFD   = 3
	memoryFD = 4
)

func init() {
	options := os.Getenv(serverEnv)
	if options == "" {
		return
	}
	if err := runServer(options); err != nil {
		fmt.Fprintln(os.Stderr, "modeldisk:", err)
		os.Exit(1)
	}
	os.Exit(0)
}

func runServer(options string) error {
	var o Options
	if err := json.Unmarshal([]byte(options), &o); err != nil {
		return err
	}
	mem, err := unix.Mmap(memoryFD, 0, int(o.memorySize()), unix.PROT_READ|unix.PROT_WRITE, unix.MAP_SHARED|unix.MAP_NORESERVE)
	if err != nil {
		return err
	}
	if err := unix.SetNonblock(fuseFD, true); err != nil {
		return err
	}
	s := &server{fd: fuseFD, store: store{o, mem}, channel: channel{Model: o.Model}}
	s.store.populate()
	return s.serve()
}

// Disk is a modelled disk.
type Disk struct {
	Options
	// Memory is the content of the disk, without any delay. Only the part after Folded is meaningful.
	Memory *os.File

	server *exec.Cmd
}

// New makes a disk of zeroes. The caller closes its Memory.
func New(o Options) (*Disk, error) {
	fd, err := unix.MemfdCreate("modeldisk", unix.MFD_CLOEXEC)
	if err != nil {
		return nil, err
	}
	d := &Disk{Options: o, Memory: os.NewFile(uintptr(fd), "modeldisk")}
	if err := d.Memory.Truncate(o.memorySize()); err != nil {
		return nil, errors.Join(err, d.Memory.Close())
	}
	return d, nil
}

// Open starts the server and returns the file that it serves. The file is mounted in dir only during the
// call, so the server ends when the file's last user is gone, even if this program is killed.
func (d *Disk) Open(dir string) (*os.File, error) {
	point, err := os.CreateTemp(dir, "modeldisk-")
	if err != nil {
		return nil, err
	}
	path := point.Name()
	defer func() { _ = os.Remove(path) }()
	if err := point.Close(); err != nil {
		return nil, err
	}
	fd, err := unix.Open("/dev/fuse", unix.O_RDWR|unix.O_CLOEXEC, 0)
	if err != nil {
		return nil, fmt.Errorf("open /dev/fuse: %w", err)
	}
	fuse := os.NewFile(uintptr(fd), "/dev/fuse")
	err = unix.Mount("modeldisk", path, "fuse.modeldisk", 0, fmt.Sprintf("fd=%d,rootmode=100600,user_id=0,group_id=0", fd))
	if err == nil {
		defer func() { _ = unix.Unmount(path, unix.MNT_DETACH) }()
		err = d.startServer(fuse)
	}
	if err := errors.Join(err, fuse.Close()); err != nil {
		return nil, fmt.Errorf("mount a modelled disk: %w", err)
	}
	f, err := os.OpenFile(path, os.O_RDWR, 0)
	if err == nil {
		_, err = f.Stat() // The kernel learns the size.
	}
	return f, err
}

func (d *Disk) startServer(fuse *os.File) error {
	options, err := json.Marshal(d.Options)
	if err != nil {
		return err
	}
	cmd := exec.Command("/proc/self/exe")
	cmd.Args[0] = "modeldisk"
	cmd.Env = []string{serverEnv + "=" + string(options)}
	cmd.ExtraFiles, cmd.Stderr = []*os.File{fuse, d.Memory}, os.Stderr
	// Ctrl-C must not take the disk from its users. A new session would also give the server another
	// share of the CPUs than they have, where the kernel schedules by session (sched_autogroup_enabled).
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	if err := cmd.Start(); err != nil {
		return err
	}
	d.server = cmd
	return nil
}

// Wait waits for the end of the server after the file was closed. It kills a server whose file stays in use.
func (d *Disk) Wait() error {
	if d.server == nil {
		return nil
	}
	server := d.server
	d.server = nil
	defer time.AfterFunc(5*time.Second, func() { _ = server.Process.Kill() }).Stop()
	if err := server.Wait(); err != nil {
		return fmt.Errorf("the server of a modelled disk: %w", err)
	}
	return nil
}

// Digest is a checksum of all writes to the folded part so far, with their offsets but without their order.
func (d *Disk) Digest() (uint64, error) {
	var p [8]byte
	_, err := d.Memory.ReadAt(p[:], d.Size)
	return native.Uint64(p[:]), err
}
