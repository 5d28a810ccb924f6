package rig

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"sync"

	"example.org/classicha.git/tests/kit/testkit"
	"example.org/classicha.git/tests/lab"
)

// Image is what a machine has installed.
type Image int

const (
	Ours    Image = iota // all commands are ours
	RealAdm              // drbdadm and drbdmeta are those of the machine, drbdsetup is ours
	Pair                 // all that "make install" installs, Heartbeat among it
)

// links are the names of our program; RealAdm has the first two only.
var links = []string{"drbdsetup", "drbdsetup-84", "drbdsetup-83", "drbdadm", "drbdmeta", "drbd-overview"}

// built is our program, once for each test program.
var built struct {
	sync.Mutex
	remove []func()
	images [3]*lab.Image
	err    error
}

// image builds our program and the trees that the machines see.
func image(i Image) (*lab.Image, error) {
	built.Lock()
	defer built.Unlock()
	if built.images[i] == nil && built.err == nil {
		built.err = build(i == Pair)
	}
	return built.images[i], built.err
}

// Programs is the directory of an image's programs.
func Programs(i Image) (string, error) {
	img, err := image(i)
	if err != nil {
		return "", err
	}
	return filepath.Join(img.Root, "usr/sbin"), nil
}

// InstalledEnv names a tree that "make install" left: Pair is not built then.
const InstalledEnv = "DRBD_RIG_INSTALLED"

// ProgramEnv names a drbdd that was built already, for machines without a compiler.
const ProgramEnv = "DRBD_RIG_DRBDD"

func build(pair bool) error {
	if root := os.Getenv(InstalledEnv); pair && root != "" {
		built.images[Pair] = &lab.Image{Name: "ours", Root: root}
		return nil
	}
	dir, remove, err := lab.Scratch("drbdrig-")
	if err != nil {
		return err
	}
	built.remove = append(built.remove, remove)
	if pair {
		built.images[Pair], err = lab.Install(dir)
		return err
	}
	prog := filepath.Join(dir, "drbdd")
	source := os.Getenv(ProgramEnv)
	if source == "" {
		if source, err = testkit.Build("drbdd"); err != nil {
			return err
		}
	}
	cmd := exec.Command("cp", source, prog)
	if out, err := cmd.CombinedOutput(); err != nil {
		return fmt.Errorf("%s: %w\n%s", cmd, err, out)
	}
	for i, names := range [][]string{links, links[:2]} {
		root := filepath.Join(dir, fmt.Sprint(i))
		if err := linkCommands(prog, root, names); err != nil {
			return err
		}
		built.images[i] = &lab.Image{Name: []string{"ours", "real drbdadm"}[i], Root: root}
	}
	return nil
}

// linkCommands installs prog below root, as drbdd and under the other names.
func linkCommands(prog, root string, names []string) error {
	sbin := filepath.Join(root, "usr/sbin")
	if err := os.MkdirAll(sbin, 0o755); err != nil {
		return err
	}
	for _, n := range append([]string{"drbdd"}, names...) {
		if err := os.Link(prog, filepath.Join(sbin, n)); err != nil {
			return err
		}
	}
	return nil
}

// image returns what the machines of a rig have installed.
func (o Options) image(t TB) (*lab.Image, error) {
	if o.Program == "" {
		return image(o.Image)
	}
	dir, remove, err := lab.Scratch("drbdrig-")
	if err != nil {
		return nil, err
	}
	t.Cleanup(remove)
	prog := filepath.Join(dir, "drbdd")
	if out, err := exec.Command("cp", o.Program, prog).CombinedOutput(); err != nil {
		return nil, fmt.Errorf("copy %s: %w\n%s", o.Program, err, out)
	}
	return &lab.Image{Name: "ours", Root: dir}, linkCommands(prog, dir, links)
}

// Cleanup removes what was built.
func Cleanup() {
	built.Lock()
	defer built.Unlock()
	for _, f := range built.remove {
		f()
	}
	built.remove = nil
}

// HeartbeatImage returns an image with the machine's Heartbeat and our DRBD.
func (r *Rig) HeartbeatImage() *lab.Image {
	ours, err := Programs(Ours)
	r.Must(err)
	dir, remove, err := lab.Scratch("heartbeat-")
	r.Must(err)
	r.Cleanup(remove)
	sbin := filepath.Join(dir, "usr/sbin")
	for _, args := range [][]string{{"mkdir", "-p", sbin, dir + "/etc", dir + "/var/lib"}, {"cp", "-a", ours + "/.", sbin}, {"cp", "-a", "/etc/ha.d", dir + "/etc"}, {"cp", "-a", "/var/lib/heartbeat", dir + "/var/lib"}} {
		out, err := exec.Command(args[0], args[1:]...).CombinedOutput()
		if err != nil {
			r.Fatalf("%q: %v\n%s", args, err, out)
		}
	}
	return &lab.Image{Name: "real Heartbeat", Root: dir}
}
