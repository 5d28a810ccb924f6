package change

import (
	"bytes"
	"context"
	"fmt"
	"maps"
	"reflect"
	"slices"

	"example.org/classicha.git/heartbeatd/admin/files"
	"example.org/classicha.git/heartbeatd/admin/host"
	"example.org/classicha.git/heartbeatd/admin/run"
	"example.org/classicha.git/heartbeatd/admin/storage"
	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/heartbeatd/service/samefiles"
	"example.org/classicha.git/heartbeatd/wire/manifest"
)

// This file writes files without bringing them into effect: for a node that is being set up, and for ha_propagate. It uses
// the same transaction as a Change, and keeps a dated backup of each replaced file in place of a record.

// EditDrbdd changes the drbdd.cf of a node for a mirror that is down. That cannot wait for a Change, because drbdd reads
// the lines of a mirror when it comes up, and a new mirror is up before it is in the cluster's files.
func EditDrbdd(ctx context.Context, s *run.Session, name string, edit func(storage.DrbddSettings) storage.DrbddSettings) error {
	text, err := s.On(name).ReadText(ctx, files.Path(s.Dir, drbddCF))
	next := string(edit(storage.DrbddSettings(text)))
	if err != nil || next == text {
		return err
	}
	return onNode(name, s.On(name).WriteConfig(ctx, files.Set{drbddCF: text}, files.Set{drbddCF: next}))
}

// Push gives a peer the local files of the cluster and of its services, except drbdd.cf. The texts in replacing, which may be
// nil, take the place of local ones. It removes only what the plan has named. The
// remarks name the files that cannot be made equal, and the directory of the backups.
func Push(ctx context.Context, s *run.Session, peer string, replacing files.Set) (remarks []string, err error) {
	set, err := s.Here.ReadConfig(ctx)
	if err != nil {
		return nil, err
	}
	interfaces, err := s.On(peer).Addresses(ctx)
	if err != nil {
		return nil, err
	}
	for i, f := range set {
		if text, replaced := replacing[f.Name]; replaced { // The text names the peer's interfaces, so the peer must not keep its old links.
			set[i].Data, set[i].Devices = []byte(text), slices.AppendSeq(slices.Clone(f.Devices), maps.Keys(interfaces))
		}
	}
	conf, err := textsOf(set).Config(s.Env())
	if err != nil {
		return nil, fmt.Errorf("nothing was copied, because heartbeat would not start with this node's files: %w", err)
	}
	source, err := newSource(ctx, s, conf, set)
	if err != nil {
		return nil, err
	}
	c, err := source.Compare(ctx, peer)
	if err != nil {
		return nil, err
	}
	for _, item := range c.Services.Skipped {
		remarks = append(remarks, peer+": "+item.Path+"  "+item.Text+"; "+item.Remedy)
	}
	remarks = append(remarks, keepOthers(peer, c.Services, announced(s, peer))...)
	if !c.Needed() {
		return remarks, nil
	}
	copied, err := s.On(peer).CopyConfig(ctx, c.Copy)
	if copied.Backup != "" {
		remarks = append(remarks, peer+": "+BackupRemark(copied))
	}
	if copied.ReloadError != "" {
		err = fmt.Errorf("the files were copied, but systemctl daemon-reload has failed: %s", copied.ReloadError)
	}
	return remarks, onNode(peer, err)
}

// BackupRemark says where the replaced files of the services are.
func BackupRemark(c host.Copied) string {
	return "the files that were replaced or removed are in " + c.Backup + "; see RESTORING in ha_propagate(8)"
}

// Source is the local node's side of a copy.
type Source struct {
	Scan *host.Scan

	s     *run.Session
	files host.Set
}

// ReadSource examines the local node. conf is its configuration, which may have errors.
func ReadSource(ctx context.Context, s *run.Session, conf *config.Config) (*Source, error) {
	set, err := s.Here.ReadConfig(ctx)
	if err != nil {
		return nil, err
	}
	return newSource(ctx, s, conf, set)
}

func newSource(ctx context.Context, s *run.Session, conf *config.Config, set host.Set) (*Source, error) {
	scan, err := s.Here.ScanServices(ctx, conf)
	if err != nil {
		return nil, err
	}
	source := &Source{Scan: scan, s: s}
	source.files = source.shared(set)
	return source, nil
}

// shared leaves out the files of DRBD that are listed under per_node.
func (src *Source) shared(set host.Set) host.Set {
	own := manifest.NewPatterns(samefiles.SpecOf(src.Scan.Conf, src.s.Dir).PerNode)
	return slices.DeleteFunc(set, func(f host.File) bool { return files.IsDRBD(f.Name) && own.Cover(f.Path) })
}

// Changed returns the name of a local file that is no longer what ReadSource has found, or "".
func (src *Source) Changed(ctx context.Context) (string, error) {
	now, err := ReadSource(ctx, src.s, src.Scan.Conf)
	if err != nil {
		return "", err
	}
	for _, f := range slices.Concat(src.files, now.files) {
		if a, b := src.files.Find(f.Name), now.files.Find(f.Name); a == nil || b == nil || !bytes.Equal(a.Data, b.Data) {
			return f.Name, nil
		}
	}
	if !reflect.DeepEqual(src.Scan.Manifest, now.Scan.Manifest) {
		return "a file of the services", nil
	}
	return "", nil
}

// Copy is what a peer lacks of a Source.
type Copy struct {
	host.Copy
	Peer  string
	Agree []string
}

// Compare changes nothing.
func (src *Source) Compare(ctx context.Context, peer string) (*Copy, error) {
	old, err := src.s.On(peer).ReadConfig(ctx)
	if err != nil {
		return nil, err
	}
	c := &Copy{Copy: host.Copy{Files: src.files, Old: src.shared(old)}, Peer: peer}
	c.Differ, c.Agree = host.Compare(c.Files, c.Old)
	c.Services, err = src.s.On(peer).CompareServices(ctx, src.Scan)
	return c, err
}

// Needed reports whether CopyConfig would change anything.
func (c *Copy) Needed() bool {
	return slices.ContainsFunc(c.Differ, host.Difference.Mended) || len(c.Services.Changes) > 0
}

// Forget removes the history of a node that is set up again; its peers have a copy. The next change would otherwise take
// each difference between the node's new files and its recorded ones for an edit.
func Forget(ctx context.Context, s *run.Session, name string) error {
	stored, err := s.On(name).ReadHistory(ctx)
	if err != nil {
		return err
	}
	for _, r := range parseHistory(stored) {
		if err := s.On(name).DropChange(ctx, r.ID); err != nil {
			return err
		}
	}
	return nil
}
