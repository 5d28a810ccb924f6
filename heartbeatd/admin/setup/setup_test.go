package setup

import (
	"regexp"
	"strings"
	"testing"

	"example.org/classicha.git/heartbeatd/config"
)

func pairOf(t *testing.T, steps ...error) {
	t.Helper()
	for _, err := range steps {
		if err != nil {
			t.Fatal(err)
		}
	}
}

var comment = regexp.MustCompile(`(?m)^#.*\n| +# .*`)

func withoutComments(text string) string { return comment.ReplaceAllString(text, "") }

// TestFiles: what is written can be read without a failure, whatever was answered.
func TestFiles(t *testing.T) {
	var a Answers
	pairOf(t, a.AddNode("serv-a=10.0.0.1"), a.AddNode("serv-b=10.0.0.2"), a.SetAddress("10.0.0.3/24"), a.AddService("mysql"), a.AddService("apache2.service"),
		a.SetDisk("/dev/sdb1:/data/"), a.AddDevice("serv-a=fence_ipmilan:ip=10.0.1.1,username=admin password=x"), a.AddDevice("serv-b=fence_ipmilan:ip=10.0.1.2"),
		a.SetWitness("gw.example.org"), a.Check())
	a.Links, a.Keys, a.Secret = []string{"eth0", "eth1"}, []byte("auth 1\n1 sha1 x\n"), "hidden"
	text := map[string]string{}
	for _, f := range a.Files() {
		text[f.Name] = f.Text
	}
	for _, c := range [][2]string{
		{"haresources", "serv-a drbddisk::r0 Filesystem::/dev/drbd0::/data::ext4 10.0.0.3/24 mysql apache2\n"},
		{"ha.cf", "\nbcast eth1\n"}, {"ha.cf", "\nrespawn hacluster /usr/libexec/heartbeat/dopd\n"},
		{"ha.cf", "\nstonith_host serv-b fence_ipmilan ip=10.0.1.1 username=admin password=x\nstonith_host serv-a fence_ipmilan ip=10.0.1.2\n"},
		{"haext.cf", "\nno_quorum stop 18s\nwitness gw.example.org\n"},
		{"drbd.conf", "outdated-wfc-timeout 3;"}, {"drbd.conf", "\n        fencing resource-and-stonith;"}, {"drbd.conf", "\n    on serv-b { address 10.0.0.2:7788; }\n"},
	} {
		if !strings.Contains(withoutComments(text[c[0]]), c[1]) {
			t.Errorf("%s has no %q:\n%s", c[0], c[1], text[c[0]])
		}
	}
	file := func(name string) config.File {
		return config.File{Name: name, Data: []byte(text[name]), Mode: 0o600}
	}
	for _, host := range []string{"serv-a", "serv-b"} {
		c, found := config.Load(config.Files{HA: file("ha.cf"), Authkeys: file("authkeys"), Haresources: file("haresources"), Ext: file("haext.cf")}, config.Env{Hostname: host})
		if found.Worst() >= config.Warn || len(c.HA.Nodes) != 2 || len(c.HA.Media) != 2 || len(c.Resources.Groups) != 1 || len(c.Monitors) == 0 {
			t.Errorf("%s reads: %+v %+v", host, c, found)
		}
	}
}

// TestLines: what is set takes the place of what would stand there, or is added to it, and can be read.
func TestLines(t *testing.T) {
	a := Answers{Keys: []byte("auth 1\n1 sha1 x\n"), Links: []string{"eth7"}}
	pairOf(t, a.AddNode("serv-a=10.0.0.1"), a.AddNode("serv-b=10.0.0.2"), a.SetAddress("10.0.0.3/24"), a.AddGroup(" Serv-B  10.0.0.4/24 mysql"),
		a.Set("deadtime 4"), a.Set("ucast eth0 10.0.0.1"), a.Set("ucast eth0 10.0.0.2"), a.Set("udpport 700"), a.Set("ping 10.0.0.254"),
		a.Set("monitor mysql interval=10s 127.0.0.1:3306"), a.Set("arp_repeat 30"), a.Check())
	text := map[string]string{}
	for _, f := range a.Files() {
		text[f.Name] = f.Text
	}
	for name, want := range map[string]string{
		"ha.cf": "deadtime 4\nudpport 700\nlogfacility local0\nkeepalive 1\ninitdead 60\n" +
			"auto_failback off\nnode serv-a\nnode serv-b\n" +
			"ucast eth0 10.0.0.1\nucast eth0 10.0.0.2\nping 10.0.0.254\n",
		"haresources": "serv-a 10.0.0.3/24\nserv-b 10.0.0.4/24 mysql\n",
		"haext.cf": "arp_repeat 30\ngroup mariadb 10.0.0.4/24\nmonitor all\nproofs yes\ndrill all auto=yes\nfailover per-group\nsame /etc/mysql\nreset_clients always\nhold_clients yes\nencrypt yes\nalert " + syslogAlert + "\n" +
			"monitor mysql interval=10s 127.0.0.1:3306\n",
	} {
		if withoutComments(text[name]) != want {
			t.Errorf("%s:\n%s\nwant\n%s", name, text[name], want)
		}
	}
}

// TestMistakes: each gets a sentence, and nothing becomes more than a word.
func TestMistakes(t *testing.T) {
	var a Answers
	pairOf(t, a.AddNode("serv-a=10.0.0.1"))
	for _, c := range []struct {
		err  error
		want string
	}{
		{a.AddNode("serv-b"), `"serv-b" has no address; use serv-b=ADDRESS`},
		{a.AddNode("serv b=10.0.0.2"), `"serv b" is not a valid node name`},
		{a.AddNode("serv-b;id=10.0.0.2"), `"serv-b;id" is not a valid node name`},
		{a.AddNode("serv-b=127.0.0.1"), `"127.0.0.1" is not a valid host address`},
		{a.AddNode("serv-b=10.0.0.1"), `serv-b=10.0.0.1: the node serv-a already has this name or address`},
		{a.SetAddress("10.0.0.3"), `"10.0.0.3" is not a valid virtual IP; give the address with its prefix length`},
		{a.SetAddress("10.0.0.3/24/eth0 x"), `"eth0 x" is not a valid interface name`},
		{a.SetAddress("10.0.0.1/24"), `10.0.0.1 is the address of the node serv-a`},
		{a.AddService("apache2 #"), `"apache2 #" is not a valid service name`},
		{a.AddService("/etc/init.d/apache2"), `use apache2`},
		{a.SetDisk("/dev/sdb1"), `use DISK:MOUNT`},
		{a.SetDisk("/dev/sdb1:/"), `/ is a system directory`},
		{a.SetDisk("/dev/sdb1:/var/lib/"), `/var/lib is a system directory`},
		{a.SetReplication("198.51.100.11"), `does not name a node`},
		{a.SetReplication("serv-c=198.51.100.11"), `unknown node "serv-c"`},
		{a.SetReplication("serv-a=198.51.100.11/24"), `without a prefix length`},
		{a.SetGateway("10.0.0.1"), `belongs to the cluster itself`},
		{a.SetGateway("fe80::1"), `is a link-local address`},
		{a.AddAlert("root #"), `is not a valid alert target`},
		{a.SetDisk("/dev/sdb1:/my data"), `"/my data" is not a valid path`},
		{a.AddDevice("serv-c=fence_x:"), `unknown node "serv-c"; the nodes are serv-a`},
		{a.AddDevice("fence_x:pass=a\tb"), `parameter 1 of fence_x cannot be written to ha.cf`},
		{a.SetWitness("serv-a"), `serv-a is a node of the cluster`},
		{a.Set("deadtime 5\nnode x"), `is not a single line; give one directive`},
		{a.Set("dedtime 5"), `unknown directive "dedtime"`},
		{a.Set("node serv-c"), `use --node`},
		{a.Set("deadtime "), `deadtime needs a value; the syntax is: deadtime TIME`},
		{a.AddGroup("serv-b mysql"), `unknown node "serv-b"`},
		{a.AddGroup("serv-a"), `the group of serv-a has no resource`},
		{a.AddGroup("serv-a mysql #"), `"#" is not a valid resource`},
		{a.Check(), "the cluster has no resource"},
	} {
		if c.err == nil || !strings.Contains(c.err.Error(), c.want) {
			t.Errorf("%v, want %s", c.err, c.want)
		}
	}
	if len(a.Nodes) != 1 || a.Address != "" || len(a.Services)+len(a.Devices)+len(a.Groups)+len(a.Lines) > 0 {
		t.Errorf("mistakes were taken: %+v", a)
	}
}

// FuzzAnswers: what is accepted can be read by heartbeat, as the one word that it was.
func FuzzAnswers(f *testing.F) {
	f.Add("serv-b=10.0.0.2", "10.0.0.3/24", "apache2", "fence_x:a=b", "deadtime 5", "serv-a mysql")
	f.Add("x=::1", "fe80::1/64", "OCF::a:b::c", "x=", "ucast eth0 10.0.0.2", "serv-a 10.0.0.4/24")
	f.Fuzz(func(t *testing.T, node, vip, service, device, line, group string) {
		a := Answers{Keys: []byte("auth 1\n1 sha1 x\n"), Links: []string{"eth0"}}
		pairOf(t, a.AddNode("serv-a=10.0.0.1"))
		if a.AddNode(node) != nil || a.SetAddress(vip) != nil || a.AddService(service) != nil || a.AddDevice(device) != nil ||
			a.Set(line) != nil || a.AddGroup(group) != nil || a.Check() != nil {
			return
		}
		text := map[string]config.File{}
		for _, f := range a.Files() {
			text[f.Name] = config.File{Name: f.Name, Data: []byte(f.Text), Mode: 0o600}
		}
		c, _ := config.Load(config.Files{HA: text["ha.cf"], Authkeys: text["authkeys"], Haresources: text["haresources"], Ext: text["haext.cf"]}, config.Env{Hostname: "serv-a"})
		if first, rest, _ := strings.Cut(string(text["haresources"].Data), "\n"); len(strings.Fields(first)) != 3 || strings.Count(rest, "\n") != 1 {
			t.Errorf("%q: haresources has other words than were given", text["haresources"].Data)
		}
		if len(c.HA.Nodes) != 2 {
			t.Errorf("%q: nodes %q", node, c.HA.Nodes)
		}
	})
}
