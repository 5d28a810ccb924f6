package fence

import (
	"slices"
	"strings"
	"testing"
)

var pair = Cluster{"serv-a", []string{"serv-a", "serv-b"}}

// The lines are in the formats that the agents' sources print.
func TestListFormats(t *testing.T) {
	const id = "4207f1c2-0a1b-4c3d-8e9f-0123456789ab"
	for _, c := range []struct{ typ, list, plug string }{
		{"fence_apc", "1,serv-a\r\n2,serv-b\r\n", "2"},
		{"fence_virsh", "serv-a,\nSERV-B,\n", "SERV-B"},
		{"fence_vbox", "serv-b," + id + "\n", "serv-b"},
		{"fence_cdu", "serv-b\nserv-b,.A2\n", "serv-b"},
		{"fence_sbd", "serv-b,serv-b\nserv-b,serv-b\n", "serv-b"},
		{"fence_ibmz", "CPC1/serv-b,serv-b\n", "CPC1/serv-b"},
		{"fence_skalar", "serv-b," + id + "\n", id},
		{"fence_vmware_vcloud", "[" + id + `] shop\serv-b,POWERED_ON` + "\n", id},
		{"fence_xvm", "serv-b                           " + id + " on\n", "serv-b"},
		{"fence_with_status", "7,serv-b,ON\n", "7"},
		{"fence_own", "serv-a\nserv-b\n", "serv-b"},
		{"fence_drac5", "N/A\n", ""},
		{"fence_raritan", "NOTICE: List option is not working on this device yet\n", ""},
		// These are ambiguous.
		{"fence_pve", "101,serv-a\n102,serv-b\n205,serv-b\n", ""},
		{"fence_virsh", "serv-b,\nServ-B,\n", ""},
		{"fence_xvm", "serv-b " + id + " on\nserv-b " + id[:35] + "c off\n", ""},
		{"fence_wti", "serv-b,serv-a\n", ""},
	} {
		d := read(t, c.typ, "*", nil, "ip=192.0.2.9", pdu)
		d = pair.Answered(d, d.List(c.list))
		got := ""
		if pair.CanFence("serv-b", []Device{d}) {
			got = d.Plug("serv-b")
		}
		if got != c.plug {
			t.Errorf("%s lists %q: serv-b has plug %q, want %q", c.typ, c.list, got, c.plug)
		}
	}
}

func TestPacemakerParameters(t *testing.T) {
	for _, c := range []struct{ text, input, problem string }{
		{`pcmk_host_map="serv-a:1;serv-b:2"`, "port=2", ""},
		{`pcmk_host_map='serv-a=1 serv-b=2,3'`, "port=2,3", ""},
		{`pcmk_host_map="serv-a:vm\ a;serv-b:vm\ b"`, "port=vm b", ""},
		{`pcmk_host_map=serv-b:1:3,1:4`, "port=1:3,1:4", ""},
		{`pcmk_host_map=serv-b:2001:db8::2`, "port=2001:db8::2", ""},
		{`pcmk_host_map=serv-a:1,serv-b:2`, "", "semicolons"},
		{`pcmk_host_map=serv-b:2,serv-a:1`, "", "semicolons"},
		{`pcmk_host_map="serv-a:1;serv-b:2`, "port=2", "semicolons"},
		{`pcmk_host_map=serv-a:1,2;serv-b:2`, "", ""}, // Plug 2 would fence both nodes.
		{`pcmk_host_list="serv-a serv-b" pcmk_host_check=static-list`, "port=serv-b", ""},
		{`pcmk_host_map=serv-b:7 pcmk_host_argument=uuid`, "uuid=7", ""},
		{`pcmk_host_list=serv-b pcmk_host_argument=none ip=x`, "ip=x", ""},
		{`plug=serv-b pcmk_reboot_action=off`, "plug=serv-b off", ""},
		{`plug=serv-b pcmk_reboot_action=diag`, "plug=serv-b", "pcmk_reboot_action has no effect"},
		{`plug=serv-b pcmk_delay_base=15`, "plug=serv-b", "stonith_delay"},
		{`plug=serv-b pcmk_delay_max=15`, "plug=serv-b", "stonith_delay"},
		{`plug=serv-b pcmk_monitor_timeout=15`, "plug=serv-b", "stonith_timeout"},
		{`plug=serv-b pcmk_off_retries=2`, "plug=serv-b", "every 5 s"},
		{`plug=serv-b pcmk_monitor_action=metadata`, "plug=serv-b", "action=monitor"},
		{`plug=serv-b pcmk_host_check=none`, "plug=serv-b", "pcmk_host_list"},
		{`plug=serv-b pcmk_hostmap=x`, "plug=serv-b", "pcmk_hostmap has no effect"},
		{`plug=serv-b action=on`, "", "action=reboot or action=off"},
	} {
		d := read(t, "fence_apc", "*", nil, c.text, pdu)
		input, problem := "", ""
		if pair.CanFence("serv-b", []Device{d}) {
			input = show(d.ForAgent("serv-b"), nil)
			if d.StaysOff() {
				input += " off"
			}
		}
		for _, p := range d.Problems() {
			problem += p.Text + "; " + p.Remedy
		}
		if input != c.input || !strings.Contains(problem, c.problem) || (problem == "") != (c.problem == "") {
			t.Errorf("%s: the agent gets %q, want %q; problem %q, want %q", c.text, input, c.input, problem, c.problem)
		}
	}
}

func TestQuotedValues(t *testing.T) {
	for _, c := range []struct{ typ, line, want string }{
		{"fence_x", `password="a b#c" ip=1 # comment`, "a b#c"},
		{"fence_x", `password='a "b"' ip=1`, `a "b"`},
		{"fence_x", `password="a#b"#comment`, "a#b"},
		{"fence_x", `password="abc"`, "abc"}, // The agent would remove these quotes itself.
		{"external/x", `passwd="a b"`, "a b"},
		// Lines that needed no quotes keep their meaning.
		{"fence_x", `password=sT2#x7`, "sT2"},
		{"fence_x", `password='abc'`, "'abc'"},
		{"fence_x", `password="abc ip=1 # a "comment"`, `"abc`},
		{"fence_x", `password=a"b login=c"`, `a"b`},
		{"fence_x", `password=a\b`, `a\b`},
		{"external/x", `passwd="abc"`, `"abc"`},
	} {
		params, err := Read(c.typ, nil, c.line[:CommentStart(c.line)])
		if err != nil || params[0].Value != c.want {
			t.Errorf("%s %s: got %q, %v, want %q", c.typ, c.line, params, err, c.want)
		}
	}
	params, _, err := ReadFile("fence_x", nil, "password=a b#c\nplug=\"my vm \" login=x#y\n")
	if want := []Param{{"password", "a b#c"}, {"plug", "my vm "}, {"login", "x#y"}}; err != nil || !slices.Equal(params, want) {
		t.Fatalf("parameter file: got %q, %v", params, err)
	}
	if got := params[1].Line(); got != "plug=\"my vm \"\n" {
		t.Errorf("the agent would lose the last space of %q", got)
	}
	if _, line, err := ReadFile("fence_x", nil, "ip=1\npassword=abc # the old one\n"); err == nil || line != 2 {
		t.Errorf("a comment became part of a password: line %d, %v", line, err)
	}
}

// Any value that Word can format comes back unchanged.
func FuzzWords(f *testing.F) {
	f.Add(`a "b" #c`)
	f.Add(`"abc"`)
	f.Add(`x='y' pcmk_host_map="a\ b`)
	f.Fuzz(func(t *testing.T, value string) {
		Words(value[:CommentStart(value)])
		hostMap(value)
		want := Param{"password", value}
		word, ok := want.Word()
		if !ok {
			return
		}
		line := word + " ip=1 # comment"
		if got, err := Read("fence_x", nil, line[:CommentStart(line)]); err != nil || len(got) != 2 || got[0] != want {
			t.Errorf("%q was read as %q, %v", line, got, err)
		}
	})
}
