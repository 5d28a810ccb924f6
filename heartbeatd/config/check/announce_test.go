package check_test

import (
	"io/fs"
	"net/netip"
	"strings"
	"testing"

	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/heartbeatd/config/check"
	"example.org/classicha.git/heartbeatd/config/configtest"
)

func TestAnnounceFindings(t *testing.T) {
	const key, dns = `key "k" { algorithm hmac-sha256; secret "c2VjcmV0"; };`, "10.0.1.5 dns name=db.example.org server=10.0.0.53 key="
	host := map[string]struct {
		mode fs.FileMode
		text string
	}{"/good.key": {0o600, key}, "/open.key": {0o644, key}, "/bad.key": {0o600, "c2VjcmV0"}, "/move": {0o755, ""}}
	env := check.Env{InterfaceOf: func(netip.Addr) string { return "" }, Env: config.Env{
		Hostname: "serv-a",
		ReadFile: func(path string) ([]byte, error) { return []byte(host[path].text), nil },
		Stat: func(path string) config.FileInfo {
			if f, ok := host[path]; ok {
				return config.FileInfo{Kind: config.Regular, Mode: f.mode}
			}
			return config.FileInfo{}
		},
	}}
	for line, want := range map[string]string{
		"10.9.9.9 route":              "",
		"10.9.9.9 /move":              "",
		dns + "/good.key":             "",
		"10.9.9.8 route":              "10.9.9.8 is in no subnet of this node, so the resource cannot choose an interface; name the interface, as in IPaddr2::10.9.9.8/32/eth0",
		"10.9.9.9 /none":              "there is no program /none: traffic would not follow a failover",
		dns + "/none.key":             "the key file /none.key does not exist",
		dns + "/open.key":             "chmod 600 /open.key",
		dns + "/bad.key":              "the key file /bad.key is not valid",
		dns + "/good.key node=serv-b": "no line for db.example.org has an address of serv-a",
	} {
		files := configtest.Files("logfacility local0\nbcast eth0\nnode serv-a serv-b\nauto_failback on\n", configtest.Auth, "serv-a IPaddr2::10.9.9.9/32/eth0 IPaddr2::10.9.9.8\n")
		files.Ext = configtest.Present("haext.cf", "announce "+line+"\n", 0o644)
		var got []string
		for _, f := range check.Files(files, env) {
			if f.Level >= config.Warn && (f.Pos.File == files.Ext.Pos().File || strings.Contains(f.Text, "no subnet")) {
				got = append(got, f.Sentence())
			}
		}
		if len(got) != min(len(want), 1) || !strings.Contains(strings.Join(got, ""), want) {
			t.Errorf("announce %s: got %q, want %q", line, got, want)
		}
	}
}
