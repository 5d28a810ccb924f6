package e2e

import (
	"encoding/json"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"unicode/utf8"

	"example.org/classicha.git/tests/kit/testkit"
	"example.org/classicha.git/tests/lab"
	"example.org/classicha.git/tests/lab/pair"
)

// Every planted secret contains this.
const planted = "Pl4nted"

// leakyFiles have a secret in each place where one can be configured. The scripts, the check and the fence agent print
// what they are given, along with text that would break the formats that embed it.
var leakyFiles = map[string]string{
	"haext.cf": "metrics 127.0.0.1:9664\nstonith_check 1h\nalert /etc/ha.d/resource.d/Tell recipient --token=" + planted + "Alert\n" +
		"monitor Web interval=1s /etc/ha.d/resource.d/Check -p " + planted + "Check\n",
	"resource.d/Tell": "#!/bin/sh\nenv | grep _alert_ >>/var/log/told\necho \"$@\"; exit 1\n",
	"resource.d/Check": `#!/bin/sh
[ -e /run/broken ] || exit 0
printf 'CRITICAL \033[2J\302\233 <b>"x"&</b> \377 %s is wrong \\ | t=1\nOK\n' "$2"
exit 2
`,
	"resource.d/Share": leakyScript,
	"resource.d/Web":   leakyScript,
}

const leakyAgent = `#!/bin/sh
[ $# = 0 ] || exit 1
printf 'ERROR: \033[2Jlogin with %s refused\n' "$(sed -n 's/^password=//p')" >&2
exit 1
`

const leakyScript = `#!/bin/sh
. /etc/ha.d/shellfuncs
for op; do :; done
state=/run/state.$(echo "${0##*/} $1" | cksum | cut -d' ' -f1)
case $op in
start) ha_log "info: starting with $*"; printf '\033[31m%s\n' "${1##*=}"; : >$state ;;
stop) rm -f $state ;;
status) [ -e $state ] && echo running || { echo stopped; exit 3; } ;;
esac
`

func TestNoOutputHasASecretOrAControlCharacter(t *testing.T) {
	t.Parallel()
	oursOnly(t, "logs the arguments of resources")
	agent := filepath.Join(t.TempDir(), "fence_leaky")
	if err := os.WriteFile(agent, []byte(leakyAgent), 0o755); err != nil {
		t.Fatal(err)
	}
	p := pair.New(t, pair.Config{Roles: roles(t), Failback: "off", Files: leakyFiles, Deadtime: "10", Initdead: "20",
		Authkeys: "auth 1\n1 sha1 " + planted + "Key\n",
		Extra: []string{"debug 1", "logfile /var/log/own-log", "debugfile /var/log/own-debug",
			`stonith_host node1 fence_leaky password="` + planted + ` # ` + planted + `Fence"`},
		Allow: []string{"REDACTED", "fence_leaky"},
		Binds: map[string]string{agent: "/usr/sbin/fence_leaky"},
		Resources: "node1 Share::user=u,password=" + planted + "One Web::http://u:" + planted + "Url@host/\n" +
			"node1 Share::user=u,password=" + planted + "Two\n"})
	p.Start(p.A, p.B)
	const second = "Share::user=u,password=REDACTED-2"
	await := func(n *lab.Node, want string, command ...string) {
		t.Helper()
		if testkit.Wait(bootLimit, "", func() bool { return strings.Contains(n.Run(command...).Out, want) }) != nil {
			t.Fatalf("%s: %q does not show %q:\n%s", n.Name(), command, want, n.Run(command...).Out)
		}
	}
	await(p.A, "ALL", "heartbeatd", "ResourceManager", "statgroup", second)
	await(p.B, second, "heartbeatd", "hb_mon", "-j")
	p.A.Run("touch", "/run/broken")
	await(p.B, "REDACTED is wrong", "heartbeatd", "hb_mon", "-j")
	await(p.A, "REDACTED is wrong", "cat", "/var/log/told")

	for _, n := range []*lab.Node{p.A, p.B} {
		outputs := map[string]string{}
		for _, command := range []string{
			"heartbeatd hb_mon -1", "heartbeatd hb_mon -s", "heartbeatd hb_mon -j", "heartbeatd hb_mon --metrics",
			"heartbeatd hb_mon --html=/run/page.html; cat /run/page.html",
			"heartbeatd hb_check --fence", "heartbeatd hb_check -j", "heartbeatd hb_sim node1 dies", "heartbeatd hb_sim -j " + second + " fails",
			"heartbeatd hb_timeline", "heartbeatd hb_cleanup Unknown", "heartbeatd ResourceManager verifyallidle; echo checked",
			`bash -c 'exec 9<>/dev/tcp/127.0.0.1/9664; printf "GET /metrics HTTP/1.0\r\n\r\n" >&9; tr -d "\r" <&9'`,
			"cat /var/log/own-log", "cat /var/log/own-debug", "cat /var/log/told; echo",
			"find /var/lib/heartbeat /run/heartbeat -type f -perm -044 -exec grep -l " + planted + " {} +; echo",
		} {
			outputs[command] = n.Run("sh", "-c", command).Out
		}
		for _, l := range n.Log() {
			outputs["syslog"] += l.Text + "\n"
		}
		for name, text := range outputs {
			if strings.HasPrefix(name, "find") && strings.TrimSpace(text) != "" {
				t.Errorf("%s: other users can read a secret in %s", n.Name(), text)
			}
			if text == "" || strings.Contains(text, "usage:") {
				t.Errorf("%s: %s has not worked: %s", n.Name(), name, text)
			}
			for line := range strings.Lines(text) {
				if strings.Contains(line, planted) || strings.ContainsAny(line, "\x1b\u009b\r") || !utf8.ValidString(line) {
					t.Errorf("%s: %s: %q", n.Name(), name, line)
				}
			}
		}
		checkFormats(t, outputs)
	}
	if r := p.A.Run("heartbeatd", "hb_cleanup", "Web::http://u:REDACTED@host/"); r.Code != 0 || strings.Contains(r.Out, planted) {
		t.Errorf("hb_cleanup with a redacted name: exit code %d, %s", r.Code, r.Out)
	}
	if r := p.A.Run("heartbeatd", "ResourceManager", "allkeys"); !strings.Contains(r.Out, planted+"Two") {
		t.Errorf("ResourceManager no longer prints the configuration: %s", r.Out)
	}
}

// checkFormats checks that the output of the failing check has stayed text in each format.
func checkFormats(t *testing.T, outputs map[string]string) {
	t.Helper()
	if text := outputs["heartbeatd hb_mon -j"]; !json.Valid([]byte(text)) {
		t.Errorf("the JSON is not valid: %s", text)
	}
	if text := outputs["heartbeatd hb_mon -s"]; strings.Count(text, "\n") != 1 || strings.Contains(text, "| t=1") {
		t.Errorf("the Nagios line has the check's line break or performance data: %q", text)
	}
	if text := outputs["heartbeatd hb_mon --html=/run/page.html; cat /run/page.html"]; strings.Contains(text, `<b>"x"`) {
		t.Errorf("the page has the check's markup: %s", text)
	}
}
