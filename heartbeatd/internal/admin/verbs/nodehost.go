package verbs

import (
	"cmp"
	"context"
	"fmt"
	"path"
	"slices"
	"strings"

	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/heartbeatd/internal/admin/host"
	"example.org/classicha.git/heartbeatd/internal/admin/provision"
	"example.org/classicha.git/heartbeatd/internal/admin/run"
	"example.org/classicha.git/heartbeatd/internal/admin/storage"
	"example.org/classicha.git/heartbeatd/remote"
	"example.org/classicha.git/internal/wording"
)

// This file gives a new node the checks, the safeguards and the files that hb init gives a standby.

func (n *newcomer) prepareSteps(ctx context.Context) ([]run.Step, error) {
	old, err := n.Shell().Read(ctx, n.Host(n.name), n.Dir)
	if err != nil {
		return nil, err
	}
	if f := old.Find(config.HACfName); f != nil && !hasNode(string(f.Data), n.peer) {
		return nil, fmt.Errorf("%s has the configuration of another cluster; if that is no longer needed, remove %s there", n.name, f.Path)
	}
	states, err := n.examineGroups(ctx)
	if err != nil {
		return nil, err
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
		return provision.AddDrbddSettings(ctx, h, settings)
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
	return append(steps, run.Step{Text: "Copy the files of the cluster and of its services to " + n.name + ".", Run: func(ctx context.Context) error { return n.copyFiles(ctx, old) }}), nil
}

// examineGroups fails with all the reasons for which the node could not run the groups.
func (n *newcomer) examineGroups(ctx context.Context) (states []*storage.State, err error) {
	services, err := n.Shell().Plan(ctx, n.Host(n.name), remote.ScanServices(n.conf, n.Dir))
	if err != nil {
		return nil, err
	}
	copied, _ := services.Files()
	var refusals []storage.Refusal
	for _, g := range n.conf.Resources.Groups {
		for _, job := range storage.JobsOf(n.conf, n.drbdConf, g, n.pair()) {
			s, err := n.setupCluster(job).Examine(ctx)
			if err != nil {
				return nil, err
			}
			for _, r := range n.refusals(s, copied) {
				if !slices.Contains(refusals, r) {
					refusals = append(refusals, r)
				}
			}
			states = append(states, s)
		}
	}
	return states, storage.Refuse(refusals)
}

// refusals accepts a missing resource script or unit that is among the files to be copied.
func (n *newcomer) refusals(s *storage.State, copied []string) []storage.Refusal {
	f := &s.Facts[1]
	for i, service := range s.Job.Services {
		name, _, _ := strings.Cut(service.Word, "::")
		template, _, _ := strings.Cut(name, "@")
		provides := func(file string) bool {
			return slices.Contains([]string{name, name + ".service", template + "@.service"}, path.Base(file))
		}
		if s.Facts[0].Services[i].Kind == "" || slices.ContainsFunc(copied, provides) { // The first case is an OCF agent, which hb check examines.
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
		if words[0] != "evict-after" && words[0] != "scrub" && !storage.DrbddSettings(own).Has(words[0]) {
			n.Printf("Warning: /etc/drbdd.cf sets %s on %s but not on %s. That file is not copied.", words[0], n.peer, n.name)
		}
	}
	return storage.DrbddSettings(theirs), cmp.Or(err, ownErr)
}

func (n *newcomer) copyFiles(ctx context.Context, old remote.Set) error {
	files, scanned := remote.Here(n.Dir), remote.ScanServices(n.conf, n.Dir)
	for i, f := range files {
		files[i].Data = []byte(n.joined[f.Name])
	}
	services, err := n.Shell().Plan(ctx, n.Host(n.name), scanned)
	if err != nil {
		return err
	}
	for _, item := range services.Skipped {
		n.Printf("    Warning: %s %s; %s.", item.Path, item.Text, item.Remedy)
	}
	differ, _ := remote.Compare(files, old)
	if _, err := n.Shell().CopyAll(ctx, n.Host(n.name), n.Dir, files, old, differ, services); err != nil {
		return fmt.Errorf("%s: %w", n.name, err)
	}
	if _, err := n.Change(ctx, n.name, "sync -f /etc"); err != nil {
		return err
	}
	return n.guard(ctx, n.conf, n.drbdConf, n.name)
}
