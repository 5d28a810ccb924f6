package verbs

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"path"
	"slices"
	"strings"

	drbd "example.org/classicha.git/drbdd/config"
	"example.org/classicha.git/heartbeatd/admin/change"
	"example.org/classicha.git/heartbeatd/admin/files"
	"example.org/classicha.git/heartbeatd/admin/host"
	"example.org/classicha.git/heartbeatd/admin/provision"
	"example.org/classicha.git/heartbeatd/admin/run"
	"example.org/classicha.git/heartbeatd/admin/storage"
	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/heartbeatd/node/resource/systemd"
	"example.org/classicha.git/heartbeatd/service/samefiles"
	"example.org/classicha.git/internal/wording"
)

// This file gives a new node the checks, the safeguards and the files that hb init gives a standby.

func (n *newcomer) prepareSteps(ctx context.Context) ([]run.Step, error) {
	own, refusals, err := n.filesFor(ctx, n.name, n.joined)
	if err != nil {
		return nil, err
	}
	states, more, err := n.examineGroups(ctx)
	if err == nil {
		err = storage.Refuse(append(refusals, more...))
	}
	if err == nil {
		err = n.checkFiles(ctx, own)
	}
	if err == nil {
		err = n.warnOfUncopied(ctx)
	}
	if err != nil {
		return nil, err
	}
	if own[config.HACfName] != n.joined[config.HACfName] {
		n.Printf("%s has other names for its interfaces, so it gets its own links.", n.name)
		change.Show(n.Session, n.joined, own)
	}
	settings, err := n.drbddSettings(ctx)
	if err != nil {
		return nil, err
	}
	steps := []run.Step{{Text: "Keep heartbeat from starting on " + n.name + " until the node is set up.", Run: func(ctx context.Context) error {
		h := n.On(n.name)
		if err := h.Systemctl(ctx, host.Disable, "heartbeat.service"); err != nil || len(n.mirrors) == 0 {
			return err
		}
		if err := h.Systemctl(ctx, host.Enable, "drbdd.service"); err != nil {
			return err
		}
		return provision.AddDrbddSettings(ctx, n.Session, n.name, settings)
	}}}
	for _, s := range states {
		var actions []string
		for _, service := range s.Job.Services {
			actions = append(actions, "stop and disable "+service.Word)
		}
		if s.Job.Mount != "" {
			actions = append(actions, fmt.Sprintf("mark its own %s in %s as stale", wording.Size(s.Facts[1].Data.Bytes), s.Job.DirList()))
		}
		if len(actions) > 0 {
			steps = append(steps, run.Step{Text: "On " + n.name + ", " + strings.Join(actions, ", and ") + ".", Run: func(ctx context.Context) error {
				return n.setupCluster(s.Job).MakeStandby(ctx, 1)
			}})
		}
	}
	return append(steps, run.Step{Text: "Copy the files of the cluster and of its services to " + n.name + ".", Run: func(ctx context.Context) error {
		if err := change.Forget(ctx, n.Session, n.name); err != nil {
			return err
		}
		if err := n.push(ctx, n.name, own); err != nil {
			return err
		}
		return n.guard(ctx, n.conf, n.drbdConf, n.name)
	}}), nil
}

// warnOfUncopied names the files of the services that will still differ when the node has joined, and those that it loses.
func (n *newcomer) warnOfUncopied(ctx context.Context) error {
	compared, err := n.announceRemovals(ctx, n.conf, n.name)
	if err != nil {
		return err
	}
	for _, item := range compared.Skipped {
		n.Printf("Warning: %s %s; %s.", item.Path, item.Text, item.Remedy)
	}
	return nil
}

// announceRemovals is the part of a plan that names what push will remove on a node.
func (c *call) announceRemovals(ctx context.Context, conf *config.Config, node string) (*host.Services, error) {
	scan, err := c.Here.ScanServices(ctx, conf)
	if err != nil {
		return nil, err
	}
	compared, err := c.On(node).CompareServices(ctx, scan)
	if err != nil {
		return nil, err
	}
	change.AnnounceRemovals(c.Session, node, compared)
	return compared, nil
}

// push copies the local files of the cluster and of its services to a blank node. The texts of own replace the local ones.
func (c *call) push(ctx context.Context, node string, own files.Set) error {
	remarks, err := change.Push(ctx, c.Session, node, own)
	for _, text := range remarks {
		c.Printf("    %s", text)
	}
	return err
}

// checkSoftware accepts another release, because checkFiles asks its own programs about the files.
func (n *newcomer) checkSoftware(ctx context.Context) error {
	software, err := n.On(n.name).Software(ctx)
	switch {
	case err != nil:
		return err
	case software.Program != host.Heartbeatd:
		return fmt.Errorf("nothing was changed, because %s has %s; install %s there", n.name, software, host.Own())
	case software != host.Own():
		n.Printf("Warning: %s has %s, and %s has %s.", n.name, software, n.Local, host.Own())
	}
	return n.RefuseOldReleases(ctx, n.name)
}

// checkFiles lets the new node judge the files that it will get, now and with the fence devices.
func (n *newcomer) checkFiles(ctx context.Context, own files.Set) error {
	h := n.On(n.name)
	ours, err := n.Here.ReadConfig(ctx)
	theirs, theirErr := h.ReadConfig(ctx)
	if err := cmp.Or(err, theirErr); err != nil {
		return err
	}
	fenced, _, err := n.filesFor(ctx, n.name, n.fenced)
	if err != nil {
		return err
	}
	ha, old := ours.Find(config.HACfName), theirs.Find(config.HACfName)
	if old != nil {
		if c, _ := config.ParseHA(old.Path, old.Data, config.Env{}); !slices.Contains(c.Nodes, n.peer) {
			return fmt.Errorf("%s has the configuration of another cluster; if that is no longer needed, remove %s there", n.name, old.Path)
		}
	}
	for _, set := range slices.CompactFunc([]files.Set{own, fenced}, maps.Equal) {
		set = maps.Clone(set)
		if ha != nil && old != nil { // The node keeps the lines that describe its own devices.
			ha.Data = []byte(set[config.HACfName])
			set[config.HACfName] = string(ha.For(*old))
		}
		found, err := h.CheckHeartbeat(ctx, set)
		if err == nil && !found.Starts {
			return fmt.Errorf("nothing was changed, because heartbeat would not start on %s with the cluster's files:%s\n"+
				"If it has an older release, upgrade it. If a device has another name there, copy ha.cf to it and correct that line", n.name, failureLines(found))
		}
		if err == nil && len(n.mirrors) > 0 {
			_, err = h.CheckDRBD(ctx, set, nil)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

func failureLines(found host.Findings) (text string) {
	for _, f := range found.Failures() {
		text += "\n  " + f.String()
	}
	return text
}

// examineGroups returns all the reasons for which the node could not run the groups.
func (n *newcomer) examineGroups(ctx context.Context) (states []*storage.State, refusals []storage.Refusal, err error) {
	scan, err := n.Here.ScanServices(ctx, n.conf)
	if err != nil {
		return nil, nil, err
	}
	services, err := n.On(n.name).CompareServices(ctx, scan)
	if err != nil {
		return nil, nil, err
	}
	var copied []string
	for _, d := range services.Differences {
		if d.Ours != nil {
			copied = append(copied, d.Path)
		}
	}
	if states, err = n.examineBlank(ctx, n.conf, n.drbdConf, n.peer, n.name, copied); err != nil {
		return nil, nil, err
	}
	for _, s := range states {
		refusals = appendNew(refusals, n.refusals(s))
	}
	return states, refusals, nil
}

// examineBlank returns a state for each job of the cluster, whose second node is the blank one. That node will get the
// files in provided.
func (c *call) examineBlank(ctx context.Context, conf *config.Config, mirrors *drbd.Config, first, blank string, provided []string) (states []*storage.State, err error) {
	groups := conf.Resources.Groups
	if len(groups) == 0 { // The node must still have the packages and the devices.
		groups = []config.Group{{}}
	}
	for _, g := range groups {
		for _, job := range storage.JobsOf(conf, mirrors, g, []storage.Node{{Name: first}, {Name: blank}}) {
			nodes := c.setupCluster(job)
			s, err := nodes.Examine(ctx)
			if err != nil {
				return nil, err
			}
			for i, t := range nodes.Targets() {
				kind := kindAmong(provided, config.ParseResource(job.Services[i].Word, c.Here.Env()), t.Unit)
				for _, f := range s.Facts {
					f.Services[i].Kind = cmp.Or(f.Services[i].Kind, kind)
				}
			}
			states = append(states, s)
		}
	}
	return states, nil
}

// kindAmong returns the kind that a service has once these files are installed, or "". The letter case does not count,
// because a node can correct it only when it has the file.
func kindAmong(paths []string, r config.Resource, unit string) (kind string) {
	if r.Spec().IsOCF() { // hb check examines the agent.
		return "script"
	}
	for _, file := range paths {
		is := func(name string) bool { return strings.EqualFold(path.Base(file), name) }
		switch dir := path.Dir(file); {
		case is(unit), is(systemd.Template(unit)):
			return "unit"
		case is(r.Script) && (path.Base(dir) == config.ResourceDirName || dir == samefiles.InitDir), is(r.Script + ".container"):
			kind = "script"
		}
	}
	return kind
}

func appendNew(list, more []storage.Refusal) []storage.Refusal {
	for _, r := range more {
		if !slices.Contains(list, r) {
			list = append(list, r)
		}
	}
	return list
}

func (n *newcomer) refusals(s *storage.State) []storage.Refusal {
	f := &s.Facts[1]
	for i, service := range s.Facts[0].Services {
		if service.Kind == "" { // A service that the peer lacks too must not prevent the repair of the cluster.
			f.Services[i].Kind = cmp.Or(f.Services[i].Kind, "script")
		}
	}
	list := s.JoinRefusals(1)
	if f.HeartbeatRunning || len(f.Mirror.MountedOn) > 0 {
		list = append(list, storage.Refusal{Problem: n.name + ": heartbeat is running or a mirror is mounted, so the node is in use", Remedy: `see "hb status" there`})
	}
	for _, name := range f.Mirror.Others {
		if n.drbdConf.Resource(name) == nil {
			list = append(list, storage.Refusal{Problem: n.name + ": it has the DRBD resource " + name + ", which the cluster lacks", Remedy: "take it down and remove it from drbd.conf there"})
		}
	}
	return list
}

// drbddSettings returns those of the peer. Each node has its own drbdd.cf, so only the settings that hb init writes are taken over.
func (n *newcomer) drbddSettings(ctx context.Context) (storage.DrbddSettings, error) {
	if len(n.mirrors) == 0 {
		return "", nil
	}
	theirs, err := n.On(n.peer).ReadText(ctx, storage.DrbddSettingsFile)
	own, ownErr := n.On(n.name).ReadText(ctx, storage.DrbddSettingsFile)
	for _, words := range storage.DrbddSettings(theirs).Statements() {
		if !slices.Contains([]string{"evict-after", "scrub", "snapshot-store", "snapshot"}, words[0]) && !storage.DrbddSettings(own).Has(words[0]) {
			n.Printf("Warning: /etc/drbdd.cf sets %s on %s but not on %s. That file is not copied.", words[0], n.peer, n.name)
		}
	}
	return storage.DrbddSettings(theirs), cmp.Or(err, ownErr)
}
