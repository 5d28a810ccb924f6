package setup

import (
	"path"
	"slices"

	"example.org/classicha.git/heartbeatd/admin/design"
	"example.org/classicha.git/heartbeatd/admin/storage"
	"example.org/classicha.git/heartbeatd/catalog"
	"example.org/classicha.git/heartbeatd/catalog/fence"
)

// isService reports whether a resource has to be installed, and might start at boot.
func isService(word string) bool {
	s := catalog.DescribeWord(word)
	return s.RunsProgram() || s.MountUnit != "" || s.IsOCF() && s.Kind != catalog.VirtualIP
}

// hasPorts reports whether a resource may listen on this host. A guest has an address of its own.
func hasPorts(word string) bool {
	s := catalog.DescribeWord(word)
	return s.RunsProgram() && s.Name != catalog.VirtualMachine
}

// Job returns what hb_init --apply needs to know of the answers.
func (a *Answers) Job() *storage.Job {
	j := &storage.Job{Slot: a.Slot, Disk: a.Disk, Size: a.Size, Mount: a.Mount, Binds: a.Binds, Gateway: a.Gateway, Witness: a.Witness != "", Fenced: len(a.Devices) > 0 || a.sets("stonith_host", "")}
	j.TLS, j.FSType, j.Sync = a.Encrypt && a.Disk != "", a.FSType, a.Sync
	for _, n := range a.Nodes {
		j.Nodes = append(j.Nodes, storage.Node{Name: n.Name, Addr: n.Addr, Replication: n.drbdAddress(), User: n.User})
	}
	for i, word := range slices.Concat(a.Services, a.otherResources()) {
		if isService(word) {
			j.Services = append(j.Services, storage.Service{Word: word, OnMirror: a.Disk != "" && i < len(a.Services)})
		}
	}
	for _, line := range a.syncDirs() {
		if line.Sync {
			j.Synced = append(j.Synced, line.Dir)
		}
	}
	j.Provided = slices.Clone(a.Local)
	for _, word := range a.Services {
		j.Provided = append(j.Provided, a.correctedLayout(word).Config...)
		if dir := catalog.DescribeWord(word).FS.Dir; dir != "" {
			j.Provided = append(j.Provided, dir)
		}
	}
	for _, d := range a.Devices {
		if fence.Agent(d.Type) && !slices.Contains(j.Agents, d.Type) {
			j.Agents = append(j.Agents, d.Type)
		}
	}
	if (a.Witness != "" || a.settings().Get(design.Directive("watchdog")).Value != "") && !a.sets("watchdog", "") {
		j.Watchdog = design.Watchdog
	}
	j.Mail = !a.NoMailer && slices.ContainsFunc(a.Alerts, func(target string) bool { return !path.IsAbs(target) })
	return j
}
