package sandbox

import (
	"context"
	"fmt"
	"io"
	"math"
	"net"
	"net/netip"
	"os"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"syscall"
)

// Claim is something that a program has taken, and that may not be available to a second one.
type Claim struct {
	Kind   claimKind
	Name   string // an address with its port, a path, a key or an interface
	Holder holder `json:",omitzero"`
	Lock   lock   `json:",omitzero"`
}

type claimKind string

const (
	tcpPort     claimKind = "TCP port"
	udpPort     claimKind = "UDP port"
	unixSocket  claimKind = "socket"
	fileLock    claimKind = "lock on"
	ipcKey      claimKind = "System V"
	pidFile     claimKind = "PID file"
	writtenFile claimKind = "write to"
	mountPoint  claimKind = "mount point"
	carrier     claimKind = "interface"
)

// MountClaim is the claim of a file system that is mounted on dir.
func MountClaim(dir string) Claim { return Claim{Kind: mountPoint, Name: dir} }

// InterfaceClaims returns a claim for each interface that has the address.
func InterfaceClaims(ip netip.Addr) (claims []Claim) {
	nics, _ := net.Interfaces()
	for _, nic := range nics {
		addresses, _ := nic.Addrs()
		for _, a := range addresses {
			if strings.HasPrefix(a.String(), ip.String()+"/") {
				claims = append(claims, Claim{Kind: carrier, Name: nic.Name})
			}
		}
	}
	return claims
}

// Held returns the ports, sockets, locks and IPC keys that are taken in the caller's namespaces. With an error, the
// ports and sockets are missing.
func Held(ctx context.Context) ([]Claim, error) {
	claims, err := listeners(ctx)
	for _, table := range []string{"shm", "sem", "msg"} {
		text, _ := os.ReadFile("/proc/sysvipc/" + table)
		for line := range strings.Lines(string(text)) {
			var key int32
			if _, err := fmt.Sscan(line, &key); err == nil && key != 0 {
				claims = append(claims, Claim{Kind: ipcKey, Name: fmt.Sprintf("%s key %#08x", table, uint32(key))})
			}
		}
	}
	return append(claims, locks()...), err
}

// holder is a process. The zero value stands for the kernel, or for a process that is not visible.
type holder struct {
	PID        int
	Name, Unit string
}

var serviceCgroup = regexp.MustCompile(`(?m)^0::.*/([^/\n]+\.service)(/|$)`)

func holderOf(pid int) holder {
	name, err := os.ReadFile(fmt.Sprintf("/proc/%d/comm", pid))
	if err != nil {
		return holder{}
	}
	h := holder{PID: pid, Name: strings.TrimSpace(string(name))}
	cgroups, _ := os.ReadFile(fmt.Sprintf("/proc/%d/cgroup", pid))
	switch m := serviceCgroup.FindSubmatch(cgroups); {
	case !HostHasSystemd():
	case pid == 1:
		h.Unit = initUnit
	case m != nil:
		h.Unit = string(m[1])
	}
	return h
}

func (h holder) String() string {
	if h.PID == 0 {
		return "the kernel or an unknown process"
	}
	return fmt.Sprintf("%s (%s)", h.Name, strings.TrimSuffix(fmt.Sprintf("PID %d, %s", h.PID, h.Unit), ", "))
}

// sameUnit recognizes a dependency of the service that already runs on the host. A failover does not start it again.
func (h holder) sameUnit(other holder) bool { return h.Unit != "" && h.Unit == other.Unit }

// namedProcess returns the running process that a PID file names, if path is one.
func namedProcess(path string) holder {
	if name := strings.ToLower(filepath.Base(path)); !strings.Contains(name, "pid") && !strings.Contains(name, "lock") {
		return holder{}
	}
	if info, err := os.Stat(path); err != nil || !info.Mode().IsRegular() {
		return holder{}
	}
	f, err := os.OpenFile(path, os.O_RDONLY|syscall.O_NONBLOCK, 0)
	if err != nil {
		return holder{}
	}
	defer func() { _ = f.Close() }()
	pid := 0
	_, _ = fmt.Fscan(io.NewSectionReader(f, 0, 32), &pid)
	return holderOf(pid)
}

type lock struct {
	Flock, Exclusive bool
	First, Last      int64
}

func (l lock) excludes(other lock) bool {
	return l.Flock == other.Flock && (l.Exclusive || other.Exclusive) && l.First <= other.Last && other.First <= l.Last
}

var lockLine = regexp.MustCompile(`(?m)^lock:.* (FLOCK|POSIX|OFDLCK) .* (READ|WRITE) .* (\d+) (\d+|EOF)$`)

// parseLocks reads a file of /proc/PID/fdinfo.
func parseLocks(text string) (list []lock) {
	for _, m := range lockLine.FindAllStringSubmatch(text, -1) {
		l := lock{Flock: m[1] == "FLOCK", Exclusive: m[2] == "WRITE", Last: math.MaxInt64}
		l.First, _ = strconv.ParseInt(m[3], 10, 64)
		if m[4] != "EOF" {
			l.Last, _ = strconv.ParseInt(m[4], 10, 64)
		}
		list = append(list, l)
	}
	return list
}

// locks does not use /proc/locks, which has no paths, and omits a lock that a daemon has inherited from its starter.
func locks() (claims []Claim) {
	seen := map[Claim]bool{}
	files, _ := filepath.Glob("/proc/[0-9]*/fdinfo/*")
	for _, file := range files {
		text, _ := os.ReadFile(file)
		for _, l := range parseLocks(string(text)) {
			path, err := os.Readlink(strings.Replace(file, "fdinfo", "fd", 1))
			pid, _ := strconv.Atoi(strings.Split(file, "/")[2])
			if c := (Claim{Kind: fileLock, Name: path, Holder: holderOf(pid), Lock: l}); err == nil && !seen[c] {
				seen[c], claims = true, append(claims, c)
			}
		}
	}
	return claims
}
