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

// node is a machine of the campaign. Unlike a booted system it has cables, a /var that can fill up,
// and a power switch. It shares /usr with the image, read-only.
type node struct {
	name    string
	number  int // 1 or 2
	dir     string
	image   *system
	network *network
	disks   []rig.Disk
	loops   []string // variables for the boot script

	pid         atomic.Int64 // of its systemd, or 0 without power
	fenceBroken atomic.Bool  // the device that would fence this node fails

	power  sync.Mutex // guards the fields below, and the node's cables
	pulled [managementNet + 1]bool
	cut    func() error // cuts the power of the running node
}

// nodeRootScript is rootScript with the /usr of the image.
const nodeRootScript = `mount --bind "$ROOT" "$ROOT" && cd "$ROOT" && mount --bind -o ro "$IMAGE/usr" usr && mount --move . / && exec chroot . /bin/sh -c "$BOOT"`

// nodeBootScript waits for the cables before it becomes systemd. The journal is kept outside /var, so that it
// can explain a failure after /var was full.
const nodeBootScript = `set -e
mount -t proc proc /proc; mount -t sysfs sysfs /sys; mount -t cgroup2 cgroup2 /sys/fs/cgroup; mount -t fusectl fusectl /sys/fs/fuse/connections
mount -t tmpfs -o mode=755 dev /dev; mkdir /dev/pts /dev/shm
for d in "null 1 3" "zero 1 5" "full 1 7" "random 1 8" "urandom 1 9" "tty 5 0" "fuse 10 229" "loop-control 10 237"; do set -- $d; mknod -m 666 /dev/$1 c $2 $3; done
[ ! -e /proc/sysrq-trigger ] || mount --bind /dev/null /proc/sysrq-trigger
mknod /dev/sda1 b 7 $LOOP_data; mknod /dev/sda2 b 7 $LOOP_var
mount -t devpts -o newinstance,ptmxmode=666 pts /dev/pts; ln -s pts/ptmx /dev/ptmx
mount -t tmpfs -o size=32M,mode=755 run /run; mount -t tmpfs tmp /tmp; mount /dev/sda2 /var; mount --bind /journal /var/log/journal
hostname -F /etc/hostname; ip link set lo up
echo >&3; read -r _
exec env -i container=lab PATH=/usr/sbin:/usr/bin:/sbin:/bin /lib/systemd/systemd systemd.unit=multi-user.target 3>&- </dev/null`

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

// install copies the image to the node's directory and creates its disks.
func (n *node) install() error {
	err := runOutside("sh", "-ec", `mkdir -p "$2"; cd "$2"; mkdir usr var root journal
		tar -C "$1" --anchored --exclude=./usr --exclude=./var --exclude=./root -cf - . | tar -xf -
		echo $3 >etc/hostname; echo "$4 outside" >>etc/hosts; echo "127.0.1.1 $3" >>etc/hosts`, "sh", n.image.dir, n.root(), n.name, n.outside())
	if err != nil {
		return err
	}
	for _, name := range []string{"data", "var"} {
		file := filepath.Join(n.dir, name)
		disk, err := rig.NewFileDisk(file, dataSize)
		if err != nil {
			return err
		}
		if err := runOutside("dd", "if="+n.image.path("/root/"+name+".img"), "of="+file, "bs=1M", "conv=notrunc,sparse,fsync"); err != nil {
			return err
		}
		loop, err := disk.Plug()
		if err != nil {
			return err
		}
		n.disks, n.loops = append(n.disks, disk), append(n.loops, fmt.Sprintf("LOOP_%s=%d", name, loop))
	}
	return nil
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
	cut, err := startSwitch(systemd, group.Name())
	if err != nil {
		_ = proceed.Close()
		return errors.Join(err, systemd.Wait(), os.Remove(group.Name()))
	}
	n.cut = cut
	n.pid.Store(int64(systemd.Process.Pid))
	for segment := range n.pulled {
		if err := n.addInterface(segment); err != nil {
			return err
		}
	}
	_, err = fmt.Fprintln(proceed)
	return err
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
	cmd.Dir, cmd.Env = "/", slices.Concat(environment, n.loops, []string{"IMAGE=" + n.image.dir, "ROOT=" + n.root(), "BOOT=" + nodeBootScript})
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
func startSwitch(systemd *exec.Cmd, group string) (func() error, error) {
	cmd := exec.CommandContext(context.Background(), "sh", "-c", switchScript, "sh", strconv.Itoa(systemd.Process.Pid), group)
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
		_ = systemd.Wait() // It was killed.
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
	var ports string
	for segment := range n.pulled {
		ports += " " + n.port(segment)
	}
	return errors.Join(n.network.run("for p in"+ports+"; do ip link set $p down; done; for p in"+ports+"; do ip link del $p; done"), n.cut())
}

// remove cuts the power and releases the disks.
func (n *node) remove() error {
	err := n.powerOff()
	for _, disk := range n.disks {
		err = errors.Join(err, disk.Unplug(false))
	}
	return err
}
