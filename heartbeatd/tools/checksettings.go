package tools

import (
	"slices"

	drbd "example.org/classicha.git/drbdd/config"
	drbdenv "example.org/classicha.git/drbdd/config/sysenv"
	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/heartbeatd/config/sysenv"
	"example.org/classicha.git/heartbeatd/internal/admin/design"
	"example.org/classicha.git/heartbeatd/internal/admin/storage"
	"example.org/classicha.git/internal/infile"
)

// withSettingsAdvice adds what hb tune would change. That replaces a more general advice about the same fault.
func withSettingsAdvice(found config.Findings, c *config.Config, dir string) config.Findings {
	if c.HA == nil || c.Resources == nil {
		return found
	}
	mirrors := &drbd.Config{}
	if m := sysenv.Mirrors(dir); !m.Missing && m.Problem == "" {
		mirrors, _ = drbdenv.Load(m.File, nil, drbdenv.System())
	}
	drbddCF, _ := infile.Read(storage.DrbddSettingsFile, infile.Config) // The file is optional.
	cluster := design.Of(c, mirrors, string(drbddCF))
	cluster.NoDrbdd = !sysenv.IsForThisHost(dir)
	advice := cluster.Advice(c.HA.Node)
	found = slices.DeleteFunc(found, func(f config.Finding) bool {
		return slices.ContainsFunc(advice, func(a config.Finding) bool { return a.Text == f.Text })
	})
	return append(found, advice...)
}
