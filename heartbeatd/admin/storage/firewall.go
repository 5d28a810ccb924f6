package storage

import (
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/config"
)

// Firewall describes firewalld or ufw on a node. It errs towards open: a port that any zone or source may use counts as admitted.
type Firewall struct {
	Name   string   // It is empty if neither is active.
	Admits []string // Each is PORT/PROTOCOL, FIRST-LAST/PROTOCOL, or "any".
	Drops  []string // These rules and policies of nftables or iptables drop or reject incoming packets, whatever manages them.
}

// Port is a port on which a node listens.
type Port struct {
	Number   int
	Protocol string
}

// HeartbeatPorts returns the port of the heartbeats, unless they use only serial lines or ports of their own.
func HeartbeatPorts(ha *config.HA) []Port {
	if len(ha.Nodes) < 2 || !slices.ContainsFunc(ha.Media, func(m config.MediaSpec) bool { return m.Port == ha.UDPPort && strings.Contains(m.Kind, "cast") }) {
		return nil
	}
	return []Port{{ha.UDPPort, "udp"}}
}

// ServicePorts returns the ports at which the groups wait for their clients.
func ServicePorts(groups []cluster.GroupView) (ports []Port) {
	for _, g := range groups {
		for _, proof := range g.Proofs {
			for _, number := range proof.Ports {
				if p := (Port{int(number), "tcp"}); !slices.Contains(ports, p) {
					ports = append(ports, p)
				}
			}
		}
	}
	return ports
}

func (p Port) isIn(rule string) bool {
	numbers, protocol, _ := strings.Cut(rule, "/")
	from, to, isRange := strings.Cut(numbers, "-")
	first, _ := strconv.Atoi(from)
	last, _ := strconv.Atoi(to)
	return rule == "any" || protocol == p.Protocol && (first == p.Number || isRange && first <= p.Number && p.Number <= last)
}

// Obstacle names the ports that are blocked, and the command that opens them. Both are empty if there are none.
func (f Firewall) Obstacle(ports ...Port) (problem, remedy string) {
	var blocked []string
	for _, p := range ports {
		if !slices.ContainsFunc(f.Admits, p.isIn) {
			blocked = append(blocked, fmt.Sprintf("%d/%s", p.Number, p.Protocol))
		}
	}
	switch {
	case len(blocked) == 0, f.Name == "":
		return "", ""
	case f.Name == "ufw":
		remedy = "ufw allow " + strings.Join(blocked, " && ufw allow ")
	default:
		remedy = "firewall-cmd --permanent --add-port=" + strings.Join(blocked, " --add-port=") + " && firewall-cmd --reload"
	}
	return f.Name + " blocks port " + strings.Join(blocked, " and "), "run there: " + remedy
}

// Suspect returns the end of a sentence that names the rule that probably blocks a port, or "".
func (f Firewall) Suspect(p Port) string {
	forPort := regexp.MustCompile(fmt.Sprintf(`\b%s\b.*dports?\b.*\b%d\b`, p.Protocol, p.Number))
	for _, matches := range []func(string) bool{forPort.MatchString, func(rule string) bool { return !strings.Contains(rule, "dport") }} {
		if n := slices.IndexFunc(f.Drops, matches); n >= 0 {
			return fmt.Sprintf(", and this node's firewall has %.200q", strings.ReplaceAll(f.Drops[n], ";", ""))
		}
	}
	return ""
}

// firewall names the replication port only if the probe of the peer has failed, because one direction is enough for a mirror.
func (p *preflight) firewall(n int) {
	ports, replication := slices.Clone(p.Job.HeartbeatPorts), Port{p.Job.Port(), "tcp"}
	if p.Job.Disk != "" && len(p.Facts) > 1 && len(p.Facts[1].Unreachable) > 0 {
		ports = append(ports, replication)
	}
	if problem, remedy := p.Facts[n].Firewall.Obstacle(ports...); problem != "" {
		p.refuse(n, problem, remedy)
	}
}
