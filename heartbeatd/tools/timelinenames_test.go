package tools

import (
	"bytes"
	"encoding/json"
	"fmt"
	"regexp"
	"strings"
	"testing"

	"example.org/classicha.git/heartbeatd/status/timeline"
)

func TestTimelineOfReloadsAndCommands(t *testing.T) {
	dir := t.TempDir()
	for name, text := range map[string]string{
		"nodeinfo": "serv-a\n", "ha.cf": pairHA, "authkeys": pairKeys, "haresources": "serv-b 192.0.2.20/24 nginx\n", "haext.cf": "group web 192.0.2.20/24\n",
	} {
		write(t, dir+"/"+name, text)
	}
	const log = `Dec 18 13:00:00 serv-a heartbeat: [1]: info: Configuration validated. Starting heartbeat 3.0.6
Dec 18 14:00:00 serv-b heartbeat: [1]: info: Heartbeat restart triggered.
Dec 18 14:00:01 serv-b heartbeat: [1]: info: Configuration validated. Starting heartbeat 3.0.6
Dec 18 14:00:01 serv-a heartbeat: [1]: info: Heartbeat restart on node serv-b
Dec 18 14:00:09 serv-b heartbeat: [1]: info: ResourceManager givegroup web was run by hand
Dec 18 14:00:09 serv-b ResourceManager(default)[2]: info: Running /etc/ha.d/resource.d/IPaddr 192.0.2.20/24 stop
Dec 18 15:00:00 serv-a heartbeat: [1]: info: Heartbeat restart on node serv-b
Dec 18 15:00:02 serv-a heartbeat: [1]: info: Received shutdown notice from 'serv-b'.
Dec 18 16:00:00 serv-a heartbeat: [1]: info: Heartbeat restart on node serv-b
`
	var out bytes.Buffer
	HbTimeline([]string{"-"}, dir, dir, strings.NewReader(log), &out, &out)
	want := `^.*is started on serv-a\n.*was reloaded on serv-b\n.*ResourceManager givegroup web on serv-b\n.*stops IPaddr \[web\]\n` +
		`.*was reloaded or restarted on serv-b\n.*was stopped on serv-b\n.*is started on serv-b\n$`
	if !regexp.MustCompile(want).Match(out.Bytes()) {
		t.Errorf("got\n%s", &out)
	}
}

func TestTimelineFitsATerminalAndHasJSON(t *testing.T) {
	dir := t.TempDir()
	log := `{"time":"2026-12-18T14:00:00Z","host":"serv-a","entity":"heartbeat","text":"command by alice: hb add --password=hunter2 web"}` + "\n"
	for i := range 20 {
		log += fmt.Sprintf(`{"time":"2026-12-18T14:00:01Z","host":"serv-a","entity":"heartbeat","text":"Running systemctl start service-%d"}`+"\n", i)
	}
	var text, object bytes.Buffer
	HbTimeline([]string{"-"}, dir, dir, strings.NewReader(log), &text, &text)
	HbTimeline([]string{"--json", "-"}, dir, dir, strings.NewReader(log), &object, &object)
	if regexp.MustCompile(`.{81}|hunter2`).Match(text.Bytes()) || !strings.Contains(text.String(), "service-19") {
		t.Errorf("got\n%s", &text)
	}
	var got struct{ Events []timeline.Event }
	if err := json.Unmarshal(object.Bytes(), &got); err != nil || len(got.Events) != 1 || got.Events[0].Command.Account != "alice" ||
		len(got.Events[0].Steps) != 20 || strings.Contains(object.String(), "hunter2") {
		t.Errorf("%v: %s", err, &object)
	}
}
