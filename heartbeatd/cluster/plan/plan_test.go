package plan

import (
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"testing"

	"example.org/classicha.git/heartbeatd/catalog"
	"example.org/classicha.git/heartbeatd/wire/message"
)

func parse(text string) (lines []Line) {
	for line := range strings.SplitSeq(text, "|") {
		words := strings.Fields(line)
		l := Line{Home: words[0]}
		for _, word := range words[1:] {
			parts := strings.Split(word, "::")
			spec := catalog.Describe(parts[0], parts[1:], nil)
			l.Resources = append(l.Resources, Resource{word, parts[0], parts[1:], spec.Kind, spec.ID})
		}
		lines = append(lines, l)
	}
	Identify(lines)
	return lines
}

// change returns the plan of node a, which runs the lines that prefer it.
func change(was, is string) (Plan, []Line) {
	var s State
	for _, l := range parse(was) {
		s.Lines = append(s.Lines, LineState{Runs: l.Home == "a"})
	}
	return Steps(parse(was), parse(is), s), parse(is)
}

func summary(p Plan, lines []Line) string {
	parts := map[string][]string{}
	add := func(title, word string) { parts[title] = append(parts[title], word) }
	for _, r := range p.Stops {
		add("stop", r.Word)
	}
	for i, l := range p.Lines {
		switch {
		case l.Runs:
			add("runs", lines[i].Key())
		case p.From[i] < 0:
			add("new", lines[i].Key())
		case l.Due:
			add("moved", lines[i].Key())
		}
		for _, a := range l.Absent {
			add([...]string{New: "start", Own: "start", Foreign: "others"}[a.Origin], lines[i].Resources[a.Resource].Word)
		}
	}
	var texts []string
	for _, title := range []string{"runs", "stop", "start", "new", "moved", "others"} {
		if len(parts[title]) > 0 {
			texts = append(texts, title+" "+strings.Join(parts[title], " "))
		}
	}
	return strings.Join(texts, "; ")
}

func TestSteps(t *testing.T) {
	for _, c := range []struct{ name, was, is, want string }{
		{"nothing", "a 1 2|b 3", "a 1 2|b 3", "runs 1"},
		{"one more", "a 1 2|b 3", "a 1 2 x|b 3", "runs 1; start x"},
		{"one less", "a 1 2 4|b 3", "a 1 4|b 3", "runs 1; stop 2"},
		{"other arguments", "a 1 S::x 4|b 3", "a 1 S::y 4|b 3", "runs 1; stop S::x; start S::y"},
		{"new first word", "a 1 2|b 3", "a 0 1 2|b 3", "runs 0; start 0"},
		{"first word goes", "a 1 2|b 3", "a 2|b 3", "runs 2; stop 1"},
		{"new group", "a 1|b 3", "a 1|a 5 6|b 3|b 7", "runs 1; new 5 7"},
		{"group goes", "a 1|a 2 4|b 3", "a 1|b 3", "runs 1; stop 2 4"},
		{"group goes elsewhere", "a 1|b 3 4", "a 1|b 5", "runs 1; new 5"},
		{"split", "a 1 2 4|b 3", "a 1|a 2 4|b 3", "runs 1 2"},
		{"joined", "a 1|a 2|b 3", "a 1 2|b 3", "runs 1"},
		{"joined with what the other runs", "a 1|b 3", "a 1 3", "runs 1; others 3"},
		{"first word of what the other runs", "a 1|b 3 4", "a 1|b 4", "runs 1"},
		{"moved from the other, with another first word", "a 1|b 3 4", "a 1|b 3|a 4", "runs 1; moved 4"},
		{"a mail in every line", "a 1 M|b 3 M", "a 1 M|b 3 M|a 5 M", "runs 1; new 5"},
		{"what stands on a file system", "a 1 Filesystem::x 4|b 3", "a 1 Filesystem::y 4|b 3", "runs 1; stop Filesystem::x 4; start Filesystem::y 4"},
		{"another home", "a 1|b 3", "a 1|a 3", "runs 1; moved 3"},
		{"another home for what runs", "a 1|b 3", "b 1|b 3", "runs 1"},
		{"order only", "a 1 2 4|b 3", "a 1 4 2|b 3", "runs 1"},
		{"a service moves after its storage", "a 1 db LVM::x web", "a 1 LVM::x db web", "runs 1; stop db; start db"},
		{"another spelling", "a 1 db", "a 1 db.service", "runs 1"},
		{"an address needs no storage", "a 1 LVM::x IPaddr::10.0.0.1", "a 1 IPaddr::10.0.0.1", "runs 1; stop LVM::x"},
		{"the address moves to the service", "a db|b 3 IPaddr::10.0.0.1", "a IPaddr::10.0.0.1 db|b 3", "runs IPaddr::10.0.0.1; others IPaddr::10.0.0.1"},
	} {
		if got := summary(change(c.was, c.is)); got != c.want {
			t.Errorf("%s: %s, want %s", c.name, got, c.want)
		}
	}
}

func TestServicesRestartWithEverySpellingOfStorage(t *testing.T) {
	for _, old := range []string{"Filesystem::/dev/drbd0::/X", "Filesystem::/dev/drbd_r0::/X", "Filesystem::/dev/drbd/by-res/r0/2::/X", "srv-X.mount",
		"OCF::heartbeat:Filesystem::fs::device=/dev/drbd0::directory=/X", "OCF::Filesystem::X", "OCF::heartbeat:LVM-activate::X", "drbddisk::X/1"} {
		next := strings.ReplaceAll(old, "X", "Y")
		p, lines := change("a 1 "+old+" db", "a 1 "+next+" db")
		if got, want := p.Describe(lines), []string{"stop db", "stop " + old, "start " + next, "start db"}; !slices.Equal(got, want) {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

func keys(current int, secrets ...string) *message.Keys {
	k := &message.Keys{Current: current, ByNum: map[int]message.Key{}}
	for number, secret := range secrets {
		k.ByNum[number] = message.Key{Method: message.SHA1, Secret: []byte(secret)}
	}
	return k
}

func TestRefusals(t *testing.T) {
	peer := netip.MustParseAddr("10.0.0.2")
	model := func() Model {
		return Model{Lines: parse("a db"), Nodes: []string{"a", "b"}, Keys: keys(0, "old"), Faults: []Fault{{"known", "an old fault"}},
			Links: []Link{{"ucast", "eth0", "eth0", 694, peer}, {Kind: "bcast", Name: "dead", Device: "dead", Port: 694}}}
	}
	for i, c := range []struct {
		edit func(*Model, *State)
		want string
	}{
		{func(*Model, *State) {}, ""},
		{func(m *Model, _ *State) { m.Faults[0] = Fault{"new", "a typo"} }, "a typo"},
		{func(m *Model, _ *State) { m.Lines = nil }, "no group"},
		{func(m *Model, s *State) { m.Lines, s.Served = nil, nil }, ""},
		{func(m *Model, _ *State) { m.Lines[0].Resources[0].ID = "other" }, "another address"},
		{func(m *Model, s *State) { m.VIPs, s.Hosts = []netip.Addr{peer}, map[netip.Addr]string{peer: "b"} }, "address of b"},
		{func(m *Model, _ *State) { m.Nodes[1] = "c" }, "the node b"},
		{func(m *Model, _ *State) { m.Links[0].Port++ }, "none of the links"},
		{func(m *Model, _ *State) { m.Links[0].Target = peer.Next() }, "none of the links"},
		{func(m *Model, _ *State) { m.Links = m.Links[1:] }, "none of the links"},
		{func(m *Model, _ *State) { m.Links[0].Kind = "bcast" }, ""},
		{func(m *Model, s *State) { m.Links, s.Peers = nil, nil }, ""},
		{func(m *Model, _ *State) { m.Keys = keys(0, "new") }, "with which b signs"},
		{func(m *Model, s *State) { m.Keys, s.Peers, s.Unheard = keys(0, "new"), nil, []string{"b"} }, "try again"},
		{func(m *Model, _ *State) { m.Keys = keys(0, "old", "new") }, ""},
		{func(m *Model, _ *State) { m.Keys = keys(1, "old", "new") }, "b has not loaded"},
		{func(m *Model, s *State) {
			m.Keys, s.Peers[0].Keys = keys(1, "old", "new"), Fingerprints(keys(0, "old", "typo"))
		}, "b has not loaded"},
		{func(m *Model, s *State) {
			m.Keys, s.Peers[0].Keys = keys(1, "old", "new"), Fingerprints(keys(0, "old", "new"))
		}, ""},
	} {
		next, s := model(), State{Lines: []LineState{{Runs: true}}, Served: []int{0}, Peers: []Peer{{Name: "b", Paths: []Path{{"eth0", peer}}}}}
		c.edit(&next, &s)
		if _, err := Change(model(), next, s); (err == nil) != (c.want == "") || !strings.Contains(fmt.Sprint(err), c.want) {
			t.Errorf("row %d: got %v, want %q", i, err, c.want)
		}
	}
}
