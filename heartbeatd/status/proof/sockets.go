package proof

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"example.org/classicha.git/heartbeatd/catalog/services"
	"example.org/classicha.git/heartbeatd/cluster"
)

// This file tells the standby where the active node listens, so that a drill can show that it starts the same service.
// A report has the field lPORTKIND.PORTKIND..., in which KIND is the first letter of a kind, in upper case for UDP.

// addressKinds go from the narrowest to the widest.
var addressKinds = []string{"loopback", "specific", "any"}

func width(s cluster.SocketView) int { return slices.Index(addressKinds, s.Address) }

func samePort(a cluster.SocketView) func(cluster.SocketView) bool {
	return func(b cluster.SocketView) bool { return a.Port == b.Port && a.Protocol == b.Protocol }
}

// SocketsOf returns one entry for each port that a configuration may have chosen, the lowest first.
func SocketsOf(listeners []Listener) (list []cluster.SocketView) {
	for _, l := range listeners {
		s := cluster.SocketView{Port: l.At.Port(), Protocol: "tcp", Address: "specific"}
		if l.UDP {
			s.Protocol = "udp"
		}
		if l.At.Addr().IsUnspecified() {
			s.Address = "any"
		} else if l.At.Addr().IsLoopback() {
			s.Address = "loopback"
		}
		if !services.IsRandomPort(s.Port) {
			list = append(list, s)
		}
	}
	slices.SortFunc(list, func(a, b cluster.SocketView) int {
		return cmp.Or(cmp.Compare(a.Port, b.Port), strings.Compare(a.Protocol, b.Protocol), width(b)-width(a))
	})
	return slices.CompactFunc(list, func(a, b cluster.SocketView) bool { return samePort(a)(b) })
}

// Lacks returns the first socket of the active node that a standby has not opened, or only on narrower addresses, or "".
// Wider ones serve the same clients, and are what the standby has between hb apply and the restart of the service.
func Lacks(standby, active []cluster.SocketView) string {
	for _, want := range active {
		port := fmt.Sprintf("%s port %d", strings.ToUpper(want.Protocol), want.Port)
		switch i := slices.IndexFunc(standby, samePort(want)); {
		case i < 0:
			return "nothing listens on " + port + ", unlike on the active node"
		case width(standby[i]) < width(want):
			return fmt.Sprintf("%s is open only on a %s address, unlike on the active node", port, standby[i].Address)
		}
	}
	return ""
}

// socketMemory leaves out the sockets that come and go, such as those of FTP transfers and DNS queries.
type socketMemory struct {
	seen    []cluster.SocketView // It is nil before the first probe.
	lasting []cluster.SocketView
}

func (m *socketMemory) observe(l Listeners, exclude []string) {
	const firstUserPort = 1024
	now := SocketsOf(l.List)
	m.lasting = slices.DeleteFunc(slices.Clone(now), func(s cluster.SocketView) bool {
		lasts := slices.Contains(m.seen, s) || m.seen == nil && (s.Protocol == "tcp" || s.Port < firstUserPort)
		excludes := func(word string) bool {
			return strings.HasSuffix(":"+word, fmt.Sprint(":", s.Port)) && !strings.HasPrefix(word, "tls:")
		}
		return !lasts || !l.Complete || slices.ContainsFunc(exclude, excludes)
	})
	m.seen, m.lasting = now, m.lasting[:min(len(m.lasting), maxPorts)]
}

func appendSockets(text []byte, list []cluster.SocketView) []byte {
	separator := ",l"
	for _, s := range list {
		kind := s.Address[:1]
		if s.Protocol == "udp" {
			kind = strings.ToUpper(kind)
		}
		text, separator = fmt.Append(text, separator, s.Port, kind), "."
	}
	return text
}

var socketField = regexp.MustCompile(`(\d{1,5})([lsaLSA])`)

func parseSockets(fields []string) (list []cluster.SocketView) {
	i := slices.IndexFunc(fields, func(field string) bool { return strings.HasPrefix(field, "l") })
	if i < 0 {
		return nil
	}
	for _, m := range socketField.FindAllStringSubmatch(fields[i], maxPorts) {
		if port, err := strconv.ParseUint(m[1], 10, 16); err == nil {
			kind := strings.Index("lsaLSA", m[2])
			list = append(list, cluster.SocketView{Port: uint16(port), Protocol: []string{"tcp", "udp"}[kind/3], Address: addressKinds[kind%3]})
		}
	}
	return list
}
