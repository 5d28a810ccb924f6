package verbs

import (
	"bytes"
	"reflect"
	"strings"
	"testing"

	"example.org/classicha.git/heartbeatd/admin/files"
	"example.org/classicha.git/heartbeatd/admin/host"
	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/heartbeatd/wire/message"
)

func hbOutput(args ...string) (string, int) {
	var out bytes.Buffer
	code := Program{Network: host.Open("/nonexistent", false), Out: &out, Err: &out}.Main(args)
	return out.String(), code
}

func TestEveryVerbHasHelpThatFitsATerminal(t *testing.T) {
	all, _ := hbOutput("help")
	for _, v := range verbs() {
		if v.Details == "" {
			continue
		}
		out, code := hbOutput(strings.Fields("help " + v.Name)...)
		if code != 0 || !strings.HasPrefix(out, "usage: "+v.usage()) || !strings.Contains(all, v.Summary) {
			t.Errorf("%s: exit code %d: %s", v.Name, code, out)
		}
		all += out
	}
	for line := range strings.SplitSeq(all, "\n") {
		if len(line) > 80 {
			t.Errorf("this line is too long: %s", line)
		}
	}
	if out, code := hbOutput("stpo"); code != 2 || !strings.Contains(out, "stop") {
		t.Errorf("an unknown verb: exit code %d: %s", code, out)
	}
}

// Two nodes are at most one phase apart, and each must accept the key with which the other signs.
func TestKeyPhasesNeverLockANodeOut(t *testing.T) {
	parse := func(text string) *message.Keys {
		keys, found := config.ParseAuthkeys(config.AuthkeysName, []byte(text), 0o600)
		if found.Refused() || !strings.HasPrefix(text, "# ours\n") {
			t.Fatalf("%q: %v", text, found)
		}
		return keys
	}
	for _, text := range []string{"auth 1\n1 sha1 a#b", "auth 15\n15 crc\n", "auth1\r\n1sha1 old\\\r\n", "auth 1\n1 sha1 old\nauth 2\n", "auth 1\n1 sha1 old\n2 sha1 interrupted\n", "auth 2\n1 md5 old\n2 sha1 interrupted\n"} {
		keys := parse("# ours\n" + text)
		phases, err := keyPhases(files.Set{config.AuthkeysName: "# ours\n" + text}, plainEnv, keys, "new")
		if err != nil {
			t.Fatal(err)
		}
		for _, phase := range phases {
			next := parse(phase)
			for _, number := range []int{keys.Current, next.Current} {
				if !reflect.DeepEqual(keys.ByNum[number], next.ByNum[number]) {
					t.Errorf("%q: key %d changes with %q", text, number, phase)
				}
			}
			keys = next
		}
		if len(keys.ByNum) != 1 || string(keys.ByNum[keys.Current].Secret) != "new" {
			t.Errorf("%q ends as %v", text, keys)
		}
	}
}
