package hosttest

import (
	"context"
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"time"

	drbdd "example.org/classicha.git/drbdd/daemon"
	"example.org/classicha.git/heartbeatd/admin/files"
	"example.org/classicha.git/heartbeatd/admin/host"
	"example.org/classicha.git/heartbeatd/catalog/fence"
	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/cluster/model"
	"example.org/classicha.git/heartbeatd/config"
)

// This file implements host.Readers with the real parsers.
//
// The unit NAME.service reads /etc/NAME/NAME.conf when it starts. It fails if the file has the word "typo", and binds the
// address after the word "listen". Its own test of the file finds only the word "invalid".
// With the word "optional", it skips an address that the node lacks, as PostgreSQL does. With "ignored", it binds none.

const drbddCF = "/etc/drbdd.cf"

// Readers is what the programs of a node have read.
type Readers struct {
	Devices   []string // These are the interfaces and ports that ha.cf can name.
	DrbddUses *string  // This is the drbdd.cf in use. If it is nil, drbdd does not tell.
	// FailsAtReload has groups, by HOME/KEY, whose failure the node reports only from its next reload on.
	FailsAtReload []string
	Packaged      []string                 // These files belong to a package, so they are not copied.
	OnlyLocalhost []string                 // These services do not listen on a virtual IP.
	Proofs        []cluster.ProofView      // Each group that runs here has these.
	Checks        []model.CheckView        // These are the monitors on this node.
	Ages          map[string]time.Duration // This is how long ago a file was changed. By default, that is now.
	SyncsEachFile []string                 // These are the results of SlowRecoveries.
	BMCSecret     string                   // If it is set, the node's fence devices answer only to this password.

	adjusted  map[string]string // These are the settings of each mirror, where they are known.
	listeners map[string]netip.Addr
}

func newReaders() Readers {
	return Readers{adjusted: map[string]string{}, listeners: map[string]netip.Addr{}}
}

func (n *Node) filesEnv() files.Env {
	return files.Env{Dir: Dir, Heartbeat: n.Env(), DRBD: n.DRBDEnv(), Memo: n}
}

func (n *Node) mirrorSettings() (map[string]string, error) {
	return parseOnce(n, "settings", nil, func() (map[string]string, error) {
		set := files.Set{}
		for name, text := range n.Files {
			if !strings.HasPrefix(name, config.StateDir) && !strings.HasPrefix(name, Dir) {
				set[files.Name(Dir, name)] = text
			}
		}
		return set.MirrorSettings(n.filesEnv(), n.Name)
	})
}

// MarkAdjusted lets mirrors run with the settings that the files have now.
func (n *Node) MarkAdjusted(resources ...string) {
	settings, _ := n.mirrorSettings()
	for _, name := range resources {
		n.adjusted[name] = settings[name]
	}
}

// Unadjusted returns the mirrors that run with other settings than the files have.
func (n *Node) Unadjusted() (names []string) {
	if len(n.Mirrors) == 0 {
		return nil
	}
	settings, err := n.mirrorSettings()
	if err != nil {
		return []string{"?"}
	}
	return slices.DeleteFunc(sortedKeys(n.Mirrors), func(name string) bool {
		return n.adjusted[name] == "" || settings[name] == "" || n.adjusted[name] == settings[name]
	})
}

func (n *Node) serviceConf(name string) string { return n.Files["/etc/"+name+"/"+name+".conf"] }

// readServiceConf is the part of a unit's start that reads its file.
func (n *Node) readServiceConf(unit string) error {
	text := n.serviceConf(strings.TrimSuffix(unit, ".service"))
	_, address, binds := strings.Cut(text, "listen ")
	n.listeners[unit], _ = netip.ParseAddr(strings.TrimSpace(address))
	missing := binds && (n.Daemon == nil || !strings.Contains(n.Daemon.Loaded[config.HaresourcesName], n.listeners[unit].String()+"/"))
	if missing && strings.Contains(text, "optional") || strings.Contains(text, "ignored") {
		n.listeners[unit], missing = netip.Addr{}, false
	}
	if strings.Contains(text, "typo") || missing {
		return fmt.Errorf("%s does not start with its file on %s", unit, n.Name)
	}
	return nil
}

// ListensOn returns the address that a running unit has bound.
func (n *Node) ListensOn(unit string) netip.Addr {
	if u := n.Units[unit]; u == nil || !u.Running {
		return netip.Addr{}
	}
	return n.listeners[unit]
}

func (h *twin) InUse(ctx context.Context) (host.InUse, error) {
	return get(ctx, h, "InUse", func() (host.InUse, error) {
		u := host.InUse{Heartbeat: h.Daemon != nil, Up: sortedKeys(h.Mirrors), Unadjusted: h.Unadjusted(), Drbdd: h.DrbddUses, DrbddUnit: h.DrbddUses != nil}
		for _, link := range sortedKeys(h.Links) {
			for _, prefix := range h.Links[link] {
				u.Addresses = append(u.Addresses, prefix.Addr())
			}
		}
		if h.Daemon != nil && h.Installed.Program == host.Heartbeatd {
			u.Loaded = h.Daemon.Loaded
		}
		for _, unit := range sortedKeys(h.listeners) {
			u.Listeners = append(u.Listeners, h.ListensOn(unit))
		}
		return u, nil
	})
}

// refusal returns why heartbeat does not accept files.
func (n *Node) refusal(set files.Set) string {
	conf, err := set.Config(n.filesEnv())
	if err != nil {
		return err.Error()
	}
	if n.UnknownWord != "" && strings.Contains(set[config.ExtName], n.UnknownWord) {
		return "unknown word " + n.UnknownWord
	}
	for _, s := range conf.HA.Statements {
		if n.Devices != nil && (s.Name == "bcast" || s.Name == "serial") && !slices.Contains(n.Devices, s.Args[0]) {
			return s.Name + ": " + s.Args[0] + " does not exist"
		}
	}
	return ""
}

func (h *twin) CheckHeartbeat(ctx context.Context, set files.Set) (host.Findings, error) {
	return get(ctx, h, "CheckHeartbeat", func() (host.Findings, error) {
		if why := h.refusal(set); why != "" {
			return host.Findings{Findings: []host.Finding{{Level: "FAIL", Text: why}}}, nil
		}
		return host.Findings{Starts: true}, nil
	})
}

func (h *twin) CheckDRBD(ctx context.Context, set files.Set, adjust []string) ([]string, error) {
	return get(ctx, h, "CheckDRBD", func() (harmed []string, _ error) {
		conf, err := set.DRBD(h.filesEnv(), h.Name)
		for _, name := range adjust {
			if m, r := h.Mirrors[name], conf.Resource(name); m != nil && !m.Diskless && r != nil && r.Me.Volumes[0].Disk != m.Disk {
				harmed = append(harmed, name)
			}
		}
		return harmed, err
	})
}

func drbddRefusal(text string) string {
	settings := drbdd.DefaultSettings()
	if _, err := drbdd.ReadSettings(drbddCF, []byte(text), &settings); err != nil {
		return err.Error()
	}
	return ""
}

func (h *twin) CheckDrbdd(ctx context.Context, text string) (string, error) {
	return get(ctx, h, "CheckDrbdd", func() (string, error) { return drbddRefusal(text), nil })
}

func (h *twin) CheckService(ctx context.Context, name string, _ bool) (complaint string, untested []string, err error) {
	complaint, err = get(ctx, h, "CheckService", func() (string, error) {
		if strings.Contains(h.serviceConf(name), "invalid") {
			return name + ".conf has an invalid line", nil
		}
		return "", nil
	})
	return complaint, nil, err
}

func (h *twin) Check(ctx context.Context, running []string) (host.Findings, error) {
	return get(ctx, h, "Check", func() (host.Findings, error) {
		found := host.Findings{Starts: true, Findings: slices.Clone(h.CheckFails)}
		for i, line := range strings.Split(h.Files[files.Path(Dir, config.HACfName)], "\n") {
			if len(running) > 0 && strings.HasPrefix(line, "stonith_host") && !strings.Contains(line+h.secretsOf(line), h.BMCSecret) {
				found.Findings = append(found.Findings, host.Finding{Level: "FAIL", Place: fmt.Sprintf("%s/ha.cf:%d:1", Dir, i+1), Text: "the BMC refuses the password"})
			}
		}
		return found, nil
	})
}

func (h *twin) ReloadDrbdd(ctx context.Context) error {
	return h.do(ctx, "ReloadDrbdd", func() error {
		text := h.Files[drbddCF]
		if why := drbddRefusal(text); why != "" {
			h.violated("drbdd on %s was restarted with a file that it refuses: %s", h.Name, why)
		}
		h.DrbddUses = &text
		return nil
	})
}

func (h *twin) SlowRecoveries(ctx context.Context, mounts []string) ([]string, error) {
	return get(ctx, h, "SlowRecoveries", func() ([]string, error) {
		return slices.DeleteFunc(slices.Clone(h.SyncsEachFile), func(dir string) bool {
			return !slices.ContainsFunc(mounts, func(mount string) bool { return strings.HasPrefix(dir, mount+"/") })
		}), nil
	})
}

func (h *twin) UseSyncfs(ctx context.Context, dataDir string) error {
	return h.do(ctx, "UseSyncfs", func() error {
		h.SyncsEachFile = slices.DeleteFunc(slices.Clone(h.SyncsEachFile), func(dir string) bool { return dir == dataDir })
		return nil
	})
}

// secretsOf returns the text of the file that ends a stonith_host line.
func (n *Node) secretsOf(line string) string {
	_, file, _ := strings.Cut(line, fence.SecretsFile+"=")
	return n.Files[file]
}
