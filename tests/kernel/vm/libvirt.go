package vm

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
)

// BuildNotesGuest makes the kernel and the initramfs of tests/internal/notesguest in dir.
func BuildNotesGuest(ctx context.Context, dir string, logf func(string, ...any)) (*Image, error) {
	cache, err := os.UserCacheDir()
	if err != nil {
		cache = os.TempDir()
	}
	k, err := FindKernel(ctx, filepath.Join(cache, "classicha-kernel"), dir, logf)
	if err != nil {
		return nil, err
	}
	program := filepath.Join(dir, "notesguest")
	cmd := exec.CommandContext(ctx, "go", "build", "-trimpath", "-ldflags", "-s -w", "-o", program, "example.org/classicha.git/tests/internal/notesguest")
	cmd.Env = append(os.Environ(), "CGO_ENABLED=0", "GOOS=linux", "GOARCH=amd64")
	if out, err := cmd.CombinedOutput(); err != nil {
		return nil, fmt.Errorf("build the guest program: %w: %s", err, out)
	}
	data, err := k.initrd(program, map[string]string{"/sbin/qemu-ga": "/usr/sbin/qemu-ga"},
		[]string{"virtio_pci", "virtio_blk", "virtio_net", "virtio_console", "efivarfs", "tpm_tis"})
	if err != nil {
		return nil, err
	}
	var more archive // The kernel unpacks one archive after the other.
	more.link("sbin/shutdown", "/init")
	more.link("sbin/hwclock", "/init")
	im := &Image{Kernel: k, Initrd: filepath.Join(dir, "initrd")}
	return im, os.WriteFile(im.Initrd, append(data, more.end()...), 0o644)
}
