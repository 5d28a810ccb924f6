package kernel

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"example.org/classicha.git/tests/kernel/vm"
)

// With DRBD 9 in the machine the tests stay as they are: their commands, which are those of 8.4, are put into its
// words, and what it tells of itself into those of /proc/drbd. It is node 0, and drbdd is its peer 1.

// nine is what 8.4 is told with the disk, and DRBD 9 with the peer.
type nine struct {
	net, peerDevice []string
	volumes         []string
	hasPeer         bool
}

// take removes the options from args that begin with one of some words.
func take(args *[]string, words ...string) (taken []string) {
	*args = slices.DeleteFunc(slices.Clone(*args), func(a string) bool {
		is := slices.ContainsFunc(words, func(w string) bool { return strings.HasPrefix(a, w) })
		if is {
			taken = append(taken, a)
		}
		return is
	})
	return taken
}

// commands are those of drbdsetup 9 for one of 8.4.
func (n *nine) commands(args []string) (list [][]string) {
	add := func(words string, more ...[]string) {
		list = append(list, append(strings.Fields(words), slices.Concat(more...)...))
	}
	switch verb := args[0]; verb {
	case "new-resource":
		*n = nine{}
		add("new-resource r0 0 --auto-promote=no")
	case "new-minor":
		n.volumes = append(n.volumes, args[3])
		add("", args)
	case "attach", "disk-options":
		n.net, n.peerDevice = take(&args, "--fencing"), take(&args, "--c-", "--resync-rate")
		add("", args)
		if n.hasPeer {
			add("peer-device-options r0 1 "+args[1], n.peerDevice)
		}
	case "connect":
		once := take(&args, "--discard-my-data", "--tentative")
		if n.hasPeer {
			add("net-options r0 1", args[4:])
		} else {
			add("new-peer r0 1 --_name=drbdd", args[4:], n.net)
			add("new-path r0 1", args[2:4])
			for _, v := range n.volumes {
				add("peer-device-options r0 1 "+v, n.peerDevice)
			}
		}
		n.hasPeer = true
		add("connect r0 1", once)
	case "disconnect":
		add("disconnect r0 1", args[3:])
	case "primary", "secondary":
		add(verb+" r0", args[2:])
	case "verify", "invalidate-remote", "pause-sync", "resume-sync":
		add(verb+" r0 1", args[1:])
	default:
		add("", args)
	}
	return list
}

func (k *theirs) setupNine(limit time.Duration, args []string) (out string, code int, err error) {
	for _, c := range k.nine.commands(args) {
		if out, code, err = k.run(limit, append([]string{"drbdsetup"}, c...)...); err != nil || code != 0 {
			return strings.Join(c, " ") + ": " + out, code, err
		}
	}
	return out, 0, nil
}

func (k *theirs) procNine() string {
	out, _, _ := k.run(vm.CallLimit, "drbdsetup", "events2", "--now", "--statistics")
	var text strings.Builder
	for _, volume := range k.nine.volumes {
		is := map[string]string{"connection connection": "StandAlone", "connection role": "Unknown", "peer-device peer-disk": "DUnknown", "peer-device replication": "Off"}
		for line := range strings.Lines(out) {
			words := strings.Fields(line)
			if len(words) < 2 || strings.Contains(line, " volume:") && !slices.Contains(words, "volume:"+volume) {
				continue
			}
			for _, w := range words[2:] {
				name, value, _ := strings.Cut(w, ":")
				is[words[1]+" "+name] = value
			}
		}
		cs := strings.Replace(is["peer-device replication"], "Established", "Connected", 1)
		if cs == "Off" {
			cs = strings.NewReplacer("Connecting", "WFConnection", "Connected", "WFReportParams").Replace(is["connection connection"])
		}
		fmt.Fprintf(&text, " %s: cs:%s ro:%s/%s ds:%s/%s oos:%s\n", volume, cs, is["resource role"], is["connection role"],
			is["device disk"], is["peer-device peer-disk"], is["peer-device out-of-sync"])
	}
	return text.String()
}

// attachAgain gives a connected side its disk back. Beside DRBD 9 ours refuses, and says what to type.
func (p *pair) attachAgain(s side) {
	p.t.Helper()
	if !vm.Nine() || s != side(p.o) {
		p.attachDisk(s)
		return
	}
	state(p.t, s, stateLimit, "Connected", "", "") // a detach under load may have ended the connection
	if out := refused(p.t, s, 10, "attach", "0", s.disk(), s.disk(), "internal"); !strings.Contains(out, "secondary, disconnect, attach and connect") {
		p.t.Errorf("attach says: %s", out)
	}
	primary := strings.HasPrefix(look(s).ro, "Primary")
	must(p.t, s, "secondary", "0")
	p.disconnect(s)
	p.attachDisk(s)
	p.connect(s)
	p.synced()
	if primary {
		must(p.t, s, "primary", "0")
	}
}

// convert gives each side the metadata that it reads, after they have exchanged their disks.
func (p *pair) convert() {
	p.t.Helper()
	if !vm.Nine() {
		return
	}
	for _, c := range [][]string{
		{"v09", p.o.img, "internal", "apply-al"}, {"v08", p.o.img, "internal", "create-md"},
		{"v08", p.k.img, "internal", "apply-al"}, {"v09", p.k.img, "internal", "create-md", "1", "--node-id", "1"},
	} {
		if out, code, err := p.o.program(setupLimit, append([]string{"drbdmeta", "--force", "-"}, c...)...); err != nil || code != 0 {
			p.t.Fatalf("drbdmeta %v: exit code %d, %v\n%s", c, code, err, out)
		}
	}
}
