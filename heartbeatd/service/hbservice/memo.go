package hbservice

import (
	"encoding/json"
	"os"
	"slices"
	"time"

	"example.org/classicha.git/heartbeatd/service/audit"
)

// readMemo returns what the previous check has stored. A missing or damaged file gives the zero value.
func readMemo[T any](file string) (memo T) {
	data, _ := os.ReadFile(file)
	_ = json.Unmarshal(data, &memo)
	return memo
}

// writeMemo ignores errors, because a full /run says nothing about the service.
func writeMemo(file string, memo any) {
	if data, err := json.Marshal(memo); err == nil {
		_ = os.WriteFile(file, data, 0o600)
	}
}

// unitsMemo is what systemd has shown while the same servers ran.
type unitsMemo struct {
	PIDs  []int
	Since time.Duration // This is the uptime.
	Units map[string]audit.Unit
}

// rememberUnits returns a host that runs systemctl, the most expensive part of a check, only once a minute or when a server
// has started or ended. It suits a check that takes the state from the processes, and only their owners from the units.
func rememberUnits(host audit.Host, file string, servers []process) *audit.Host {
	show := host.Show
	if show == nil {
		return &host
	}
	var pids []int
	for _, p := range servers {
		pids = append(pids, p.pid)
	}
	memo := readMemo[unitsMemo](file)
	if memo.Units == nil || !slices.Equal(memo.PIDs, pids) || (uptime()-memo.Since).Abs() > time.Minute {
		memo = unitsMemo{pids, uptime(), map[string]audit.Unit{}}
	}
	host.Show = func(name string) audit.Unit {
		if memo.Units[name]["ActiveState"] != "active" {
			memo.Units[name] = show(name)
			writeMemo(file, memo)
		}
		return memo.Units[name]
	}
	return &host
}
