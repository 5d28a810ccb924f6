package ublk

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"example.org/classicha.git/drbdd/blockdev"
	"example.org/classicha.git/drbdd/blockdev/disk"
	"example.org/classicha.git/drbdd/blockdev/uring"
)

// slow keeps each request for a while before and after it is carried out, so that a kill always
// meets some that are not done and some that are done and not answered.
type slow struct{ *disk.Disk }

func (s slow) Submit(r *blockdev.Request) {
	time.AfterFunc(10*time.Millisecond, func() {
		in := &blockdev.Request{ID: r.ID, Op: r.Op, Flags: r.Flags, Off: r.Off, Len: r.Len, Data: r.Data}
		in.Done = func(_ *blockdev.Request, err error) {
			time.AfterFunc(10*time.Millisecond, func() { r.Complete(err) })
		}
		in.Start()
		s.Disk.Submit(in)
	})
}

// server is the daemon of these tests, a process of its own: a disk behind a device. It attaches, or goes on where
// its predecessor was. A line on its input ends it: "close", "handover", or a device to flush.
func server(args []string) int {
	err := func() error {
		name, image, fast := args[0], args[1], args[2] == "fast"
		ring, err := uring.Start(uring.Options{})
		if err != nil {
			return err
		}
		// What the predecessor had under way when it was killed must not come after what we write.
		back, err := disk.Open(image, disk.Options{Ring: ring, Lock: true, Patience: 30 * time.Second})
		if err != nil {
			return err
		}
		opt := Options{
			Name: name, File: filepath.Join(base, name), Node: filepath.Join(base, name+".node"), Ring: ring,
			Log: func(f string, a ...any) { fmt.Fprintf(os.Stderr, f+"\n", a...) },
		}
		ctx := context.Background() // the test decides how long a server lives
		var b blockdev.Backend = slow{back}
		if fast {
			b = back
		}
		if args[2] == "hanging" {
			b = hanging{back}
		}
		var d *Device
		if Left(opt.File) {
			d, err = Resume(ctx, b, opt)
		} else {
			d, err = Attach(b, opt)
		}
		if err != nil {
			return err
		}
		fmt.Println("ready", d.Kernel())
		word, err := bufio.NewReader(os.Stdin).ReadString('\n')
		if err != nil {
			return err
		}
		switch {
		case word == "handover\n":
			err = d.Handover(ctx)
		case strings.HasPrefix(word, "/dev/"):
			err = syncDevice(strings.TrimSpace(word))
		default:
			err = d.Close(ctx)
		}
		if err == nil {
			err = back.Close()
		}
		return err
	}()
	if err != nil {
		fmt.Println("error:", err)
		return 1
	}
	return 0
}

// daemon is a running server.
type daemon struct {
	cmd    *exec.Cmd
	in     io.WriteCloser
	out    *bufio.Reader
	device string
}

func serverCommand(args ...string) *exec.Cmd {
	cmd := exec.Command("/proc/self/exe", args...)
	cmd.Env = append(os.Environ(), "UBLK_TEST_SERVER=1")
	cmd.Stderr = os.Stderr
	return cmd
}

func startDaemon(t *testing.T, name, image, speed string) *daemon {
	t.Helper()
	d := &daemon{cmd: serverCommand(name, image, speed)}
	var err error
	if d.in, err = d.cmd.StdinPipe(); err != nil {
		t.Fatal(err)
	}
	out, err := d.cmd.StdoutPipe()
	if err != nil {
		t.Fatal(err)
	}
	d.out = bufio.NewReader(out)
	if err := d.cmd.Start(); err != nil {
		t.Fatal(err)
	}
	line, err := d.out.ReadString('\n')
	if _, e := fmt.Sscanf(line, "ready %s", &d.device); e != nil {
		d.kill()
		t.Fatalf("the server says %q, %v", line, err)
	}
	return d
}

// kill is kill -9.
func (d *daemon) kill() {
	_ = d.cmd.Process.Kill()
	_ = d.cmd.Wait()
}

// end asks it to end in order and returns what it complains about.
func (d *daemon) end(how string) string {
	_, _ = io.WriteString(d.in, how+"\n")
	line, _ := io.ReadAll(d.out)
	_ = d.cmd.Wait()
	return string(line)
}

func newImage(t *testing.T, size int64) string {
	t.Helper()
	name := filepath.Join(t.TempDir(), "image")
	if err := errors.Join(os.WriteFile(name, nil, 0o600), os.Truncate(name, size)); err != nil {
		t.Fatal(err)
	}
	return name
}

// TestKilledUnderFio: fio writes with checksums and reads them back while the server is killed
// again and again. Not one error may reach it (block-device 6).
func TestKilledUnderFio(t *testing.T) {
	t.Run("slow", func(t *testing.T) {
		killUnderFio(t, "slow", "--bsrange=4k-32k", "--io_size=24m", "--rate=1m", "--fsync=64")
	})
	t.Run("fast", func(t *testing.T) {
		killUnderFio(t, "fast", "--bsrange=4k-256k", "--time_based", "--runtime=20", "--verify_backlog=64")
	})
}

func killUnderFio(t *testing.T, speed string, job ...string) {
	needDevices(t)
	if _, err := exec.LookPath("fio"); err != nil {
		t.Skip("fio is not installed (Debian: fio)")
	}
	const kills = 5
	image := newImage(t, 32<<20)
	d := startDaemon(t, "killed", image, speed)
	node, device := filepath.Join(base, "killed.node"), d.device
	fio := exec.Command("fio", append([]string{
		"--name=verify", "--filename=" + node, "--size=32m", "--rw=randwrite", "--ioengine=libaio", "--direct=1", "--iodepth=16",
		"--verify=crc32c", "--do_verify=1", "--verify_fatal=1", "--verify_async=0", "--randseed=7",
	}, job...)...)
	var out strings.Builder
	fio.Stdout, fio.Stderr = &out, &out
	fio.Dir = t.TempDir()
	if err := fio.Start(); err != nil {
		t.Fatal(err)
	}
	over := make(chan error, 1)
	go func() { over <- fio.Wait() }()
	killed := 0
	var err error
	running := true
	for running && killed < kills {
		select {
		case err = <-over:
			running = false
			if killed < 2 {
				t.Errorf("fio ended after %d kills", killed)
			}
		case <-time.After(time.Duration(1500+370*killed) * time.Millisecond):
			d.kill()
			killed++
			// One is killed while it takes the device over, wherever it is then.
			early := &daemon{cmd: serverCommand("killed", image, speed)}
			if err := early.cmd.Start(); err != nil {
				t.Fatal(err)
			}
			time.Sleep(time.Duration(killed*killed*40) * time.Millisecond)
			early.kill()
			d = startDaemon(t, "killed", image, speed)
			if d.device != device {
				t.Errorf("the successor has %s, not %s", d.device, device)
			}
		}
	}
	// A slow machine takes its time; a request that is lost shows as no I/O at all.
	for last, since := "", time.Now(); running; {
		select {
		case err = <-over:
			running = false
		case <-time.After(time.Second):
			now := ended(device)
			if now != last {
				last, since = now, time.Now()
			} else if time.Since(since) > time.Minute {
				t.Errorf("fio hangs: %s", now)
				_ = fio.Process.Kill()
				d.kill()
				_ = errors.Join(stop(kernel{}, deviceNumber(device)), remove(kernel{}, deviceNumber(device)))
				err, running = <-over, false
			}
		}
	}
	if err != nil || !strings.Contains(out.String(), "err= 0") {
		t.Errorf("fio: %v\n%s", err, out.String())
	}
	t.Logf("%d kills; fio: %s", killed, firstLine(out.String(), "err="))
	if s := d.end("close"); s != "" {
		t.Errorf("close after %d kills: %s", killed, s)
	}
	if _, err := os.Open(node); !errors.Is(err, unix.ENXIO) {
		t.Errorf("open after close: %v, want no such device", err)
	}
}

// ended is how many reads and writes of a device have.
func ended(device string) string {
	b, _ := os.ReadFile("/sys/block/" + filepath.Base(device) + "/stat")
	if f := strings.Fields(string(b)); len(f) > 4 {
		return f[0] + " reads, " + f[4] + " writes"
	}
	return ""
}

func deviceNumber(device string) (n uint32) {
	_, _ = fmt.Sscanf(device, "/dev/ublkb%d", &n)
	return n
}

func firstLine(text, with string) string {
	for line := range strings.Lines(text) {
		if strings.Contains(line, with) {
			return strings.TrimSpace(line)
		}
	}
	return ""
}

// TestFileSystemOutlivesServers: a mounted ext4 is written while servers are killed and
// hand over in order; it stays writable, keeps everything, and fsck is content.
func TestFileSystemOutlivesServers(t *testing.T) {
	needDevices(t)
	for _, p := range []string{"mkfs.ext4", "e2fsck"} {
		if _, err := exec.LookPath(p); err != nil {
			t.Skipf("%s is not installed (Debian: e2fsprogs)", p)
		}
	}
	image := newImage(t, 48<<20)
	d := startDaemon(t, "fs", image, "slow")
	node, dir := filepath.Join(base, "fs.node"), filepath.Join(base, "fs.dir")
	defer func() {
		_ = unix.Unmount(dir, unix.MNT_DETACH)
		d.end("close")
	}()
	if b, err := exec.Command("mkfs.ext4", "-q", "-F", node).CombinedOutput(); err != nil {
		t.Fatalf("mkfs: %v %s", err, b)
	}
	if err := os.Mkdir(dir, 0o700); err != nil {
		t.Fatal(err)
	}
	if err := unix.Mount(node, dir, "ext4", 0, "errors=remount-ro"); err != nil {
		t.Fatal(err)
	}
	content := func(i int) []byte { return []byte(strings.Repeat(fmt.Sprintf("file %d\n", i), 500)) }
	var written atomic.Int32
	stop, done := make(chan struct{}), make(chan error, 1)
	go func() {
		done <- func() error {
			for i := 0; ; i++ {
				select {
				case <-stop:
					return nil
				case <-time.After(5 * time.Millisecond):
				}
				f, err := os.Create(filepath.Join(dir, fmt.Sprint(i)))
				if err == nil {
					_, err = f.Write(content(i))
					err = errors.Join(err, f.Sync(), f.Close())
				}
				if err != nil {
					return err
				}
				written.Add(1)
			}
		}()
	}()
	more := func() { // each server has to serve
		for n, end := written.Load(), time.Now().Add(time.Minute); written.Load() == n && time.Now().Before(end); {
			time.Sleep(5 * time.Millisecond)
		}
	}
	for i := range 5 {
		more()
		time.Sleep(200 * time.Millisecond)
		if i%2 == 0 {
			d.kill()
		} else if s := d.end("handover"); s != "" {
			t.Errorf("handover %d: %s", i, s)
		}
		time.Sleep(300 * time.Millisecond) // nobody serves
		d = startDaemon(t, "fs", image, "slow")
	}
	more()
	close(stop)
	if err := <-done; err != nil {
		t.Errorf("after %d files: %v", written.Load(), err)
	}
	files := int(written.Load())
	t.Logf("%d files, 3 kills, 2 hand-overs", files)
	if err := unix.Unmount(dir, 0); err != nil {
		t.Fatal(err)
	}
	if b, err := exec.Command("e2fsck", "-fn", node).CombinedOutput(); err != nil {
		t.Errorf("e2fsck: %v %s", err, b)
	}
	if err := unix.Mount(node, dir, "ext4", unix.MS_RDONLY, ""); err != nil {
		t.Fatal(err)
	}
	for i := range files {
		if b, err := os.ReadFile(filepath.Join(dir, fmt.Sprint(i))); err != nil || string(b) != string(content(i)) {
			t.Fatalf("file %d of %d: %d bytes, %v", i, files, len(b), err)
		}
	}
}
