package tools

import (
	"context"
	"slices"

	drbd "example.org/classicha.git/drbdd/config"
	drbdenv "example.org/classicha.git/drbdd/control/sysenv"
	"example.org/classicha.git/heartbeatd/admin/design"
	"example.org/classicha.git/heartbeatd/admin/storage"
	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/heartbeatd/node/resource"
	"example.org/classicha.git/heartbeatd/node/sysenv"
	"example.org/classicha.git/internal/infile"
)

// withSettingsAdvice adds what hb tune would change. That replaces a more general advice about the same fault.
func withSettingsAdvice(found config.Findings, c *config.Config, dir string, watchdog storage.Watchdog) config.Findings {
	if c.HA == nil || c.Resources == nil {
		return found
	}
	drbddCF, _ := infile.Read(storage.DrbddSettingsFile, infile.Config) // The file is optional.
	cluster := design.Of(c, mirrorsIn(dir), string(drbddCF))
	cluster.NoDrbdd = !sysenv.IsForThisHost(dir)
	if !sysenv.IsForThisHost(dir) {
		cluster = cluster.AssumePausable()
	} else if cluster.Witness != "" {
		cluster.Pausable = design.Pausable(c, resource.PausableGroups(context.Background(), c, dir), watchdog)
	}
	advice := cluster.Advice(c.HA.Node)
	found = slices.DeleteFunc(found, func(f config.Finding) bool {
		return slices.ContainsFunc(advice, func(a config.Finding) bool { return a.Text == f.Text })
	})
	return append(found, advice...)
}

// mirrorsIn returns an empty configuration if drbd.conf is missing or has an error.
func mirrorsIn(dir string) *drbd.Config {
	mirrors := &drbd.Config{}
	if m := sysenv.Mirrors(dir); !m.Missing && m.Problem == "" {
		mirrors, _ = drbdenv.Load(m.File, nil, drbdenv.System())
	}
	return mirrors
}
