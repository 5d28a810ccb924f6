// Package configtest has a machine and configuration files for tests.
package configtest

import (
	"errors"
	"io/fs"
	"net/netip"
	"os"
	"slices"
	"strings"

	"example.org/classicha.git/heartbeatd/catalog/fence"
	"example.org/classicha.git/heartbeatd/config"
)

// Heartbeat is the program of the original.
const Heartbeat = "/usr/libexec/heartbeat/heartbeat"

const (
	Auth   = "auth 1\n1 crc\n"
	GoodHA = "logfacility local0\nbcast eth0\nserial /dev/ttyS0\nnode node1 node2\nauto_failback on\nstonith_host * null node2\n"
)

// Env is node1, the machine on which real_test.go runs the original.
func Env() config.Env {
	in := func(list ...string) func(string) bool {
		return func(name string) bool { return slices.Contains(list, name) }
	}
	ids := func(list map[string]int) func(string) (int, bool) {
		return func(name string) (int, bool) { id, ok := list[name]; return id, ok }
	}
	var e config.Env
	e.Hostname = "node1"
	e.CorePattern, e.CoreUsesPID = "core", "0"
	e.LookupUser = ids(map[string]int{"root": 0, "hacluster": 104})
	e.LookupGroup = ids(map[string]int{"root": 0, "haclient": 108})
	e.StonithType = in("null", "meatware", "ssh", "suicide", "external/ssh")
	e.Service = func(string, string) (int, bool) { return 0, false }
	e.ServiceAt = func(port int, proto string) (string, bool) { return "domain", port == 53 }
	e.Stat = func(path string) config.FileInfo {
		switch path {
		case "/dev/null", "/dev/ttyS0":
			return config.FileInfo{Kind: config.CharDevice, Mode: 0o660, Memory: path == "/dev/null"}
		case "/dev", "/bin":
			return config.FileInfo{Kind: config.Directory, Mode: 0o755}
		case "/etc/passwd":
			return config.FileInfo{Kind: config.Regular, Mode: 0o644}
		case "/bin/true", Heartbeat, "/usr/libexec/heartbeat/ipfail":
			return config.FileInfo{Kind: config.Regular, Mode: 0o755}
		}
		return config.FileInfo{}
	}
	e.Interface = func(name string) (config.Interface, bool) {
		return config.Interface{Up: true, IPv4: name != "eth2" && name != "eth0:0"}, slices.Contains([]string{"lo", "eth0", "eth0:0", "eth1", "eth2"}, name)
	}
	e.Resolve = func(string, string) (netip.Addr, error) { return netip.Addr{}, config.ErrUnknownHost }
	return e
}

// FenceEnv is serv-a, with cluster-glue and fence-agents.
func FenceEnv(self string, files map[string]string) config.Env {
	return config.Env{
		Hostname: self,
		StonithNames: func(typ string) []string {
			return strings.Fields(map[string]string{
				"external/ipmi": "hostname ipaddr userid passwd interface", "apcmaster": "ipaddr login password",
				"meatware": "hostlist", "null": "hostlist",
			}[typ])
		},
		FenceAgent: func(name string) fence.Ability {
			return fence.Ability{Plugs: name == "fence_apc", Lists: name == "fence_apc"}
		},
		ReadFile: func(path string) ([]byte, error) {
			if text, ok := files[path]; ok {
				return []byte(text), nil
			}
			return nil, errors.New("permission denied")
		},
	}
}

// Present is a file that can be read.
func Present(name, data string, mode fs.FileMode) config.File {
	return config.File{Name: config.FileIn(config.HADir, name), Data: []byte(data), Mode: mode}
}

// Absent is one that is not there.
func Absent(name string) config.File {
	return config.File{Name: config.FileIn(config.HADir, name), Err: os.ErrNotExist}
}

// Files are three files, and no haext.cf.
func Files(ha, auth, hares string) config.Files {
	return config.Files{HA: Present("ha.cf", ha, 0o644), Authkeys: Present("authkeys", auth, 0o600),
		Haresources: Present("haresources", hares, 0o644), Ext: Absent("haext.cf")}
}

// Sentences are the findings for people, each with its level.
func Sentences(found config.Findings) []string {
	var out []string
	for _, f := range found {
		out = append(out, f.Level.String()+" "+f.Sentence())
	}
	return out
}

// Only returns the findings of one level.
func Only(found config.Findings, level config.Level) []string {
	var out []string
	for _, f := range found {
		if f.Level == level {
			out = append(out, f.Sentence())
		}
	}
	return out
}
