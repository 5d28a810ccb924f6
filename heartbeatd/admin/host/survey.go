package host

import (
	"context"
	"fmt"
	"net/netip"
	"path/filepath"
	"slices"
	"time"

	"example.org/classicha.git/heartbeatd/admin/storage"
	"example.org/classicha.git/heartbeatd/catalog/services"
	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/heartbeatd/config/check"
	"example.org/classicha.git/heartbeatd/fencing/bucket"
	"example.org/classicha.git/heartbeatd/fencing/witness"
	"example.org/classicha.git/heartbeatd/node/resource"
	"example.org/classicha.git/heartbeatd/node/resource/systemd"
	"example.org/classicha.git/heartbeatd/node/sysenv"
	"example.org/classicha.git/heartbeatd/service/audit"
)

// Survey observes the local machine with this program's own code. Its methods change nothing.
type Survey interface {
	// Locate returns the script or the unit that the daemon would use for a word of haresources. If there is neither, it
	// returns the names that they would have.
	Locate(word string) storage.Target
	// Layout examines how a service is set up.
	Layout(word string) services.Layout
	// PausableGroups returns the indexes of the groups that no_quorum_pause could pause.
	PausableGroups(ctx context.Context, conf *config.Config) []int
	// Outside returns the mounts, and the files of hb remove. disk may be empty.
	Outside(ctx context.Context, disk string) (storage.Outside, error)
	// AdoptGuest examines a guest, and checks that the peers have no other one of that name. With resume, an earlier
	// attempt may have retired it.
	AdoptGuest(ctx context.Context, name string, resume bool, peers []Host) (*Adoption, error)
	// Demand returns what a copy of the directories needs.
	Demand(ctx context.Context, dirs []string) (storage.Demand, error)
	// Foresee returns the failures that hb_check would report after a setup, as far as they can be known before anything
	// is written. texts replace the files with their names.
	// It also returns the warnings about data that would not fail over.
	Foresee(texts map[string]string) (failures, warnings []storage.Refusal)
	// AnswersPing reports whether a host answers one of three echo requests.
	AnswersPing(to netip.Addr) bool
	// ProbeTCP finds out whether a replication link works.
	ProbeTCP(ctx context.Context, from netip.Addr, to netip.AddrPort) PortState
	// CheckWitness fails if the installed files name a witness that cannot be used.
	CheckWitness(ctx context.Context) error
}

func (l *local) Locate(word string) storage.Target {
	return locate(config.ParseResource(word, l.Env()), resource.Options{HaDir: l.dir, InitDir: systemd.InitDir, UnitDirs: systemd.Dirs})
}

func locate(r config.Resource, o resource.Options) storage.Target {
	var script, unit string
	if runner, err := resource.New(o); err == nil {
		script, unit = runner.Resolve(resource.Resource{Word: r.Raw, Script: r.Script, Args: r.Args})
		_ = runner.Close()
	}
	switch {
	case unit != "":
		script = ""
	case script == "":
		script, unit = filepath.Join(o.HaDir, config.ResourceDirName, r.Script), systemd.UnitName(r.Script, r.Args)
	case filepath.Dir(script) == o.InitDir: // A boot or a package upgrade starts the unit of that name.
		unit = systemd.UnitName(r.Script, r.Args)
	}
	if unit != "" {
		if f, found := systemd.Find(o.UnitDirs, unit); found { // An alias disappears when its unit is disabled.
			unit = f.Unit
		}
	}
	return storage.NewTarget(r, script, unit)
}

// Layout remembers what a discovery has found, because that connects to the service and takes seconds.
func (l *local) Layout(word string) services.Layout {
	if known, ok := l.discovered.Load(word); ok {
		return known.(services.Layout)
	}
	layout := audit.System(l.name, l.dir, nil).Layout(word)
	if services.Find(word) == nil {
		l.discovered.Store(word, layout)
	}
	return layout
}

func (l *local) PausableGroups(ctx context.Context, conf *config.Config) []int {
	return resource.PausableGroups(ctx, conf, l.dir)
}

func (l *local) Demand(ctx context.Context, dirs []string) (storage.Demand, error) {
	return survey(ctx, dirs)
}

func (l *local) Foresee(texts map[string]string) (list, warnings []storage.Refusal) {
	dir := l.dir
	set := sysenv.Files(dir)
	places := map[string]*config.File{config.HACfName: &set.HA, config.AuthkeysName: &set.Authkeys, config.HaresourcesName: &set.Haresources, config.ExtName: &set.Ext}
	for name, text := range texts {
		if place := places[name]; place != nil {
			*place = config.File{Name: filepath.Join(dir, name), Data: []byte(text), Mode: 0o600}
		}
	}
	env := sysenv.CheckEnv(dir)
	env.Mirrors = nil                                       // drbd.conf may not be written yet.
	env.Locate = func(config.Resource) error { return nil } // The preflight looks for the services on all nodes.
	env.Answering = sysenv.Answering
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
	for _, f := range data {
		if f.Level == config.Warn {
			warnings = append(warnings, storage.Refusal{Problem: secrets.Text(f.Text), Remedy: secrets.Text(f.Remedy)})
		}
	}
	return list, warnings
}

// CheckWitness fails on a first run, because the witness can only be given its key once the cluster's exists.
func (l *local) CheckWitness(ctx context.Context) error {
	conf, found := config.Load(sysenv.Files(l.dir), l.Env())
	if !found.Refused() && conf.Ext.Quorum.HasBucket() {
		if err := bucket.Check(ctx, conf); err != nil {
			return fmt.Errorf("the witness %s cannot be used: %w\nFix the cause, and repeat the command", conf.Ext.Quorum.Witness, err)
		}
		return nil
	}
	if found.Refused() || conf.Ext.Quorum.Witness == "" || witness.Reached(conf) {
		return nil
	}
	return fmt.Errorf(`the witness %s does not answer, or does not have its key for this cluster yet. Install heartbeatd there, allow UDP port %[4]d in its firewall, and run there:
  install -d -m 700 /etc/ha.d/witness/%[2]s
  ssh %[3]s hb_keygen --witness | install -m 600 /dev/stdin /etc/ha.d/witness/%[2]s/authkeys
  systemctl enable --now heartbeat-witness`, conf.Ext.Quorum.Witness, conf.HA.Cluster, l.name, conf.Ext.Quorum.Port)
}
