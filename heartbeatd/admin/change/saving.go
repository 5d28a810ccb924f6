package change

import (
	"archive/tar"
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"path"
	"slices"
	"strconv"
	"strings"

	"example.org/classicha.git/heartbeatd/admin/host"
	"example.org/classicha.git/heartbeatd/admin/run"
	"example.org/classicha.git/heartbeatd/wire/manifest"
)

// This file saves the files of the services in the record of a change, and puts them back. The archives have the format of
// GNU tar, which 0.2.0 used.

const (
	servicesArchive = "old/services.tar" // hb undo restores this on all nodes.
	wantedArchive   = "new/services.tar" // An undo of edits writes this, and so does a change with record.Written.
	servicesSuffix  = ".services"        // old/NODE.services and new/NODE.services have plain copies for the operator.
)

// saving is what a new change knows about the previous files of the services.
type saving struct {
	baseline baseline
	previous string         // This peer has the previous version of what was edited on the local node.
	wanted   []host.Content // See wantedArchive.
	pending  bool           // A file differs between the nodes, and the change leaves it alone.
	missed   []string       // A peer that was away has an older version of these files than the previous one.

	common  []string       // All nodes have the same edit of these files.
	earlier []host.Content // These are the previous versions of those that existed.
	unknown []string       // These are like common, but their previous version is unknown.
}

// planSaving notes what a rollback and an undo must restore. Only a file that was compared before has its previous version on
// the peer.
func (c *Change) planSaving(n *node, p *host.Services, wasCompared func(string) bool) {
	unchanged := c.saving.baseline.unchanged()
	for _, d := range p.Differences {
		c.save(n.name, d.Path)
		if c.Options.Services != allServices || !wasCompared(d.Path) || cmp.Or(c.saving.previous, n.name) != n.name {
			continue
		}
		c.saving.previous = n.name
		c.addServicePath(d.Path, d.Ours, d.Theirs)
		if c.behind(n) && !unchanged(d.Path, d.Theirs) {
			c.saving.missed = append(c.saving.missed, d.Path)
		} else if !unchanged(d.Path, d.Ours) {
			c.save(c.s.Local, d.Path)
		}
	}
}

func (r *record) addServicePath(name string, versions ...*manifest.Entry) {
	if slices.ContainsFunc(versions, func(e *manifest.Entry) bool { return e != nil && e.Kind == manifest.Dir }) {
		r.ServiceDirs = append(r.ServiceDirs, name)
	} else {
		r.ServiceFiles = append(r.ServiceFiles, name)
	}
}

func (r *record) save(node, name string) {
	if r.Saved == nil {
		r.Saved = map[string][]string{}
	}
	r.Saved[node] = append(r.Saved[node], name)
}

func (c *Change) saveOnAll(paths ...string) {
	for _, n := range c.nodes {
		for _, name := range paths {
			c.save(n.name, name)
		}
	}
}

// beforeCommonEdits returns a node's files as they were before the edits that all nodes have.
func (s saving) beforeCommonEdits(contents []host.Content) []host.Content {
	return append(slices.DeleteFunc(slices.Clone(contents), func(f host.Content) bool { return slices.Contains(s.common, f.Path) }), s.earlier...)
}

// saveServices returns the files of the record that hold files of the services.
func (c *Change) saveServices(ctx context.Context) (map[string]string, error) {
	texts, saved := map[string]string{}, map[string][]host.Content{}
	if c.Saved == nil && c.ServiceFiles == nil {
		return texts, nil
	}
	if c.history.find(c.ID) != nil {
		return c.storedArchives(ctx)
	}
	if err := c.saveMissed(ctx); err != nil {
		return nil, err
	}
	for _, n := range c.nodes {
		if len(c.Saved[n.name]) == 0 {
			continue
		}
		contents, err := c.s.On(n.name).SaveFiles(ctx, c.Saved[n.name])
		if err != nil {
			return nil, onNode(n.name, err)
		}
		saved[n.name], texts["old/"+n.name+".tar"] = contents, pack(c.saving.beforeCommonEdits(contents), c.Saved[n.name])
		for _, f := range contents { // The archive lacks an edit that the change discards.
			if f.Kind == manifest.File && c.writes(f.Path) {
				texts["old/"+n.name+servicesSuffix+f.Path] = string(f.Data)
			}
		}
	}
	previous := c.saving.beforeCommonEdits(saved[cmp.Or(c.saving.previous, c.s.Local)])
	texts[servicesArchive] = pack(previous, c.servicePaths())
	if c.Undoes == handEdits || len(c.Written) > 0 {
		texts[wantedArchive] = pack(c.saving.wanted, c.servicePaths())
	}
	if c.Undoes == "" {
		texts["old/"+c.s.Local+".tar"] = pack(previous, c.Saved[c.s.Local])
		for _, f := range slices.Concat(saved[c.s.Local], c.saving.wanted) {
			if f.Kind == manifest.File {
				texts["new/"+c.s.Local+servicesSuffix+f.Path] = string(f.Data)
			}
		}
	}
	return texts, nil
}

// saveMissed takes the previous version of the missed files from the baseline. Without one, the local version stays.
func (c *Change) saveMissed(ctx context.Context) error {
	if len(c.saving.missed) == 0 {
		return nil
	}
	previous, err := c.baselineContents(ctx)
	var unknown []string
	for _, name := range c.saving.missed {
		if contents, known := previous(name); known {
			c.saving.earlier = append(c.saving.earlier, contents...)
			c.save(c.s.Local, name)
		} else {
			unknown = append(unknown, name)
		}
	}
	c.saving.common = append(c.saving.common, c.saving.missed...)
	if err != nil || len(unknown) == 0 {
		return err
	}
	local, err := c.s.Here.SaveFiles(ctx, unknown)
	c.saving.earlier = append(c.saving.earlier, local...)
	return err
}

// storedArchives is for the nodes that an interrupted change has not reached. The files may have been replaced since.
func (c *Change) storedArchives(ctx context.Context) (map[string]string, error) {
	holder := c.nodes[max(slices.IndexFunc(c.nodes, func(n *node) bool { return n.history.find(c.ID) != nil }), 0)]
	stored, err := c.s.On(holder.name).ReadFiles(ctx, c.dir()+"/*/*.tar")
	texts := map[string]string{}
	for name, text := range stored {
		texts[strings.TrimPrefix(name, c.dir()+"/")] = text
	}
	return texts, err
}

// archive reads an archive of a change from the first node that has it.
func (c *Change) archive(ctx context.Context, id, name string) ([]host.Content, error) {
	file := path.Join(host.HistoryDir, id, name)
	var failure error
	for _, n := range c.nodes {
		texts, err := c.s.On(n.name).ReadFiles(ctx, file)
		failure = cmp.Or(failure, err)
		if contents, err := unpack(texts[file]); err == nil {
			return contents, nil
		}
	}
	return nil, cmp.Or(failure, fmt.Errorf("the previous files of the services are unknown, because %s is missing or damaged", file))
}

func (c *Change) putBack(ctx context.Context, n *node, paths []string, id, name string) error {
	contents, err := c.archive(ctx, id, name)
	if err != nil {
		return err
	}
	return onNode(n.name, c.s.On(n.name).RestoreFiles(ctx, paths, contents))
}

// undoServices puts back the files that the undone change has replaced, and removes those that it has added.
func (c *Change) undoServices(ctx context.Context) (first error) {
	id, name := c.Undoes, servicesArchive
	if c.Undoes == handEdits {
		id, name = c.ID, wantedArchive
	}
	for _, n := range c.nodes {
		if paths := c.servicePaths(); len(paths) > 0 {
			first = cmp.Or(first, c.putBack(ctx, n, paths, id, name))
		}
		if paths := c.savedAlone(n.name); len(paths) > 0 {
			first = cmp.Or(first, c.putBack(ctx, n, paths, c.Undoes, "old/"+n.name+".tar"))
		}
	}
	return first
}

// savedAlone returns the paths of which a node had a version of its own, because they had only just been listed.
func (r *record) savedAlone(node string) []string {
	return slices.DeleteFunc(slices.Clone(r.Saved[node]), func(name string) bool { return slices.Contains(r.servicePaths(), name) })
}

// undonePaths returns all that undoServices changes.
func (c *Change) undonePaths() []string {
	paths := c.servicePaths()
	for _, n := range c.nodes {
		paths = append(paths, c.savedAlone(n.name)...)
	}
	return paths
}

// restoreServices returns the first steps of a rollback.
func (c *Change) restoreServices() (steps []run.Step) {
	for _, n := range c.nodes {
		paths, name := c.Saved[n.name], "old/"+n.name+".tar"
		if !c.Further { // 0.2.0 has kept no copy of the source's files, so they stay.
			paths, name = c.ServiceFiles, servicesArchive
		}
		if len(paths) == 0 || !c.Further && n.name == c.Options.Source {
			continue
		}
		steps = append(steps, run.Step{Text: "Restore the files of the services on " + n.name + ".", Run: func(ctx context.Context) error {
			if _, err := c.archive(ctx, c.ID, name); !c.Further && err != nil { // It had no tar.
				c.s.Printf("    Warning: %v.", err)
				return nil
			}
			return c.putBack(ctx, n, paths, c.ID, name)
		}})
	}
	return steps
}

// unrestored returns a sentence about the edits that neither a rollback nor an undo takes back, or "".
func (c *Change) unrestored() string {
	if c.scan == nil || c.Options.Services != allServices {
		return ""
	}
	if c.saving.baseline.Digests == nil && len(c.conf.Ext.Same) > 0 {
		return ".\nhb has not saved the files of the services yet, so an edit of them that every node has stays as it is"
	}
	left := slices.DeleteFunc(c.editedHere(), func(name string) bool { return slices.Contains(c.Saved[c.s.Local], name) })
	if len(left) == 0 {
		return ""
	}
	return ".\nhb does not know the previous version of " + List(left[:min(len(left), 5)]) + ", so that edit stays until you correct it"
}

const (
	accessRecord  = "SCHILY.acl.access"
	defaultRecord = "SCHILY.acl.default"
)

var tarTypes = map[manifest.Kind]byte{manifest.File: tar.TypeReg, manifest.Dir: tar.TypeDir, manifest.Link: tar.TypeSymlink}

// pack returns an archive of the contents that have one of the paths.
func pack(contents []host.Content, paths []string) string {
	var b bytes.Buffer
	out := tar.NewWriter(&b)
	paths = slices.Sorted(slices.Values(paths))
	for _, f := range contents {
		if _, wanted := slices.BinarySearch(paths, f.Path); !wanted {
			continue
		}
		h := &tar.Header{Name: f.Path, Typeflag: tarTypes[f.Kind], Mode: int64(f.Mode), Uname: f.User, Gname: f.Group, PAXRecords: map[string]string{}}
		h.Uid, _ = strconv.Atoi(f.User)
		h.Gid, _ = strconv.Atoi(f.Group)
		for _, entry := range strings.FieldsFunc(f.ACL, isACLSeparator) {
			if entry, isDefault := strings.CutPrefix(entry, "default:"); isDefault {
				h.PAXRecords[defaultRecord] += entry + "\n"
			} else {
				h.PAXRecords[accessRecord] += entry + "\n"
			}
		}
		data := f.Data
		if f.Kind == manifest.Link {
			h.Linkname, data = string(data), nil
		}
		h.Size = int64(len(data))
		if out.WriteHeader(h) != nil {
			return "" // unpack refuses this, so that no file is taken for a new one.
		}
		_, _ = out.Write(data)
	}
	_ = out.Close()
	return b.String()
}

func isACLSeparator(r rune) bool { return r == ',' || r == '\n' }

func unpack(archive string) (contents []host.Content, err error) {
	if archive == "" {
		return nil, io.ErrUnexpectedEOF
	}
	for in := tar.NewReader(strings.NewReader(archive)); ; {
		h, err := in.Next()
		if errors.Is(err, io.EOF) {
			return contents, nil
		}
		if err != nil && !errors.Is(err, tar.ErrInsecurePath) || !path.IsAbs(h.Name) {
			return nil, tar.ErrHeader
		}
		f := host.Content{Path: path.Clean(h.Name), Kind: manifest.File, Mode: uint32(h.Mode) & 0o7777,
			User: cmp.Or(h.Uname, strconv.Itoa(h.Uid)), Group: cmp.Or(h.Gname, strconv.Itoa(h.Gid))}
		acl := strings.FieldsFunc(h.PAXRecords[accessRecord], isACLSeparator)
		for _, entry := range strings.FieldsFunc(h.PAXRecords[defaultRecord], isACLSeparator) {
			acl = append(acl, "default:"+entry)
		}
		f.ACL = strings.Join(acl, ",")
		if f.Data, err = io.ReadAll(io.LimitReader(in, int64(len(archive)))); err != nil {
			return nil, err
		}
		switch first := slices.IndexFunc(contents, func(c host.Content) bool { return c.Path == h.Linkname }); {
		case h.Typeflag == tar.TypeDir:
			f.Kind = manifest.Dir
		case h.Typeflag == tar.TypeSymlink:
			f.Kind, f.Data = manifest.Link, []byte(h.Linkname)
		case h.Typeflag == tar.TypeLink && first >= 0:
			f.Data = contents[first].Data
		case h.Typeflag != tar.TypeReg:
			return nil, tar.ErrHeader
		}
		contents = append(contents, f)
	}
}
