package tools

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"time"

	"example.org/classicha.git/heartbeatd/admin/remote"
	"example.org/classicha.git/heartbeatd/catalog/fence"
	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/heartbeatd/node/drbd"
	"example.org/classicha.git/heartbeatd/node/sysenv"
	"example.org/classicha.git/heartbeatd/service/audit"
)

// auditTimeout bounds the audit, which reads from file systems that may be suspended.
const auditTimeout = 30 * time.Second

// guestTimeout allows for libvirt, which examines QEMU when it is first asked.
const guestTimeout = 2 * time.Minute

// thisHost returns nil if dir is a copy of another node's configuration, about which this host's state says nothing.
func thisHost(c *config.Config, dir string) *audit.Host {
	full, err := filepath.Abs(dir)
	if err != nil || c.HA == nil || !sysenv.IsForThisHost(dir) {
		return nil
	}
	return audit.System(c.HA.Node, full, func() config.Mirrors { return sysenv.Mirrors(dir) })
}

// nodeFindings compares the configuration with the state of this node.
func nodeFindings(c *config.Config, dir string) config.Findings {
	host := thisHost(c, dir)
	if host == nil {
		return nil
	}
	return withTimeout(auditTimeout, "the checks of the disks, units and service data of "+host.Name, func() config.Findings {
		found := slices.Concat(host.Check(c), leaseFindings(c, dir), exposedPasswords(c))
		if host.InUse {
			found = append(found, firewallFindings(c, dir)...)
			found = append(found, drbd.Unapplied(context.Background(), c)...)
			found = append(found, drbd.CheckSettings(context.Background(), c, found)...)
		}
		return found
	})
}

// exposedPasswords finds the files of fence devices that other users can read. The test of a device reports a missing one.
func exposedPasswords(c *config.Config) (found config.Findings) {
	for _, s := range c.HA.Stonith {
		for _, p := range s.Device.Params {
			if p.Name != fence.SecretsFile {
				continue
			}
			if info, err := os.Stat(p.Value); err == nil && info.Mode()&0o004 != 0 {
				found = append(found, config.Finding{Level: config.Warn, Stage: config.StageCheck, Pos: s.Pos,
					Text: "all users can read the password in " + p.Value, Remedy: "chmod 600 " + p.Value})
			}
		}
	}
	return found
}

// ownerFindings compares the IDs of the users and groups that own files on the mirror with those of the peer.
// It also finds out whether each of the two nodes could run the guests of the other.
func ownerFindings(ctx context.Context, c *config.Config, dir string, shell *remote.Shell, login, peer string) config.Findings {
	host := thisHost(c, dir)
	if host == nil {
		return nil
	}
	here := audit.Node{Name: host.Name, Run: func(script string) (string, error) {
		out, err := exec.CommandContext(ctx, "sh", "-c", script).Output()
		return string(out), err
	}}
	there := audit.Node{Name: peer, Run: func(script string) (string, error) {
		parts, err := shell.Run(ctx, login, "say output\n"+script)
		out, _ := parts.Find("output")
		return string(out), err
	}}
	return append(
		withTimeout(remote.Patience, "the comparison of file owners with "+peer, func() config.Findings { return host.CompareOwners(c, [2]audit.Node{here, there}) }),
		withTimeout(guestTimeout, "the check of the guests on "+peer, func() config.Findings { return host.CompareGuests(ctx, c, there) })...)
}

// withTimeout abandons a check that hangs, because a read from a suspended disk cannot be interrupted.
func withTimeout(limit time.Duration, what string, check func() config.Findings) config.Findings {
	result := make(chan config.Findings, 1)
	go func() { result <- check() }()
	select {
	case found := <-result:
		return found
	case <-time.After(limit):
		return pairFinding(config.Warn, "storage", fmt.Sprintf("%s did not finish within %s", what, limit), "run hb mon -1 to see whether a disk or a file system hangs")
	}
}
