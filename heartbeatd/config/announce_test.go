package config_test

import (
	"net/netip"
	"slices"
	"strings"
	"testing"
	"time"

	"example.org/classicha.git/heartbeatd/config"
)

const dnsOptions = " dns name=DB.example.org. server=10.0.0.53 key=/etc/ha.d/db.key"

func TestAnnouncements(t *testing.T) {
	text := "announce 130.66.201.3 ROUTE table=100 metric=5 # comment\n" +
		"announce 10.0.1.5" + dnsOptions + " group=mysql\n" +
		"announce 10.0.2.5" + dnsOptions + " node=Serv-B group=mysql\n" +
		"announce 2001:db8::5" + dnsOptions + " group=mysql ttl=0\n" +
		"announce 203.0.113.5 group=mysql timeout=1m /sbin/move 'a #b' --password=opensesame\n"
	c, found := placed("serv-a serv-b", text)
	if len(found) > 0 || len(c.Announcements) != 4 {
		t.Fatalf("got %+v and the findings %q, want four announcements", c.Announcements, sentences(found))
	}
	route, name, name6, program := c.Announcements[0], c.Announcements[1], c.Announcements[2], c.Announcements[3]
	if route.GroupIndex != 0 || route.Table != 100 || route.Metric != 5 || !route.Targets[0].VirtualIP {
		t.Errorf("the route is %+v", route)
	}
	targets := []config.AnnounceTarget{{Address: netip.MustParseAddr("10.0.1.5")}, {Address: netip.MustParseAddr("10.0.2.5"), Node: "serv-b"}}
	if name.Subject() != "db.example.org" || name.GroupIndex != 1 || name.TTL != 10 || name.Server.String() != "10.0.0.53:53" || !slices.Equal(name.Targets, targets) {
		t.Errorf("the A record is %+v", name)
	}
	if name6.Subject() != "db.example.org/AAAA" || name6.TTL != 0 {
		t.Errorf("the AAAA record is %+v", name6)
	}
	if !slices.Equal(program.Program, []string{"/sbin/move", "a #b", "--password=opensesame"}) || program.Timeout != time.Minute {
		t.Errorf("the program is %+v", program)
	}
	if got := c.Secrets().Output("it failed with opensesame"); strings.Contains(got, "opensesame") {
		t.Errorf("the program's password is not redacted: %q", got)
	}
	sameExt(t, []byte(text))
}

func TestNodesCompareOnlyWhatIsAnnounced(t *testing.T) {
	shared := func(text string) []string {
		e, _ := config.ParseExt("haext.cf", []byte(text))
		return e.Shared()
	}
	a := shared("announce 10.9.9.9 route table=100\nannounce 10.0.1.5" + dnsOptions)
	b := shared("announce 10.0.2.5" + dnsOptions + "\nannounce 10.0.3.5" + dnsOptions + "\nannounce 10.9.9.9 route")
	if !slices.Equal(a, b) {
		t.Errorf("nodes with their own addresses and tables report %q and %q", a, b)
	}
	if lacking := shared("announce 10.9.9.9 route"); slices.Equal(a, lacking) {
		t.Errorf("a node that lacks a line reports the same: %q", a)
	}
}

var announceMistakes = []struct{ line, want string }{
	{"", ":1:9: announce: the address and the method are missing"},
	{"route 130.66.201.3", `:1:10: announce: "route" is not a valid unicast IP address`},
	{"130.66.201.3/32 route", "without a netmask"},
	{"224.0.0.1 route", "not a valid unicast IP address"},
	{"130.66.201.3", "must be followed by route, dns or the absolute path of a program"},
	{"130.66.201.3 move-ip", ":1:23: announce: the address must be followed by"},
	{"130.66.201.3 route tabel=1", ":1:29: announce: this word is not an option of the method route; did you mean table=VALUE?"},
	{"130.66.201.3 route ttl=1", "not an option of the method route"},
	{"130.66.201.3 route table=255", "the value of table= is not valid"},
	{"130.66.201.3 route table=1 table=2", "table= is given twice"},
	{"130.66.201.3 interval=0 /bin/x", "the value of interval= is not valid; write a time from 1s to 1h"},
	{"130.66.201.3 /bin/x 'a", ":1:30: announce: the quote ' is not closed"},
	{"130.66.201.3 dns name=a.b key=/k", "the option server= is missing"},
	{"130.66.201.3 dns name=a..b", "the value of name= is not valid"},
	{"130.66.201.3 dns server=ns.example.org", "write the IP address of the primary name server"},
	{"130.66.201.3 dns key=/sesame0123456789=", "the value of key= is not valid"},
	{"130.66.201.3" + dnsOptions + " zone=ample.org", "db.example.org is not in the zone ample.org"},
	{"130.66.201.3" + dnsOptions + " node=serv-x", `unknown node "serv-x"; the nodes are serv-a, serv-b`},
	{"130.66.201.33 route", "130.66.201.33 is not a virtual IP in haresources; correct the address, or add group="},
	{"10.0.1.5" + dnsOptions, "add group=GROUP"},
	{"10.0.1.5 route group=none", `"none" is neither the name nor the first resource of a group`},
	{"130.66.201.3 route group=mysql", "is a virtual IP of group 130.66.201.3; remove group="},
	{"130.66.201.3 route\nannounce 130.66.201.3 route table=5", ":2:10: announce: 130.66.201.3 is already announced in this way (see line 1)"},
	{"130.66.201.3" + dnsOptions + "\nannounce 10.0.1.5" + dnsOptions + " group=mysql", "line 1 has another group or other options for db.example.org"},
}

func TestAnnounceMistakes(t *testing.T) {
	for _, c := range announceMistakes {
		_, found := placed("serv-a serv-b", strings.TrimSpace("announce "+c.line)+"\n")
		if len(found) != 1 || !found.Refused() || !strings.Contains(found[0].Sentence(), c.want) || strings.Contains(found[0].Sentence(), "sesame") {
			t.Errorf("announce %s: got %q, want one refusal with %q", c.line, sentences(found), c.want)
		}
	}
}

func FuzzAnnounce(f *testing.F) {
	for _, c := range announceMistakes {
		f.Add(c.line)
	}
	f.Add("::ffff:130.66.201.3 Timeout=5S \"/a b\" '' c=d")
	f.Fuzz(func(t *testing.T, line string) {
		text := "announce " + line
		e, found := config.ParseExt("haext.cf", []byte(text))
		if len(e.Announces) == 0 && !found.Refused() && strings.Trim(text, ascii) == "" {
			t.Errorf("%q is neither read nor refused", text)
		}
		sameExt(t, []byte(text))
		placed("serv-a serv-b", text)
	})
}
