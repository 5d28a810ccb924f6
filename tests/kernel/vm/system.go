package vm

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"syscall"

	"github.com/vishvananda/netlink"
)

// systemWords are added to the kernel's command line of a machine that boots systemd.
// With norandmaps, QEMU can reuse its translation of a library for the next process.
const systemWords = " classicha.root=/dev/vda net.ifnames=0 norandmaps"

// BuildSystem makes the image of machines that boot systemd from an ext4 file system on their first disk.
// That file system needs the modules of Kernel.Debs, and configures the network itself: eth0 is on the
// bridge br0, and eth1 is on a second bridge, br1.
func BuildSystem(ctx context.Context, dir string, logf func(string, ...any)) (*Image, error) {
	cache, err := os.UserCacheDir()
	if err != nil {
		cache = os.TempDir()
	}
	im, err := build(ctx, filepath.Join(cache, "classicha-kernel"), dir, ownRelease(), logf, true, "virtio_blk")
	if err != nil {
		return nil, err
	}
	im.shared, im.system = false, true
	if im.Accel != "kvm" {
		im.CPU = "Nehalem" // Newer features, such as AVX, are slow to emulate.
	}
	return im, nil
}

func secondTap(n int) string { return fmt.Sprintf("tap%d-1", n) }

// systemHardware plugs in the second cable, and returns QEMU's options for its card and for the memory.
func (m *Machine) systemHardware() ([]string, error) {
	w, tap := m.net, secondTap(m.n)
	bridge := &netlink.Bridge{LinkAttrs: netlink.LinkAttrs{Name: "br1"}}
	if err := w.nl.LinkAdd(bridge); err != nil && !errors.Is(err, syscall.EEXIST) {
		return nil, fmt.Errorf("second bridge: %w", err)
	}
	link := &netlink.Tuntap{LinkAttrs: netlink.LinkAttrs{Name: tap}, Mode: netlink.TUNTAP_MODE_TAP}
	if err := w.do(func() error { return netlink.LinkAdd(link) }); err != nil {
		return nil, fmt.Errorf("second tap device: %w", err)
	}
	if err := errors.Join(w.nl.LinkSetUp(bridge), w.nl.LinkSetMaster(link, bridge), w.nl.LinkSetUp(link)); err != nil {
		return nil, fmt.Errorf("second cable: %w", err)
	}
	// The high PCI address makes this card eth1.
	return []string{"-m", "768", "-netdev", "tap,id=n1,ifname=" + tap + ",script=no,downscript=no",
		"-device", fmt.Sprintf("virtio-net-pci,netdev=n1,addr=0x10,mac=52:54:00:88:01:%02x", m.n)}, nil
}
