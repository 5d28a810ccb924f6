package install

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"

	"golang.org/x/sys/unix"

	"example.org/classicha.git/tests/drbd/rig"
)

// node is a machine of the campaign or of a recipe. Unlike a booted system it has cables, a /var that can
// fill up, and a power switch. Its /usr is an overlay on that of the image.
type node struct {
	name    string
	number  int // from 1
	dir     string
	image   *system
	network *network

	addresses [managementNet + 1]string // on each segment, or empty if the node has no cable to it
	gateway   string                    // may be empty
	target    string                    // the unit that systemd boots
	disks     map[string]rig.Disk       // by their names in /dev; varDisk is mounted
	volatile  bool                      // A power cut loses what was not flushed to the disks.
	halted    func(reboot bool)         // if set, is called after the node has shut itself down

	pid         atomic.Int64 // of its systemd, or 0 without power
	fenceBroken atomic.Bool  // the device that would fence this node fails

	power  sync.Mutex // guards the fields below, and the node's cables
	pulled [managementNet + 1]bool
	loops  string       // "NAME:MINOR" of each plugged disk, for the boot script
	group  string       // the cgroup of the running node
	varDir *os.File     // keeps /var of a volatile node mounted until the power is cut
	cut    func() error // cuts the power of the running node
}

const varDisk = "sda2"

// nodeRootScript is rootScript with the /usr of the image.
const nodeRootScript = `mount --bind "$ROOT" "$ROOT" && cd "$ROOT" &&
mount -t overlay -o "lowerdir=$IMAGE/usr,upperdir=$ROOT.usr,workdir=$ROOT.work" usr usr && mount --move . / && exec chroot . /bin/sh -c "$BOOT"`

// nodeBootScript waits for the cables before it becomes systemd. The journal is kept outside /var, so that it
// can explain a failure after /var was full.
const nodeBootScript = `set -e
mount -t proc proc /proc; mount -t sysfs sysfs /sys; mount -t cgroup2 cgroup2 /sys/fs/cgroup; mount -t fusectl fusectl /sys/fs/fuse/connections
mount -t tmpfs -o mode=755 dev /dev; mkdir /dev/pts /dev/shm
for d in "null 1 3" "zero 1 5" "full 1 7" "random 1 8" "urandom 1 9" "tty 5 0" "fuse 10 229" "loop-control 10 237"; do set -- $d; mknod -m 666 /dev/$1 c $2 $3; done
[ ! -e /proc/sysrq-trigger ] || mount --bind /dev/null /proc/sysrq-trigger
for d in $LOOPS; do mknod /dev/${d%:*} b 7 ${d#*:}; done
mount -t devpts -o newinstance,ptmxmode=666 pts /dev/pts; ln -s pts/ptmx /dev/ptmx
mount -t tmpfs -o size=32M,mode=755 run /run; mount -t tmpfs tmp /tmp; mount /dev/` + varDisk + ` /var; mount --bind /journal /var/log/journal
cat /proc/sys/kernel/random/uuid >/dev/.boot_id; mount --bind /dev/.boot_id /proc/sys/kernel/random/boot_id
hostname -F /etc/hostname; ip link set lo up
echo >&3; read -r _
exec env -i container=lab PATH=/usr/sbin:/usr/bin:/sbin:/bin /lib/systemd/systemd systemd.unit=$TARGET 3>&- </dev/null`

// switchScript is the power switch. It runs on the host, with the PID of systemd and the cgroup as
// arguments, and kills the machine when its input ends, which also happens if the test dies.
// It keeps the machine's mounts until then: a dying drbdd that had to unmount its own device
// would wait for itself for ever. Aborting the FUSE connections releases the other processes.
const switchScript = `exec 4</proc/$1/mountinfo 5</proc/$1/root/sys/fs/fuse/connections || exit
echo; read -r _
echo 1 >"$2/cgroup.kill"
while read -r _ _ device rest; do
	case $rest in *" - fuse"[.\ ]*) echo 1 >/proc/self/fd/5/${device#*:}/abort ;; esac
done <&4
for _ in $(seq 600); do
	grep -q 'populated 0' "$2/cgroup.events" && exec find "$2" -depth -type d -delete
	sleep 0.05
done
exit 1`

// install copies the image to the node's directory, and adds lines to its /etc/hosts.
func (n *node) install(hosts string) error {
	n.disks = map[string]rig.Disk{}
	return runOutside("sh", "-ec", `mkdir -p "$2" "$2.usr" "$2.work"; cd "$2"; mkdir usr var root journal
		tar -C "$1" --anchored --exclude=./usr --exclude=./var --exclude=./root -cf - . | tar -xf -
		echo $3 >etc/hostname; echo "127.0.1.1 $3" >>etc/hosts; echo "$4" >>etc/hosts`, "sh", n.image.dir, n.root(), n.name, hosts)
}

// addDisk creates a disk with the contents of a file of the image.
func (n *node) addDisk(name, contents string, size int64) error {
	file := filepath.Join(n.dir, name)
	disk, err := rig.NewFileDisk(file, size)
	if err != nil {
		return err
	}
	n.disks[name] = disk
	return runOutside("dd", "if="+n.image.path(contents), "of="+file, "bs=64K", "conv=notrunc,sparse,fsync")
}

// plugDisks gives each disk a loop device, unless the disks have one. The caller holds n.power.
func (n *node) plugDisks() error {
	if n.loops != "" {
		return nil
	}
	for name, disk := range n.disks {
		loop, err := disk.Plug()
		if err != nil {
			return err
		}
		n.loops += fmt.Sprintf(" %s:%d", name, loop)
	}
	return nil
}

// unplugDisks takes the loop devices away. After a power cut, the disks lose their caches.
func (n *node) unplugDisks(cut bool) (err error) {
	if n.varDir != nil {
		// EXT4_IOC_SHUTDOWN with EXT4_GOING_FLAGS_NOLOGFLUSH: the last unmount then writes nothing.
		const shutdown, noLogFlush = 0x8004587d, 2
		if !cut {
			err = unix.Syncfs(int(n.varDir.Fd()))
		}
		err = errors.Join(err, unix.IoctlSetPointerInt(int(n.varDir.Fd()), shutdown, noLogFlush), n.varDir.Close())
	}
	for _, disk := range n.disks {
		err = errors.Join(err, disk.Unplug(cut))
	}
	n.loops, n.varDir = "", nil
	return err
}

func (n *node) root() string { return filepath.Join(n.dir, "root") }

func (n *node) on() bool { return n.pid.Load() != 0 }

var errNoPower = errors.New("no power")

// try runs a command on the node.
func (n *node) try(args ...string) (string, error) {
	pid := n.pid.Load()
	if pid == 0 {
		return "", errNoPower
	}
	return (&booted{pid: int(pid)}).try(args...)
}

// powerOn boots the node unless it runs. It does not wait for any service.
func (n *node) powerOn() error {
	n.power.Lock()
	defer n.power.Unlock()
	if n.on() {
		return nil
	}
	if err := n.plugDisks(); err != nil {
		return err
	}
	group, err := newCgroup()
	if err != nil {
		return err
	}
	defer func() { _ = group.Close() }()
	systemd, proceed, err := n.startBootScript(group)
	if err != nil {
		return errors.Join(err, os.Remove(group.Name()))
	}
	defer func() { _ = proceed.Close() }()
	cut, err := startSwitch(systemd.Process.Pid, group.Name())
	if err != nil {
		_ = proceed.Close()
		return errors.Join(err, systemd.Wait(), os.Remove(group.Name()))
	}
	n.cut, n.group = cut, group.Name()
	n.pid.Store(int64(systemd.Process.Pid))
	go n.reap(systemd)
	if n.volatile {
		if n.varDir, err = os.Open(fmt.Sprintf("/proc/%d/root/var", systemd.Process.Pid)); err != nil {
			return err
		}
	}
	for _, segment := range n.segments() {
		if err := n.addInterface(segment); err != nil {
			return err
		}
	}
	_, err = fmt.Fprintln(proceed)
	return err
}

// reap waits for the end of systemd, and turns the power off if the node has shut itself down.
func (n *node) reap(systemd *exec.Cmd) {
	_ = systemd.Wait()
	n.power.Lock()
	halted := n.halted != nil && n.pid.CompareAndSwap(int64(systemd.Process.Pid), 0)
	if halted {
		_ = n.removeCables() // They may have gone with the node's network namespace.
		_ = errors.Join(n.cut(), n.unplugDisks(false))
	}
	n.power.Unlock()
	if halted {
		// In a PID namespace, reboot(2) ends the first process as if by SIGHUP for a restart.
		status, _ := systemd.ProcessState.Sys().(syscall.WaitStatus)
		n.halted(status.Signal() == syscall.SIGHUP)
	}
}

// newCgroup creates and opens an empty cgroup of version 2.
func newCgroup() (*os.File, error) {
	mounts, err := os.ReadFile("/proc/mounts")
	if err != nil {
		return nil, err
	}
	for line := range strings.Lines(string(mounts)) {
		if f := strings.Fields(line); f[2] == "cgroup2" {
			dir, err := os.MkdirTemp(f[1], "hb-campaign-")
			if err != nil {
				return nil, err
			}
			if err := os.Chmod(dir, 0o755); err != nil {
				return nil, err
			}
			return os.Open(dir)
		}
	}
	return nil, errors.New("systemd needs cgroup v2, which is not mounted")
}

// startBootScript returns when the script waits for a line on proceed.
func (n *node) startBootScript(group *os.File) (cmd *exec.Cmd, proceed io.WriteCloser, err error) {
	console, err := os.Create(filepath.Join(n.dir, "console"))
	if err != nil {
		return nil, nil, err
	}
	defer func() { _ = console.Close() }()
	ready, announce, err := os.Pipe()
	if err != nil {
		return nil, nil, err
	}
	defer func() { _ = ready.Close() }()
	cmd = exec.CommandContext(context.Background(), "/bin/sh", "-c", nodeRootScript)
	cmd.Dir, cmd.Env = "/", slices.Concat(environment, []string{"LOOPS=" + n.loops, "TARGET=" + n.target, "IMAGE=" + n.image.dir, "ROOT=" + n.root(), "BOOT=" + nodeBootScript})
	cmd.Stdout, cmd.Stderr, cmd.ExtraFiles = console, console, []*os.File{announce}
	cmd.SysProcAttr = &syscall.SysProcAttr{
		Setsid: true, UseCgroupFD: true, CgroupFD: int(group.Fd()), Unshareflags: unix.CLONE_NEWNS | unix.CLONE_NEWCGROUP,
		Cloneflags: unix.CLONE_NEWPID | unix.CLONE_NEWNET | unix.CLONE_NEWUTS | unix.CLONE_NEWIPC,
	}
	if proceed, err = cmd.StdinPipe(); err == nil {
		err = cmd.Start()
	}
	_ = announce.Close()
	if err != nil {
		return nil, nil, err
	}
	if _, err := ready.Read(make([]byte, 1)); err != nil {
		err = cmd.Wait()
		text, _ := os.ReadFile(console.Name())
		return nil, nil, fmt.Errorf("boot %s: %w\n%s", n.name, err, text)
	}
	return cmd, proceed, nil
}

// startSwitch starts switchScript. The function that it returns kills the machine and waits for its end.
func startSwitch(systemd int, group string) (func() error, error) {
	cmd := exec.CommandContext(context.Background(), "sh", "-c", switchScript, "sh", strconv.Itoa(systemd), group)
	cmd.SysProcAttr = &syscall.SysProcAttr{Setsid: true} // It must survive the terminal's ^C.
	input, err := cmd.StdinPipe()
	if err != nil {
		return nil, err
	}
	output, err := cmd.StdoutPipe()
	if err != nil {
		return nil, err
	}
	if err := cmd.Start(); err != nil {
		return nil, err
	}
	if _, err := output.Read(make([]byte, 1)); err != nil {
		return nil, fmt.Errorf("start the power switch: %w", cmd.Wait())
	}
	return func() error {
		_ = input.Close()
		if err := cmd.Wait(); err != nil {
			return fmt.Errorf("the processes of %s do not end: %w", group, err)
		}
		return nil
	}, nil
}

// powerOff cuts the power. The cables go first, so that the peer gets no farewell from the node's kernel.
func (n *node) powerOff() error {
	n.power.Lock()
	defer n.power.Unlock()
	if n.pid.Swap(0) == 0 {
		return nil
	}
	err := errors.Join(n.removeCables(), n.cut())
	if n.volatile {
		err = errors.Join(err, n.unplugDisks(true))
	}
	return err
}

func (n *node) removeCables() error {
	var ports string
	for _, segment := range n.segments() {
		ports += " " + n.port(segment)
	}
	return n.network.run("for p in" + ports + "; do ip link set $p down; done; for p in" + ports + "; do ip link del $p; done")
}

// remove cuts the power and releases the disks.
func (n *node) remove() error {
	return errors.Join(n.powerOff(), n.unplugDisks(false))
}

// journal returns what the node has logged, whether it runs or not.
func (n *node) journal(args ...string) string {
	args = append([]string{"--directory", n.root() + "/journal", "--utc", "--output=short-precise"}, args...)
	out, _ := exec.CommandContext(context.Background(), "journalctl", args...).CombinedOutput()
	return string(out)
}
