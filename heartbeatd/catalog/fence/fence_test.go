package fence

import (
	"slices"
	"strings"
	"testing"
)

func read(t *testing.T, typ, user string, names []string, text string, a Ability) Device {
	t.Helper()
	params, err := Read(typ, names, text)
	if err != nil {
		t.Fatalf("%s %s: %v", typ, text, err)
	}
	return New(typ, user, params, names, func() Ability { return a })
}

var (
	ipmi  = strings.Fields("hostname ipaddr userid passwd interface")
	board = Ability{}
	pdu   = Ability{Plugs: true, Lists: true}
)

// Whom a device resets, seen from serv-a.
func TestTargets(t *testing.T) {
	two, three := []string{"serv-a", "serv-b"}, []string{"serv-a", "serv-b", "serv-c"}
	for _, c := range []struct {
		nodes           []string
		typ, user, text string
		able            Ability
		want            string
		doubt           Doubt
	}{
		{two, "external/ipmi", "*", "hostname=serv-b ipaddr=10.0.1.2", board, "serv-b", None},
		{two, "external/ipmi", "*", "SERV-B 10.0.1.2 admin secret lan", board, "serv-b", None},
		{two, "external/ipmi", "*", "serv-a 10.0.1.1 admin secret lan", board, "", Own},
		{two, "external/ipmi", "*", "ipaddr=10.0.1.2 userid=a", board, "", Unknown},
		{two, "external/ipmi", "*", "ipmi-b 10.0.1.2 admin secret lan", board, "", Strangers},
		{two, "external/ipmi", "serv-a", "ipmi-b 10.0.1.2 admin secret lan", board, "serv-b", None},
		{two, "external/ipmi", "serv-a", "serv-a 10.0.1.2 admin secret lan", board, "", Own},
		{two, "external/ipmi", "serv-b", "serv-a 10.0.1.1 admin secret lan", board, "", NotOurs},
		{three, "external/ipmi", "serv-a", "ipmi-b 10.0.1.2 admin secret lan", board, "", Strangers},
		{three, "external/riloe", "*", "hostlist=serv-b,serv-c ilo_hostname=x", board, "", Several},
		{two, "apcsmart", "*", "ttydev=/dev/ttyS0 hostlist=serv-a,serv-b", board, "", Several},
		{two, "apcsmart", "serv-a", "ttydev=/dev/ttyS0 hostlist=serv-b", board, "serv-b", None},
		{three, "nw_rpc100s", "*", "ttydev=/dev/ttyS0 hostlist=serv-b,serv-c", board, "", Several},
		{two, "rcd_serial", "*", "hostlist=serv-b,serv-a ttydev=/dev/ttyS0", board, "", Several},
		{three, "external/libvirt", "*", "hostlist=serv-b:vm1,serv-c:vm2 hypervisor_uri=x", board, "serv-b serv-c", None},
		{three, "external/vcenter", "*", "HOSTLIST=serv-a=vm1;serv-c=vm2", board, "serv-c", None},
		{two, "external/rackpdu", "*", "hostlist=AUTO pduip=10.0.1.9", board, "", Ask},
		{two, "rps10", "*", "serial_to_targets=/dev/ttyS0", board, "", Strangers},
		{two, "apcmaster", "*", "ipaddr=10.0.1.9 login=a password=b", board, "", Ask},
		{two, "meatware", "*", "hostlist=serv-a,serv-b", board, "serv-b", None},
		{two, "null", "*", "hostlist=x", board, "", Strangers},
		{two, "suicide", "*", "", board, "", Own},
		{two, "fence_ipmilan", "*", "ip=10.0.1.2 username=a password=b", board, "", Unknown},
		{two, "fence_ipmilan", "serv-a", "ip=10.0.1.2 username=a password=b", board, "serv-b", None},
		{three, "fence_ipmilan", "serv-a", "ip=10.0.1.2 username=a password=b", board, "", Unknown},
		{three, "fence_ipmilan", "*", "ip=10.0.1.2 pcmk_host_list=serv-c", board, "serv-c", None},
		{three, "fence_ipmilan", "*", "ip=10.0.1.2 pcmk_host_list=serv-b,serv-c", board, "", Several},
		{three, "fence_ipmilan", "*", "ip=10.0.1.2 pcmk_host_map=serv-a:1;serv-b:2", board, "", Several},
		{three, "fence_ipmilan", "*", "port_as_ip=1 pcmk_host_map=serv-a:10.0.1.1;serv-b:10.0.1.2", board, "serv-b", None},
		{two, "fence_heuristics_ping", "serv-a", "ping_targets=10.0.0.1", board, "", Strangers},
		{two, "fence_heuristics_ping", "*", "ping_targets=10.0.0.1 pcmk_host_list=serv-b", board, "", Strangers},
		{two, "fence_apc", "*", "ip=10.0.1.9 login=a", pdu, "", Ask},
		{two, "fence_apc", "*", "ip=10.0.1.9 plug=serv-b", pdu, "serv-b", None},
		{two, "fence_apc", "*", "ip=10.0.1.9 plug=2", pdu, "", Strangers},
		{two, "fence_apc", "serv-a", "ip=10.0.1.9 plug=2", pdu, "serv-b", None},
		{three, "fence_apc", "*", "ip=10.0.1.9 plug=2 hostname=serv-b", pdu, "serv-b", None},
		{three, "fence_apc", "*", "ip=10.0.1.9 plug=2 hostlist=serv-b,serv-c", pdu, "", Several},
		{three, "fence_apc", "*", "ip=10.0.1.9 pcmk_host_map=serv-a:1;serv-b:2;serv-c:3", pdu, "serv-b serv-c", None},
	} {
		names := map[string][]string{"external/ipmi": ipmi}[c.typ]
		d := read(t, c.typ, c.user, names, c.text, c.able)
		got, doubt := Cluster{"serv-a", c.nodes}.Targets(d)
		if strings.Join(got, " ") != c.want || doubt != c.doubt {
			t.Errorf("%d nodes, %s %s %s: resets %q, doubt %d; want %q, %d", len(c.nodes), c.user, c.typ, c.text, got, doubt, c.want, c.doubt)
		}
	}
}

// What the device says when it is asked settles it.
func TestAnswered(t *testing.T) {
	c := Cluster{"serv-a", []string{"serv-a", "serv-b", "serv-c"}}
	d := read(t, "fence_apc", "*", nil, "ip=10.0.1.9", pdu)
	d = c.Answered(d, List("1,serv-a\n2,serv-b\n3,serv-c\n4,\n5,serv-c\nN/A\n"))
	if got, _ := c.Targets(d); !slices.Equal(got, []string{"serv-b"}) {
		t.Errorf("resets %q", got)
	}
	if got := c.Ambiguity(d, "serv-c"); !strings.Contains(got, "plugs 3 and 5") {
		t.Errorf("a name with two plugs: %q", got)
	}
	// An agent that names nobody is a board, and that of the other node in a cluster of two only.
	for n, want := range map[int]Doubt{2: None, 3: Unknown} {
		c := Cluster{"serv-a", c.Nodes[:n]}
		d := c.Answered(read(t, "fence_drac5", "serv-a", nil, "ip=10.0.1.2", pdu), nil)
		if _, doubt := c.Targets(d); doubt != want {
			t.Errorf("%d nodes: doubt %d, want %d", n, doubt, want)
		}
	}
}

// permutations calls f with every order of s.
func permutations(s []Device, f func([]Device)) {
	if len(s) < 2 {
		f(s)
		return
	}
	for i := range s {
		rest := slices.Delete(slices.Clone(s), i, i+1)
		permutations(rest, func(p []Device) { f(append([]Device{s[i]}, p...)) })
	}
}

// Boards, one or two for each node, in every order of lines, in every way to say whose they are, and
// some that nobody says anything about: no node ever resets itself, or another than the dead one.
func TestNoNodeResetsTheWrongOne(t *testing.T) {
	tried := 0
	for _, nodes := range [][]string{{"serv-a", "serv-b"}, {"serv-a", "serv-b", "serv-c"}} {
		// A way to write the line of the board at address ip, which is that of node owner.
		ways := []func(owner, user string) Device{
			func(o, _ string) Device {
				return read(t, "external/ipmi", "*", ipmi, "hostname="+o+" ipaddr="+o, board)
			},
			func(o, _ string) Device {
				return read(t, "external/ipmi", "*", ipmi, o+" "+o+" admin secret lan", board)
			},
			func(o, _ string) Device {
				return read(t, "fence_ipmilan", "*", nil, "pcmk_host_list="+o+" ip="+o, board)
			},
			func(o, u string) Device { return read(t, "fence_ipmilan", u, nil, "ip="+o, board) },
			func(o, _ string) Device { return read(t, "fence_ipmilan", "*", nil, "ip="+o, board) }, // says nothing
		}
		choice := make([]int, len(nodes))
		for {
			var lines []Device
			for i, owner := range nodes {
				user := nodes[(i+1)%len(nodes)]
				lines = append(lines, ways[choice[i]](owner, user))
			}
			permutations(lines, func(order []Device) {
				for _, self := range nodes {
					for _, dead := range nodes {
						c := Cluster{self, nodes}
						ladder := c.Ladder(dead, order)
						for _, i := range ladder {
							hit := order[i].Params[slices.IndexFunc(order[i].Params, func(p Param) bool { return p.Name == "ip" || p.Name == "ipaddr" })].Value
							if hit != dead || hit == self {
								t.Fatalf("%s wants to reset %s and resets %s with %+v", self, dead, hit, order[i])
							}
						}
						way := choice[slices.Index(nodes, dead)]
						said := way < 3 || way == 3 && len(nodes) == 2
						if said && self != dead && len(ladder) != 1 {
							t.Fatalf("%s cannot reset %s, although it is said whose the board is: %+v", self, dead, order)
						}
						tried++
					}
				}
			})
			i := 0
			for ; i < len(choice); i++ {
				if choice[i]++; choice[i] < len(ways) {
					break
				}
				choice[i] = 0
			}
			if i == len(choice) {
				break
			}
		}
	}
	if tried < 6000 {
		t.Errorf("only %d combinations", tried)
	}
}

func TestPersonIsAskedLast(t *testing.T) {
	c := Cluster{"serv-a", []string{"serv-a", "serv-b"}}
	meat := read(t, "meatware", "*", []string{"hostlist"}, "serv-a serv-b", board)
	ipmi := read(t, "external/ipmi", "*", ipmi, "hostname=serv-b", board)
	for _, ds := range [][]Device{{meat, ipmi, ipmi}, {ipmi, meat, ipmi}, {ipmi, ipmi, meat}} {
		l := c.Ladder("serv-b", ds)
		if len(l) != 3 || ds[l[2]].Type != "meatware" {
			t.Errorf("order %v of %v", l, ds)
		}
	}
}

func TestRead(t *testing.T) {
	for _, c := range []struct{ typ, names, text, want string }{
		{"external/ipmi", "hostname ipaddr passwd", "serv-b 10.0.1.2 se=cret", "hostname=serv-b ipaddr=10.0.1.2 passwd=se=cret"},
		{"external/ipmi", "hostname ipaddr passwd", "passwd=x hostname=serv-b", "passwd=x hostname=serv-b"},
		{"external/ipmi", "hostname ipaddr passwd", " serv-b\t10.0.1.2   two words ", "hostname=serv-b ipaddr=10.0.1.2 passwd=two words"},
		{"external/ipmi", "hostname ipaddr passwd", "serv-b 10.0.1.2", "external/ipmi takes the values of hostname ipaddr passwd, in this order: passwd is missing"},
		{"external/ipmi", "hostname ipaddr passwd", "hostname=serv-b 10.0.1.2 x", "some parameters of external/ipmi have names and others have none: write NAME=VALUE for each, or only the values of hostname ipaddr passwd, in this order"},
		{"fence_apc", "", "ip=1 secret", "fence_apc takes NAME=VALUE parameters, but word 2 is not of that form"},
		{"external/own", "", "a b", "the parameters of external/own have no names, and its plugin does not report their order; write NAME=VALUE for each"},
	} {
		params, err := Read(c.typ, strings.Fields(c.names), c.text)
		if got := show(params, err); got != c.want {
			t.Errorf("%s %q:\n%s\nwant\n%s", c.typ, c.text, got, c.want)
		}
	}
}

func show(params []Param, err error) string {
	if err != nil {
		return err.Error()
	}
	var s []string
	for _, p := range params {
		s = append(s, p.Name+"="+p.Value)
	}
	return strings.Join(s, " ")
}

// cluster-glue reads one line of values; NAME=VALUE words may stand on several.
func TestReadFile(t *testing.T) {
	names := strings.Fields("hostname ipaddr passwd")
	for _, c := range []struct {
		text string
		line int
		want string
	}{
		{"# of serv-b\n\nserv-b 10.0.1.2 secret\n", 0, "hostname=serv-b ipaddr=10.0.1.2 passwd=secret"},
		{"serv-b 10.0.1.2 secret\r\nserv-a 10.0.1.1 secret\r\n", 0, "hostname=serv-b ipaddr=10.0.1.2 passwd=secret"},
		{"hostname=serv-b\n# x\nipaddr=10.0.1.2 passwd=a=b\n", 0, "hostname=serv-b ipaddr=10.0.1.2 passwd=a=b"},
		{"\n# x\nserv-b 10.0.1.2\n", 3, "external/ipmi takes the values of hostname ipaddr passwd, in this order: passwd is missing"},
		{"hostname=serv-b\n10.0.1.2\n", 2, "some parameters of external/ipmi have names and others have none: write NAME=VALUE for each, or only the values of hostname ipaddr passwd, on one line in this order"},
		{"# nothing\n", 0, "no parameters: external/ipmi takes the values of hostname ipaddr passwd, on one line in this order"},
	} {
		params, line, err := ReadFile("external/ipmi", names, c.text)
		if got := show(params, err); got != c.want || line != c.line {
			t.Errorf("%q: line %d\n%s\nwant line %d\n%s", c.text, line, got, c.line, c.want)
		}
	}
	if _, line, err := ReadFile("fence_apc", nil, "ip=1\nsecret\n"); err == nil || line != 2 || strings.Contains(err.Error(), "secret") {
		t.Errorf("line %d: %v", line, err)
	}
}

func TestMetadata(t *testing.T) {
	const list = `<actions><action name="on" automatic="0"/><action name="list" /></actions>`
	for text, want := range map[string]Ability{
		`<parameter name="plug" unique="0" required="0" obsoletes="port">`:        {},
		`<parameter name="ipport" required="1">`:                                  {},
		`<parameter name="plug" unique="0" required="1" obsoletes="port">` + list: {Plugs: true, Lists: true},
		`<parameter name="port" required="1">`:                                    {Plugs: true},
		`<parameter name="plug" unique="0" required="0">` + list:                  {Plugs: true, Lists: true}, // fence_openstack
		"": {},
	} {
		if got := Metadata(text); got != want {
			t.Errorf("%s: %+v, want %+v", text, got, want)
		}
	}
}

// Whatever is written, nobody resets itself.
func FuzzDevice(f *testing.F) {
	f.Add("external/ipmi", "*", "hostname=serv-b ipaddr=1", "1,serv-a\n2,serv-b\n")
	f.Add("fence_apc", "serv-a", "pcmk_host_map=serv-a:1;serv-b:2", "serv-a serv-b")
	f.Add("external/ipmi", "", "serv-a b c d e", "")
	f.Fuzz(func(t *testing.T, typ, user, text, answer string) {
		c := Cluster{"serv-a", []string{"serv-a", "serv-b"}}
		params, _, err := ReadFile(typ, ipmi, text)
		if err != nil {
			return
		}
		able := func() Ability { return Metadata(answer) }
		d := New(typ, user, params, ipmi, able)
		for _, d := range []Device{d, c.Answered(d, List(answer)), c.Answered(d, Hosts(answer))} {
			if targets, doubt := c.Targets(d); slices.Contains(targets, "serv-a") || (len(targets) == 0) == (doubt == None) {
				t.Errorf("%+v resets %q, doubt %d", d, targets, doubt)
			}
			d.ForAgent("serv-b")
		}
	})
}
