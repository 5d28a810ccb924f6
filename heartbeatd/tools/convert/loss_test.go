package convert

import (
	"strings"
	"testing"
)

const (
	twoNodes   = "pcs cluster setup --name demo a b\n"
	twoPrims   = twoNodes + "pcs resource create vip IPaddr2 ip=192.0.2.10\npcs resource create web systemd:nginx\n"
	crmNodes   = "node a\nnode b\n"
	vrrpFormat = "vrrp_script c {\n script \"/bin/probe\"\n SCRIPT\n}\nvrrp_instance V {\n interface eth0\n @a priority 110\n @b priority 100\n" +
		" virtual_ipaddress {\n 192.0.2.10/24\n }\n track_script {\n c\n }\n}\n"
)

func vrrp(scriptLine string) string { return strings.Replace(vrrpFormat, "SCRIPT", scriptLine, 1) }

// TestMeaningIsKeptOrReported has inputs whose meaning a converter can change without dropping a word. lost is a part of
// the expected NOT CONVERTED comment; without it, there must be none.
func TestMeaningIsKeptOrReported(t *testing.T) {
	checkMeanings(t, map[string]meaning{
		"variable":          {source: twoNodes + "NET=192.0.2; export IP=\"$NET.10\"\npcs resource create v IPaddr2 ip=${IP} >/dev/null 2>&1 || exit 1\n", has: "a IPaddr2::192.0.2.10 "},
		"quoted dollar":     {source: twoNodes + "pcs resource create v ocf:x:y a='$B' c=\"\\$D\"\n", has: "a='$B'\nc='$D'"},
		"unknown variable":  {source: twoNodes + "pcs resource create v IPaddr2 ip=$VIP\n", lacks: "IPaddr2::", lost: "line 2: pcs resource create: the value of $VIP"},
		"substitution":      {source: twoNodes + "IP=`hostname`\npcs resource create v IPaddr2 ip=$IP\n", lacks: "IPaddr2::", lost: "$IP"},
		"conditional value": {source: twoNodes + "IP=192.0.2.1\nif test -e x; then IP=192.0.2.2; fi\npcs resource create v IPaddr2 ip=$IP\n", lacks: "IPaddr2::", lost: "$IP"},
		"loop":              {source: twoNodes + "i=1\nfor i in 1 2; do pcs resource create v$i IPaddr2 ip=192.0.2.$i; done\n", lacks: "IPaddr2::", lost: "$i"},
		"default monitor":   {source: twoNodes + "pcs resource create db systemd:mariadb\n", has: "monitor mariadb"},
		"clone option":      {source: twoNodes + "pcs resource create p systemd:haproxy op monitor interval=10s --clone\n", lacks: "a haproxy", lost: "clones are not supported"},
		"master option":     {source: twoNodes + "pcs resource create p ocf:heartbeat:redis --master meta notify=true\n", lacks: "a OCF", lost: "only DRBD resources can be promoted"},
		"file option":       {source: "pcs cluster cib w\npcs -f w cluster setup --name d a b\npcs -f w resource create v IPaddr2 ip=192.0.2.10\npcs cluster cib-push w\n", has: "a IPaddr2::192.0.2.10"},
		"old colocation":    {source: twoPrims + "pcs constraint colocation add web vip INFINITY\n", has: "a IPaddr2::192.0.2.10 nginx"},
		"negative score":    {source: twoPrims + "pcs constraint colocation add web with vip -INFINITY\n", lacks: "10 nginx", lost: "anti-colocation is not supported"},
		"group remove":      {source: twoPrims + "pcs resource group remove g web\n", lost: "line 4: pcs resource group remove"},
		"unmanage":          {source: twoPrims + "pcs resource unmanage web\n", lacks: "\na nginx", lost: "it is unmanaged"},
		"disable, enable":   {source: twoPrims + "pcs resource group add g vip web\npcs resource disable web\npcs resource enable web\n", has: "\na IPaddr2::192.0.2.10 nginx"},
		"the last one wins": {source: twoPrims + "pcs resource group add g vip web\npcs resource defaults migration-threshold=1\npcs resource defaults update migration-threshold=5\n", has: "restarts=4"},
		"default cipher":    {source: "pcs cluster setup demo a b\n", has: "\nencrypt require"},
		"named cipher":      {source: "pcs cluster setup demo a b transport knet crypto cipher=aes128\n", has: "\nencrypt require"},
		"no cipher":         {source: "pcs cluster setup demo a b transport knet crypto cipher=none\n", lacks: "encrypt"},
		"old encryption":    {source: "pcs cluster setup --name demo a b --encryption 1\n", has: "\nencrypt require"},
		"no encryption":     {source: "pcs cluster setup --name demo a b --encryption=0\n", lacks: "encrypt"},
		"on-fail":           {source: crmNodes + "primitive w systemd:nginx op monitor interval=5 on-fail=fence\n", lost: "the node is not fenced"},
		"unmanaged":         {source: crmNodes + "primitive w systemd:nginx\nrsc_defaults is-managed=false\n", lacks: "\na nginx", lost: "it is unmanaged"},
		"disabled monitor":  {source: crmNodes + "primitive w systemd:nginx op monitor interval=5 enabled=false\n", lacks: "monitor nginx"},
		"split password":    {source: crmNodes + "primitive w ocf:x:y params password=correct horse\n", lacks: "horse", lost: "line 3: primitive w: 1 of its words"},
		"corosync cipher":   {source: "totem {\nsecauth: on\nversion: 2\n}\nnodelist {\nnode {\nname: a\n}\nnode {\nname: b\n}\n}\n", has: "\nencrypt require"},
		"reverse":           {source: vrrp("weight 0 reverse"), lacks: "/bin/probe", lost: "reverse"},
		"user":              {source: vrrp("user nobody"), lost: "user nobody: the program now runs as root"},
		"small weight":      {source: vrrp("weight -1"), has: "action=alert codes=plain /bin/probe", lost: "weight -1"},
		"large weight":      {source: vrrp("weight -20"), has: "restarts=0 codes=plain /bin/probe"},
		"carrier":           {source: strings.Replace(vrrp(""), " c\n }", " }", 1), has: "\nmonitor IPaddr2 "},
		"hash":              {source: strings.Replace(vrrp(""), "probe", "probe -pa#b", 1), has: "/bin/probe '-pa#b'"},
	})
}

type meaning struct{ source, has, lacks, lost string }

func checkMeanings(t *testing.T, cases map[string]meaning) {
	t.Helper()
	for name, c := range cases {
		got := "\n" + converted(t, []Source{{"in", []byte(c.source)}}, Options{})
		var lost []string
		for line := range strings.Lines(got) {
			if strings.HasPrefix(line, "# NOT CONVERTED") && !strings.Contains(line, "the interfaces") {
				lost = append(lost, line)
			}
		}
		if !strings.Contains(got, c.has) || c.lacks != "" && strings.Contains(got, c.lacks) ||
			!strings.Contains(strings.Join(lost, ""), c.lost) || c.lost == "" && len(lost) > 0 {
			t.Errorf("%s: want %q, not %q, and the loss %q; got%s", name, c.has, c.lacks, c.lost, got)
		}
	}
}
