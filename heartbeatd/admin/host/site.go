package host

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"io/fs"
	"net"
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/vishvananda/netlink"

	"example.org/classicha.git/heartbeatd/admin/remote"
	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/heartbeatd/node/state"
	"example.org/classicha.git/heartbeatd/node/sysenv"
	"example.org/classicha.git/internal/infile"
	"example.org/classicha.git/internal/proc"
)

// Site is the local machine before it has a cluster. Its methods work without root, and leave out what they cannot find out.
type Site interface {
	Surroundings() Surroundings
	// LookUp returns the addresses of a host name.
	LookUp(ctx context.Context, name string) []netip.Addr
	// BlankDisks describes the block devices that have no signature, no partition and no mount.
	BlankDisks(ctx context.Context) []string
	// HeartbeatRuns reports whether heartbeatd or Heartbeat runs, even if it does not answer.
	HeartbeatRuns() bool
	// Exists is also true for a link that leads nowhere.
	Exists(path string) bool
	// SameFile reports whether two paths lead to one file.
	SameFile(a, b string) bool
	// PlaceConfig is WriteConfig with backups, for files that have their own paths and modes. It creates the directory dir,
	// and leaves a file alone that already has its contents and its mode.
	PlaceConfig(ctx context.Context, dir string, set Set) error
}

// Surroundings are the facts from which hb init takes its defaults.
type Surroundings struct {
	Interfaces []Interface  // These are up, can broadcast, and do not belong to containers or tunnels.
	Tunnels    []Interface  // These are the other ones that are up, apart from the loopback.
	Gateways   []netip.Addr // These are the default gateways, those of IPv4 first.

	Systemd, Mailer bool
}

// Interface is a network interface.
type Interface struct {
	Name      string
	Addresses []netip.Prefix
}

// innerLinks are the prefixes of interfaces that do not lead to a peer.
var innerLinks = []string{"docker", "veth", "virbr", "br-", "cni", "flannel", "cali", "tun", "tap", "wg"}

func (l *local) Surroundings() Surroundings {
	s := Surroundings{Systemd: l.Exists("/run/systemd/system"), Mailer: slices.ContainsFunc(config.MailPrograms, sysenv.Executable)}
	all, _ := net.Interfaces()
	for _, i := range all {
		const up = net.FlagUp | net.FlagRunning
		if i.Flags&up != up || i.Flags&net.FlagLoopback != 0 {
			continue
		}
		link := Interface{Name: i.Name}
		addresses, _ := i.Addrs()
		for _, a := range addresses {
			if p, err := netip.ParsePrefix(a.String()); err == nil {
				link.Addresses = append(link.Addresses, p)
			}
		}
		if i.Flags&net.FlagBroadcast == 0 || slices.ContainsFunc(innerLinks, func(p string) bool { return strings.HasPrefix(i.Name, p) }) {
			s.Tunnels = append(s.Tunnels, link)
		} else {
			s.Interfaces = append(s.Interfaces, link)
		}
	}
	for _, family := range []int{netlink.FAMILY_V4, netlink.FAMILY_V6} {
		routes, _ := netlink.RouteList(nil, family)
		for _, r := range routes {
			if gateway, ok := netip.AddrFromSlice(r.Gw); ok && (r.Dst == nil || r.Dst.IP.IsUnspecified()) {
				s.Gateways = append(s.Gateways, gateway.Unmap())
				break
			}
		}
	}
	return s
}

func (l *local) LookUp(ctx context.Context, name string) []netip.Addr {
	ctx, cancel := context.WithTimeout(ctx, 3*time.Second)
	defer cancel()
	found, _ := net.DefaultResolver.LookupNetIP(ctx, "ip", name)
	for i := range found {
		found[i] = found[i].Unmap()
	}
	return found
}

func (l *local) BlankDisks(ctx context.Context) (disks []string) {
	out, _ := proc.Output(ctx, time.Minute, "lsblk", "-nrpo", "NAME,SIZE,TYPE,RO,FSTYPE,MOUNTPOINT")
	parents, _ := proc.Output(ctx, time.Minute, "lsblk", "-nrpo", "PKNAME")
	for line := range strings.Lines(out) {
		f := strings.Fields(line)
		if len(f) == 4 && f[1] != "0B" && f[2] != "rom" && f[2] != "loop" && f[3] == "0" && !slices.Contains(strings.Fields(parents), f[0]) {
			disks = append(disks, f[0]+" ("+f[1]+")")
		}
	}
	return disks
}

func (l *local) HeartbeatRuns() bool {
	_, s := state.CheckPID(cmp.Or(os.Getenv("HA_PIDFILE"), config.PIDFile))
	return s == state.Running
}

func (l *local) Exists(path string) bool {
	_, err := os.Lstat(path)
	return !errors.Is(err, fs.ErrNotExist)
}

func (l *local) SameFile(a, b string) bool {
	first, errA := os.Stat(a)
	second, errB := os.Stat(b)
	return errA == nil && errB == nil && os.SameFile(first, second)
}

func (l *local) PlaceConfig(ctx context.Context, dir string, set Set) (err error) {
	u := remote.Update{Exact: true, Lock: RunDir + "/step.lock", Again: "repeat the command"}
	if u.Dir, err = filepath.Abs(dir); err != nil {
		return err
	}
	for _, f := range set {
		old := File{Name: f.Name}
		if old.Path, err = filepath.Abs(f.Path); err != nil {
			return err
		}
		if old.Data, err = infile.Read(f.Path, infile.Config); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
		if info, err := os.Stat(f.Path); err != nil || info.Mode() != f.Mode || !bytes.Equal(old.Data, f.Data) {
			u.Files, u.Old, u.Differ = append(u.Files, f), append(u.Old, old), append(u.Differ, Difference{Name: f.Name})
		}
	}
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return err
	}
	_, err = l.shell.Update(ctx, "", u)
	return err
}
