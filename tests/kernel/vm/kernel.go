package vm

import (
	"archive/tar"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"time"
)

// MetaPackage is Debian's name for the newest small kernel; its modules include
// drbd and everything virtio. INTEROP_KERNEL_PACKAGE names another package, such
// as linux-image-6.1.0-56-amd64.
const MetaPackage = "linux-image-cloud-amd64"

// Kernel is an unpacked kernel package.
type Kernel struct {
	Package string            // with its version
	Image   string            // path of vmlinuz
	Modules map[string]string // name of a module -> path of the .ko
	Debs    []string          // the package files that it was unpacked from
}

// FindKernel downloads the kernel package to cache, if it is not there, and unpacks
// it to dir. Nothing is installed.
func FindKernel(ctx context.Context, cache, dir string, logf func(string, ...any)) (*Kernel, error) {
	return findKernel(ctx, cache, dir, "", logf)
}

// findKernel takes the kernel of a release of Debian; empty: that of this machine.
func findKernel(ctx context.Context, cache, dir, release string, logf func(string, ...any)) (*Kernel, error) {
	deb, err := download(ctx, cache, release, "", logf)
	if err != nil {
		return nil, err
	}
	k := &Kernel{Package: strings.TrimSuffix(filepath.Base(deb), ".deb"), Modules: map[string]string{}}
	needs, err := exec.CommandContext(ctx, "dpkg-deb", "--field", deb, "Depends").Output()
	if err != nil {
		return nil, fmt.Errorf("read %s: %w", deb, err)
	}
	debs := []string{deb}
	for _, name := range kernelParts.FindAllString(string(needs), -1) {
		part, err := download(ctx, cache, release, name, logf)
		if err != nil {
			return nil, err
		}
		debs = append(debs, part)
	}
	k.Debs = debs
	for _, d := range debs {
		if err := k.unpackDeb(ctx, d, dir); err != nil {
			return nil, err
		}
	}
	if k.Image == "" || k.Modules["drbd"] == "" {
		return nil, fmt.Errorf("%s has no kernel or no drbd module", deb)
	}
	return k, nil
}

// kernelParts are the packages that have the files of newer kernels.
var kernelParts = regexp.MustCompile(`linux-(binary|modules)-[^ ,]+`)

func (k *Kernel) unpackDeb(ctx context.Context, deb, dir string) error {
	cmd := exec.CommandContext(ctx, "dpkg-deb", "--fsys-tarfile", deb)
	var stderr strings.Builder
	cmd.Stderr = &stderr
	out, err := cmd.StdoutPipe()
	if err != nil {
		return err
	}
	if err := cmd.Start(); err != nil {
		return err
	}
	if err := k.unpack(tar.NewReader(out), dir); err != nil {
		_ = cmd.Process.Kill()
		_ = cmd.Wait()
		return fmt.Errorf("unpack %s: %w %s", deb, err, stderr.String())
	}
	if err := cmd.Wait(); err != nil {
		return fmt.Errorf("unpack %s: %w %s", deb, err, stderr.String())
	}
	return nil
}

// moduleDirs are the parts of a kernel package where our modules can be.
var moduleDirs = regexp.MustCompile(`/kernel/(drivers/(block|md|nvme|dax|net|virtio|char|watchdog|mfd|scsi)|lib|crypto|arch/x86/crypto|net/(core|bridge|802|llc|tls)|fs/(configfs|efivarfs|fuse|overlayfs|xfs))/`)

func (k *Kernel) unpack(r *tar.Reader, dir string) error {
	for {
		h, err := r.Next()
		if errors.Is(err, io.EOF) {
			return nil
		}
		if err != nil {
			return err
		}
		base := path.Base(h.Name)
		packed := strings.HasSuffix(base, ".ko.xz")
		base = strings.TrimSuffix(base, ".xz")
		module := strings.HasSuffix(base, ".ko") && moduleDirs.MatchString(h.Name)
		if h.Typeflag != tar.TypeReg || !module && !strings.HasPrefix(base, "vmlinuz") {
			continue
		}
		to := filepath.Join(dir, base)
		f, err := os.Create(to)
		if err != nil {
			return err
		}
		if packed {
			cmd := exec.Command("xz", "-dc")
			cmd.Stdin, cmd.Stdout = r, f
			err = cmd.Run()
		} else {
			_, err = io.Copy(f, r)
		}
		if err != nil {
			f.Close()
			return fmt.Errorf("unpack %s: %w", h.Name, err)
		}
		if err := f.Close(); err != nil {
			return err
		}
		if module {
			k.Modules[moduleName(base)] = to
		} else {
			k.Image = to
		}
	}
}

// moduleName is what modules call each other: without directory, with underscores.
func moduleName(file string) string {
	return strings.ReplaceAll(strings.TrimSuffix(file, ".ko"), "-", "_")
}

// download finds the package file in cache or fetches it with apt-get. Without a name it is the kernel.
func download(ctx context.Context, cache, release, name string, logf func(string, ...any)) (string, error) {
	release, meta, _ := strings.Cut(release, "/")
	meta = cmp.Or(meta, MetaPackage)
	options, err := aptOptions(ctx, cache, release)
	if err != nil {
		return "", err
	}
	if release == "" && name == "" {
		name = os.Getenv("INTEROP_KERNEL_PACKAGE")
	}
	if name == "" {
		out, err := exec.CommandContext(ctx, "apt-cache", append(options, "depends", meta)...).Output()
		if err != nil {
			return "", fmt.Errorf("apt-cache depends %s: %w", meta, err)
		}
		for line := range strings.Lines(string(out)) {
			if p, ok := strings.CutPrefix(strings.TrimSpace(line), "Depends: linux-image-"); ok {
				name = "linux-image-" + p
				break
			}
		}
		if name == "" {
			return "", fmt.Errorf("no kernel package: %s is not known to apt (apt-get update?)", meta)
		}
	}
	if err := os.MkdirAll(cache, 0o755); err != nil {
		return "", err
	}
	have := func() string {
		found, _ := filepath.Glob(filepath.Join(cache, name+"_*.deb"))
		slices.Sort(found)
		if len(found) == 0 {
			return ""
		}
		return found[len(found)-1]
	}
	if deb := have(); deb != "" {
		return deb, nil
	}
	logf("downloading the package %s to %s", name, cache)
	tmp, err := os.MkdirTemp(cache, "partial-")
	if err != nil {
		return "", err
	}
	defer os.RemoveAll(tmp)
	ctx, cancel := context.WithTimeout(ctx, 5*time.Minute)
	defer cancel()
	cmd := exec.CommandContext(ctx, "apt-get", append(options, "-q", "-o", "APT::Sandbox::User=root", "download", name)...)
	cmd.Dir = tmp
	if out, err := cmd.CombinedOutput(); err != nil {
		return "", fmt.Errorf("apt-get download %s: %w: %s", name, err, out)
	}
	files, _ := filepath.Glob(filepath.Join(tmp, "*.deb"))
	if len(files) != 1 {
		return "", fmt.Errorf("apt-get download %s left %d files", name, len(files))
	}
	if err := os.Rename(files[0], filepath.Join(cache, filepath.Base(files[0]))); err != nil {
		return "", err
	}
	return have(), nil
}
