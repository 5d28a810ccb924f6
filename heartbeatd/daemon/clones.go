package daemon

import (
	"crypto/sha256"
	"encoding/hex"
	"net"
	"net/netip"
	"os"
	"time"

	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/media"
)

// hostID tells this machine from a clone with the same files. It stays the same across restarts of the daemon, and
// changes at a boot. Containers share the kernel's boot ID, so the network namespace and the run directory count too.
func hostID(p Paths) string {
	boot, _ := os.ReadFile("/proc/sys/kernel/random/boot_id")
	namespace, _ := os.Readlink("/proc/self/ns/net")
	sum := sha256.Sum256([]byte(string(boot) + namespace + p.Run))
	return hex.EncodeToString(sum[:6])
}

// sendTo answers a clone at the address from which its packets came. Only ucast needs this: on other media the clone
// receives what all nodes receive. A lost datagram is no error, because the core sends another one.
func (d *Daemon) sendTo(a cluster.SendTo) {
	for _, m := range d.conf.HA.Media {
		if m.Link != a.Link || m.Kind != media.KindUcast && m.Kind != media.KindUcast6 {
			continue
		}
		to := a.To
		if to.Is6() && to.IsLinkLocalUnicast() {
			to = to.WithZone(a.Link)
		}
		conn, err := net.DialUDP("udp", nil, net.UDPAddrFromAddrPort(netip.AddrPortFrom(to, uint16(m.Port))))
		if err != nil {
			return
		}
		_ = conn.SetWriteDeadline(time.Now().Add(10 * time.Millisecond))
		_, _ = conn.Write(d.datagram(a.Datagram))
		_ = conn.Close()
		return
	}
}
