package ublk

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"example.org/classicha.git/drbdd/blockdev"
	"example.org/classicha.git/drbdd/blockdev/blocktest"
	"example.org/classicha.git/drbdd/blockdev/uring"
)

// fake is a driver without devices: it knows which there would be.
type fake struct {
	devs  map[uint32]*info
	flags uint64
	fails map[uint32][]error // what the next commands of a kind answer
	did   []string
}

var names = map[uint32]string{
	cmdAdd: "add", cmdSetParams: "parameters", cmdStart: "start", cmdStop: "stop", cmdDelete: "delete", cmdDeleteLater: "delete",
	cmdStartRecovery: "begin recovery", cmdEndRecovery: "end recovery", cmdSize: "size", cmdServe: "serve",
	cmdTryStop: "try to stop", cmdClaim: "claim",
}

// cmdServe stands for the beginning of service among the commands.
const cmdServe = 1

// cmdClaim stands for an exclusive open.
const cmdClaim = 2

func newFake() *fake {
	return &fake{devs: map[uint32]*info{}, flags: needed, fails: map[uint32][]error{}}
}

func (f *fake) do(command uint32, c ctrl, buf []byte, _ time.Duration) error {
	if name := names[command]; name != "" {
		f.did = append(f.did, name)
	}
	if e := f.fails[command]; len(e) > 0 {
		f.fails[command] = e[1:]
		if e[0] != nil {
			return e[0]
		}
	}
	if command == cmdAdd {
		i, err := parseInfo(buf)
		for i.dev = 0; f.devs[i.dev] != nil; i.dev++ {
		}
		i.flags &= f.flags
		f.devs[i.dev] = &i
		copy(buf, i.put())
		return err
	}
	if command == cmdFeatures {
		ne.PutUint64(buf, f.flags)
		return nil
	}
	d := f.devs[c.dev]
	if d == nil {
		return unix.ENODEV
	}
	switch command {
	case cmdInfo:
		copy(buf, d.put())
	case cmdStart, cmdEndRecovery:
		d.state, d.server = live, int32(c.data)
	case cmdStop, cmdTryStop:
		d.state = dead
	case cmdDelete, cmdDeleteLater:
		delete(f.devs, c.dev)
	case cmdGetParams:
		ne.PutUint32(buf[4:], paramsNumber)
		ne.PutUint32(buf[68:], 1147) // no driver has it
		ne.PutUint32(buf[72:], c.dev)
	}
	return nil
}

func (f *fake) all() (devs []uint32) {
	for n := range f.devs {
		devs = append(devs, n)
	}
	slices.Sort(devs)
	return devs
}

func (f *fake) serve(*Device, info) error { return f.do(cmdServe, ctrl{}, nil, 0) }

func (f *fake) claim(_ context.Context, dev uint32) error {
	return f.do(cmdClaim, ctrl{dev: dev}, nil, 0)
}

// fakeOptions are those of devices whose nodes are in a directory of the test.
func fakeOptions(t *testing.T) Options {
	if os.Geteuid() != 0 {
		t.Skip("needs root: block device nodes")
	}
	dir := t.TempDir()
	was := devDir
	devDir = dir
	t.Cleanup(func() { devDir = was })
	if err := os.Mkdir(dir+"/run", 0o700); err != nil {
		t.Fatal(err)
	}
	return Options{Name: "drbd0", File: dir + "/run/drbd0", Node: dir + "/drbd0", Ring: new(uring.Thread), Log: t.Logf}
}

// leftBehind lists what is there besides the node that cannot be opened.
func leftBehind(t *testing.T, f *fake, opt Options) (what []string) {
	t.Helper()
	for _, n := range f.all() {
		what = append(what, blockPath(n))
	}
	files, _ := filepath.Glob(filepath.Dir(opt.File) + "/*")
	nodes, _ := filepath.Glob(devDir + "/ublk*")
	if _, err := os.Open(opt.Node); err != nil && !errors.Is(err, unix.ENXIO) && !errors.Is(err, unix.ENOENT) {
		t.Error(err)
	}
	return slices.Concat(what, files, nodes)
}

// TestNothingHalfMade: whatever step of a new device fails, nothing is left of it.
func TestNothingHalfMade(t *testing.T) {
	order := []uint32{cmdAdd, cmdSetParams, cmdServe, cmdStart, cmdGetParams}
	m := blocktest.NewMem(1 << 20)
	defer m.Close()
	for _, step := range order {
		opt, f := fakeOptions(t), newFake()
		f.fails[step] = []error{unix.EPERM}
		if _, err := attach(f, m, opt); !errors.Is(err, unix.EPERM) {
			t.Errorf("%s fails: %v", names[step], err)
		}
		if l := leftBehind(t, f, opt); len(l) != 0 {
			t.Errorf("%s fails: %v is left", names[step], l)
		}
	}
	opt, f := fakeOptions(t), newFake()
	f.flags = featIoctl
	if _, err := attach(f, m, opt); !errors.Is(err, errOld) || len(leftBehind(t, f, opt)) != 0 {
		t.Errorf("an old driver: %v, left %v", err, leftBehind(t, f, opt))
	}
	opt, f = fakeOptions(t), newFake()
	d, err := attach(f, m, opt)
	if err != nil {
		t.Fatal(err)
	}
	if want := []string{"add", "parameters", "serve", "start"}; !slices.Equal(f.did, want) {
		t.Errorf("%q, want %q", f.did, want)
	}
	if _, err := attach(f, m, opt); err == nil || !strings.Contains(err.Error(), "served by another process") {
		t.Errorf("a second server at the same place: %v", err)
	}
	if note, _ := os.ReadFile(notePath(opt.File, d.dev)); string(note) != "drbd0\n" {
		t.Errorf("udev reads %q", note)
	}
	if err := d.Abort(t.Context()); err != nil || len(leftBehind(t, f, opt)) != 0 {
		t.Errorf("abort: %v, left %v", err, leftBehind(t, f, opt))
	}
}

// TestRecovery is how a successor goes on, whatever state its predecessor left.
func TestRecovery(t *testing.T) {
	m := blocktest.NewMem(1 << 20)
	defer m.Close()
	goesOn := []string{"begin recovery", "serve", "end recovery"}
	for _, c := range []struct {
		what  string
		fails map[uint32][]error
		did   []string
		err   error
		left  int // devices
	}{
		{"it is gone", nil, goesOn, nil, 1},
		{"it is ending", map[uint32][]error{cmdStartRecovery: {unix.EBUSY, unix.EBUSY, nil}}, slices.Concat(goesOn[:1], goesOn[:1], goesOn), nil, 1},
		{"another began to go on, and died", map[uint32][]error{cmdStartRecovery: {unix.EINVAL}}, goesOn, nil, 1},
		{"another began to go on, and is ending", map[uint32][]error{cmdStartRecovery: {unix.EINVAL, unix.EINVAL}, cmdServe: {unix.EBUSY}}, slices.Concat(goesOn[:2], goesOn), nil, 1},
		{"its tags cannot be had", map[uint32][]error{cmdServe: {unix.EINVAL}}, goesOn[:2], unix.EINVAL, 1},
		{"the device was removed meanwhile", map[uint32][]error{cmdStartRecovery: {unix.ENODEV}}, goesOn[:1], unix.ENODEV, 1},
	} {
		opt, f := fakeOptions(t), newFake()
		f.devs[0] = &info{dev: 0, state: quiesced, mark: 7}
		f.devs[3] = &info{dev: 3, state: quiesced, server: 99, depth: depth, mark: markOf(opt.File)}
		if !left(f, opt.File) {
			t.Fatalf("%s: the device is not found", c.what)
		}
		if c.fails != nil {
			f.fails = c.fails
		}
		d, err := resume(t.Context(), f, m, opt)
		if !errors.Is(err, c.err) || err == nil != (c.err == nil) || !slices.Equal(f.did, c.did) {
			t.Errorf("%s: %v after %q, want %v after %q", c.what, err, f.did, c.err, c.did)
		}
		if err == nil {
			if d.dev != 3 || f.devs[3].state != live || f.devs[3].server != int32(os.Getpid()) {
				t.Errorf("%s: device %d, %+v", c.what, d.dev, f.devs[3])
			}
		}
		if f.devs[0] == nil || f.devs[0].state != quiesced {
			t.Errorf("%s: somebody else's device is %+v", c.what, f.devs[0])
		}
	}
}

// TestTakenForOurs: a device with our mark that was removed, and is open still, hides none that is served.
func TestTakenForOurs(t *testing.T) {
	f := newFake()
	f.devs[0] = &info{dev: 0, state: live, mark: 5}
	f.devs[1] = &info{dev: 1, state: dead, mark: markOf("/run/drbdd/drbd0")}
	if i, ok := find(f, markOf("/run/drbdd/drbd0")); !ok || i.dev != 1 || left(f, "/run/drbdd/drbd0") {
		t.Errorf("%+v, %v", i, ok)
	}
	f.devs[2] = &info{dev: 2, state: quiesced, mark: markOf("/run/drbdd/drbd0")}
	if i, ok := find(f, markOf("/run/drbdd/drbd0")); !ok || i.dev != 2 || !left(f, "/run/drbdd/drbd0") {
		t.Errorf("%+v, %v", i, ok)
	}
	if left(f, "/run/drbdd/drbd1") || left(f, "/srv/drbdd/drbd0") {
		t.Error("a device of another name, or of another drbdd")
	}
}

// TestResize: where the kernel cannot, the error says what to do.
func TestResize(t *testing.T) {
	m := blocktest.NewMem(1 << 20)
	defer m.Close()
	opt, f := fakeOptions(t), newFake()
	d, err := attach(f, m, opt)
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = d.Abort(t.Context()) }()
	if err := d.Resize(); err != nil {
		t.Errorf("the size is as it was: %v", err)
	}
	m.SetInfo(func(i *blockdev.Info) { i.Size = 2 << 20 })
	var fixed *blockdev.FixedSizeError
	if err := d.Resize(); !errors.As(err, &fixed) || fixed.Size != 1<<20 || !strings.Contains(err.Error(), "drbdadm secondary and drbdadm primary") {
		t.Errorf("an old kernel: %v", err)
	}
	f.flags |= featSize
	if err := d.Resize(); err != nil || f.did[len(f.did)-1] != "size" {
		t.Errorf("a new kernel: %v after %q", err, f.did)
	}
}
