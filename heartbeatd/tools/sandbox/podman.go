package sandbox

import (
	"errors"
	"fmt"
	"os"

	"golang.org/x/sys/unix"
)

// This file gives the sandbox a Podman of its own. Its store is in memory, because an overlay cannot hold the writable layer
// of a container. The host's store only lends its images, so no container, volume or network reaches the host's engine.

// ImageStore is where the host's Podman keeps its images.
type ImageStore struct{ Dir, Driver string }

const (
	hostImages = "/run/sandbox-images"
	ownStore   = "/run/sandbox-containers"
)

// podmanState describes the host's containers.
var podmanState = []string{"/run/containers", "/run/libpod", "/run/crun", "/run/runc", "/run/netns", "/run/podman", "/dev/shm/libpod_lock"}

// provide runs while the host's files are still visible. It does not use their overlay, which would hide the whiteouts in
// the layers of an image.
func (s ImageStore) provide() error {
	if s.Dir == "" {
		return nil
	}
	err := errors.Join(os.MkdirAll(newRoot+hostImages, 0o700), mount("tmpfs", newRoot+ownStore, 0, "mode=711"))
	if err == nil {
		err = unix.Mount(s.Dir, newRoot+hostImages, "", unix.MS_BIND, "")
	}
	if err == nil {
		err = unix.Mount("", newRoot+hostImages, "", unix.MS_BIND|unix.MS_REMOUNT|unix.MS_RDONLY, "")
	}
	if err != nil {
		return fmt.Errorf("provide the images in %s: %w", s.Dir, err)
	}
	return nil
}

// configure runs inside the new root, where no link can lead to a file of the host.
func (s ImageStore) configure() error {
	if s.Dir == "" {
		return nil
	}
	const format = "[storage]\ndriver = %q\ngraphroot = %q\nrunroot = \"/run/containers/storage\"\n[storage.options]\nadditionalimagestores = [%q]\n"
	settings := fmt.Appendf(nil, format, s.Driver, ownStore, hostImages)
	return errors.Join(os.MkdirAll("/etc/containers", 0o755), os.WriteFile("/etc/containers/storage.conf", settings, 0o600))
}
