package sandbox

import (
	"context"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"slices"

	"golang.org/x/sys/unix"

	"example.org/classicha.git/internal/mounts"
)

// Conflict is a claim from a sandbox that the host cannot grant.
type Conflict struct {
	Subject, Why string
	Uncertain    bool // The service may cope with it.
}

// Compare runs on the host, after the sandbox that made the claims has ended.
func Compare(ctx context.Context, claims []Claim) (conflicts []Conflict) {
	var h host
	var err error
	if h.held, err = Held(ctx); err != nil {
		conflicts = append(conflicts, Conflict{"ports and sockets of the host", err.Error(), true})
	}
	if h.mounts, err = mounts.Read(mounts.Self); err != nil {
		conflicts = append(conflicts, Conflict{"mounts of the host", err.Error(), true})
	}
	covered := slices.Clone(systemTrees)
	for _, c := range claims {
		if c.Kind == mountPoint {
			covered = append(covered, c.Name)
		}
	}
	for _, c := range claims {
		if c.Kind != mountPoint && below(c.Name, covered) {
			continue
		}
		why, uncertain := h.obstacle(c)
		if why != "" && !slices.ContainsFunc(conflicts, func(known Conflict) bool { return known.Why == why }) {
			conflicts = append(conflicts, Conflict{string(c.Kind) + " " + c.Name, why, uncertain})
		}
	}
	return conflicts
}

type host struct {
	held   []Claim
	mounts []*mounts.Mount
}

func (h host) obstacle(c Claim) (why string, uncertain bool) {
	switch c.Kind {
	case mountPoint:
		for _, m := range h.mounts {
			if below(m.Mountpoint, []string{c.Name}) {
				return fmt.Sprintf("%s is mounted on %s on this node", m.Source, m.Mountpoint), false
			}
		}
	case carrier:
		if nic, err := net.InterfaceByName(c.Name); err == nil && nic.Flags&net.FlagRunning == 0 {
			return c.Name + " has no carrier on this node", false
		}
	case writtenFile:
		return h.unwritable(c.Name)
	case pidFile:
		if other := namedProcess(c.Name); other.PID != 0 && !other.sameUnit(c.Holder) {
			return fmt.Sprintf("on this node it names the running process %v", other), true
		}
	case ipcKey:
		if slices.Contains(h.held, c) {
			return "it exists already on this node; see ipcs", true
		}
	default:
		for _, other := range h.held {
			if other.Kind == c.Kind && !other.Holder.sameUnit(c.Holder) && c.collides(other) {
				return fmt.Sprintf("%v holds %s on this node", other.Holder, other.Name), c.Kind == udpPort && parseBinding(c.Name).isMulticast()
			}
		}
	}
	return "", false
}

// collides compares a port, socket or lock with one of the host.
func (c Claim) collides(other Claim) bool {
	switch {
	case c.Kind == tcpPort, c.Kind == udpPort:
		return parseBinding(c.Name).overlaps(parseBinding(other.Name))
	case !filepath.IsAbs(c.Name): // an abstract socket
		return c.Name == other.Name
	case filepath.Base(c.Name) != filepath.Base(other.Name), c.Kind == fileLock && !c.Lock.excludes(other.Lock):
		return false
	}
	// The paths may differ by a link such as /var/run, and the holder may be in a container or have a private /tmp.
	ours, err := os.Stat(c.Name)
	theirs, otherErr := os.Stat(fmt.Sprintf("/proc/%d/root%s", other.Holder.PID, other.Name))
	if otherErr != nil {
		theirs, otherErr = os.Stat(other.Name)
	}
	return err == nil && otherErr == nil && os.SameFile(ours, theirs)
}

func (h host) unwritable(path string) (why string, uncertain bool) {
	dir := "/"
	if m := mounts.Holding(h.mounts, path); m != nil && m.Mountpoint != "/" {
		if dir = m.Mountpoint; !isLocal(m) {
			return "the drill did not use the real " + dir, true
		}
	}
	const leastFree = 64 << 10 // A full XFS still reports a few free blocks.
	var fs unix.Statfs_t
	switch err := unix.Statfs(dir, &fs); {
	case err != nil:
		return dir + ": " + err.Error(), true
	case fs.Flags&unix.ST_RDONLY != 0:
		return dir + " is read-only on this node", false
	case fs.Blocks > 0 && fs.Bavail*uint64(fs.Bsize) < leastFree, fs.Files > 0 && fs.Ffree == 0:
		return dir + " is full on this node", false
	}
	return "", false
}
