package verbs

import (
	"cmp"
	"crypto/rand"
	"encoding/hex"
	"fmt"
	"path"
	"slices"
	"strings"

	drbd "example.org/classicha.git/drbdd/config"
	"example.org/classicha.git/heartbeatd/admin/change"
	"example.org/classicha.git/heartbeatd/admin/files"
	"example.org/classicha.git/heartbeatd/admin/setup"
	"example.org/classicha.git/heartbeatd/admin/storage"
	"example.org/classicha.git/heartbeatd/catalog"
	"example.org/classicha.git/heartbeatd/catalog/services"
	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/internal/redact"
)

// groupRequest is the command line of hb add.
type groupRequest struct {
	Nodes        []string // The first has the data.
	Services     []string
	Disk, VIP    string
	Name, FSType string
	Size         string
	Sync, Async  bool
	Replication  []string
	Local        []string
	Layout       func(word string) services.Layout

	Corrections       setup.Corrections
	Listed, OtherVIPs []string // See setup.Answers.
}

// existing returns the group that already has all that is requested. It fails if a group has only a part of it.
func (r groupRequest) existing(conf *config.Config, mirrors *drbd.Config) (*config.Group, error) {
	disk, _, _ := strings.Cut(r.Disk, ":/")
	for _, g := range conf.Resources.Groups {
		found := map[bool][]string{}
		for _, word := range append(slices.Clone(r.Services), r.VIP) {
			if id := catalog.DescribeWord(word).ID; word != "" && id != "" {
				has := slices.ContainsFunc(g.Resources, func(r config.Resource) bool { return r.Spec().ID == id })
				found[has] = append(found[has], redact.Word(word))
			}
		}
		if len(r.Services) == 0 && strings.EqualFold(g.Name, r.Name) {
			found[true] = []string{"the name " + r.Name}
		}
		if disk != "" {
			has := slices.ContainsFunc(storage.JobsOf(conf, mirrors, g, []storage.Node{{Name: r.Nodes[0]}}), func(j *storage.Job) bool {
				return j.Disk == disk || strings.HasPrefix(j.Disk, "/dev/disk/") && len(found[true]) > 0 && defaultDisk(mirrors, j.Resource(), j.Volume) == disk
			})
			found[has] = append(found[has], disk)
		}
		switch {
		case len(found[true]) == 0:
		case len(found[false]) == 0:
			return &g, nil
		default:
			return nil, fmt.Errorf(`group %s already has %s, but not %s; a new group needs its own service, disk and virtual IP. To change a group, edit haresources and run "hb apply"`,
				redact.Word(g.Label()), change.List(found[true]), change.List(found[false]))
		}
	}
	return nil, nil
}

// answers checks the request, and completes it from the existing mirrors and from an interrupted run.
func (r groupRequest) answers(mirrors *drbd.Config, old *addition) (*setup.Answers, error) {
	secret := make([]byte, 20)
	_, _ = rand.Read(secret)
	a := &setup.Answers{Slot: storage.FreeSlot(mirrors), Secret: cmp.Or(old.Secret, hex.EncodeToString(secret)), Encrypt: true}
	for _, node := range r.Nodes {
		a.Nodes = append(a.Nodes, setup.Node{Name: node})
	}
	if len(mirrors.Resources) > 0 {
		tls, _ := drbd.Last(mirrors.Merged(mirrors.Resources[0], drbd.SectionNet), "tls")
		a.Encrypt, a.NoEncrypt = tls.Value != "no", tls.Value == "no"
	}
	if old.Job != nil {
		a.Slot, r = old.Job.Slot, r.continuing(old)
	}
	a.Layout, a.Corrections, a.Listed, a.OtherVIPs = r.Layout, r.Corrections, r.Listed, r.OtherVIPs
	if len(r.Services) == 0 && r.Disk == "" {
		return nil, usageError("a group without a service needs a directory to mirror; add --disk=DISK:DIR, or name a service")
	}
	if len(r.Replication) == 0 {
		r.Replication = firstMirrorAddresses(mirrors, r.Nodes)
	}
	if err := r.fill(a); err != nil {
		return nil, usageError("%v", err)
	}
	switch job := a.Job(); {
	case len(job.Services) != len(a.Services):
		return nil, usageError("each SERVICE must be a unit or a resource script that runs a program; give a virtual IP with --vip, and a disk with --disk")
	case old.Job != nil && !old.Job.SameStorage(job):
		return nil, fmt.Errorf("the nodes, the disk, its file system or the directories differ from those of the first attempt. %w", old.unfinished())
	case a.Disk != "" && !a.Nodes[0].Replication.IsValid():
		return nil, usageError("the cluster has no mirror yet; give each node's address on the replication link, as in --replication=%s=198.51.100.11", r.Nodes[0])
	}
	return a, nil
}

// continuing takes what the request leaves open from the first attempt. A stopped service may report another layout.
func (r groupRequest) continuing(old *addition) groupRequest {
	var words []string
	for _, s := range old.Job.Services {
		words = append(words, s.Word)
	}
	r.Services, r.VIP = append(words, r.Services...), cmp.Or(r.VIP, old.VIP)
	r.Name, r.FSType, r.Sync = cmp.Or(r.Name, old.Name), cmp.Or(r.FSType, old.Job.FSType), r.Sync || old.Job.Sync
	r.Async = r.Async || old.Async
	r.Corrections = setup.Corrections{Same: slices.Concat(old.Corrections.Same, r.Corrections.Same), PerNode: slices.Concat(old.Corrections.PerNode, r.Corrections.PerNode),
		Check: cmp.Or(r.Corrections.Check, old.Corrections.Check)}
	examine := r.Layout
	if examine == nil {
		examine = services.StockLayout
	}
	r.Layout = func(word string) services.Layout {
		l := examine(word)
		if first, found := old.Found[word]; found && l.Monitor == "" {
			l.Config, l.Monitor, l.Greeting, l.Gaps.Check = first.Config, first.Monitor, first.Greeting, first.Monitor == ""
		}
		return l
	}
	if len(r.Local) == 0 {
		r.Local = old.Local
	}
	if old.Job.Disk == "" {
		return r
	}
	if r.Size == "" && old.Job.Size > 0 {
		r.Size = fmt.Sprint(old.Job.Size>>20, "M")
	}
	if r.Disk == "" || r.Disk == old.Job.Disk {
		r.Disk = old.Job.Disk + ":" + strings.Join(old.Job.Dirs(), ",")
	}
	if len(r.Replication) == 0 {
		for _, n := range old.Job.Nodes {
			r.Replication = append(r.Replication, n.Name+"="+n.Replication.String())
		}
	}
	return r
}

func (r groupRequest) fill(a *setup.Answers) (err error) {
	for _, word := range r.Services {
		err = cmp.Or(err, a.AddService(word))
	}
	for _, dirs := range r.Local {
		err = cmp.Or(err, a.AddLocal(dirs))
	}
	if r.VIP != "" {
		err = cmp.Or(err, a.SetAddress(r.VIP))
	}
	if r.Disk != "" {
		err = cmp.Or(err, a.SetDisk(r.Disk))
		for _, pair := range r.Replication {
			err = cmp.Or(err, a.SetReplication(pair))
		}
	}
	if r.Size != "" {
		err = cmp.Or(err, a.SetSize(r.Size))
	}
	a.Sync, a.Async = r.Sync, r.Async
	return cmp.Or(err, a.SetName(r.Name), a.SetFSType(r.FSType), a.Check())
}

// firstMirrorAddresses returns NODE=ADDRESS for the nodes of the first mirror.
func firstMirrorAddresses(mirrors *drbd.Config, nodes []string) (pairs []string) {
	if len(mirrors.Resources) == 0 {
		return nil
	}
	for _, node := range nodes {
		if h := storage.HostOf(mirrors.Resources[0], node); h != nil && h.Address != nil {
			pairs = append(pairs, node+"="+h.Address.IP)
		}
	}
	return pairs
}

// withAddition appends the texts to a copy of the files. It also returns a drbd.conf with only the new resource, if there is one.
func withAddition(set files.Set, env files.Env, texts []setup.File) (next files.Set, resource string, err error) {
	e := set.Edit(env)
	for _, f := range texts {
		if config.IsSecretFile(f.Name) {
			e.SeparateSecret(strings.TrimSuffix(path.Base(f.Name), config.SecretSuffix))
			continue
		}
		if f.Name != "drbd.conf" {
			for line := range strings.Lines(f.Text) {
				e.Add(f.Name, strings.TrimSpace(line))
			}
			continue
		}
		resource = setup.DRBDGlobal + f.Text
		if set[set.DRBDMain()] == "" {
			e.AddResource(setup.DRBDGlobal)
		}
		e.AddResource(strings.TrimSpace(f.Text))
	}
	next, err = e.Done()
	return next, resource, err
}

// overlap returns why the steps for the new group would stop a service or hide data of an existing one.
func overlap(conf *config.Config, a *setup.Answers) error {
	nested := func(a, b, separator string) bool {
		return strings.HasPrefix(a+separator, b+separator) || strings.HasPrefix(b+separator, a+separator)
	}
	for _, g := range conf.Resources.Groups {
		for _, r := range g.Resources {
			spec := r.Spec()
			clashes := slices.Concat(
				slices.DeleteFunc(a.Job().MountPoints(), func(dir string) bool {
					return spec.FS.Dir == "" || !nested(dir, strings.TrimSuffix(spec.FS.Dir, "/"), "/")
				}),
				slices.DeleteFunc(slices.Clone(a.Services), func(word string) bool { return !nested(catalog.DescribeWord(word).ID, spec.ID, "::") }))
			if len(clashes) > 0 {
				return fmt.Errorf("%s overlaps with %s of group %s, so the two cannot be in different groups", redact.Word(clashes[0]), redact.Word(r.Raw), redact.Word(g.Label()))
			}
		}
	}
	return nil
}
