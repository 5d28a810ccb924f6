package bringup

import (
	"path/filepath"
	"slices"
	"time"

	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/heartbeatd/config/check"
	"example.org/classicha.git/heartbeatd/config/sysenv"
	"example.org/classicha.git/heartbeatd/internal/admin/storage"
	"example.org/classicha.git/heartbeatd/internal/audit"
	"example.org/classicha.git/heartbeatd/setup"
)

// Foresee returns the failures that hb_check would report on this node after the setup, as far as they can be known
// before anything is written. files is nil if the configuration is already written. answering may be nil.
func Foresee(dir string, files []setup.File, answering func([]check.AddressAsk, []string) []check.AddressAnswer) (list []storage.Refusal) {
	set := sysenv.Files(dir)
	places := map[string]*config.File{config.HACfName: &set.HA, config.AuthkeysName: &set.Authkeys, config.HaresourcesName: &set.Haresources, config.ExtName: &set.Ext}
	for _, f := range files {
		if place := places[f.Name]; place != nil {
			*place = config.File{Name: filepath.Join(dir, f.Name), Data: []byte(f.Text), Mode: 0o600}
		}
	}
	env := sysenv.CheckEnv(dir)
	env.Mirrors = nil                                       // drbd.conf may not be written yet.
	env.Locate = func(config.Resource) error { return nil } // The preflight looks for the services on all nodes.
	env.Answering = answering
	c, _ := config.Load(set, env.Env)
	host := audit.System(env.Hostname, dir, nil)
	var data config.Findings
	result := make(chan config.Findings, 1)
	go func() { result <- host.ForeseeData(c) }()
	select {
	case data = <-result:
	case <-time.After(time.Minute):
		list = append(list, storage.Refusal{Problem: "the check of the service data does not finish", Remedy: "look for a disk or a file system that hangs"})
	}
	secrets := c.Secrets()
	for _, f := range slices.Concat(check.Files(set, env), data) {
		if f.Level == config.Fail {
			list = append(list, storage.Refusal{Problem: secrets.Text(f.Text), Remedy: secrets.Text(f.Remedy)})
		}
	}
	return list
}
