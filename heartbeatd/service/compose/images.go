package compose

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
)

// This file keeps a copy of the project's images beside its files, so that the images move with the mirror. A start
// loads the archive if an image is missing or differs, and so every node runs the saved versions.

// archive returns the name of the archive (".tar"), or of its index (".json"), which maps image names to IDs.
func (a *agent) archive(extension string) string {
	if info, err := os.Stat(a.path); err == nil && info.IsDir() {
		return filepath.Join(a.path, "compose.images"+extension)
	}
	return a.path + ".images" + extension
}

// saved returns the index of the archive, or nil if there is none.
func (a *agent) saved() (index map[string]string, err error) {
	if _, err := os.Stat(a.archive(".tar")); errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	if err := readJSON(a.archive(".json"), &index); err != nil {
		return nil, fmt.Errorf("%w; run %s", err, a.command("save"))
	}
	return index, nil
}

// images returns the ID of each image of the project on this node. It is "" for a missing image.
func (p *project) images(ctx context.Context) map[string]string {
	ids := map[string]string{}
	for _, s := range p.services {
		if _, known := ids[s.Image]; !known && s.Image != "" && s.Replicas > 0 {
			out, _ := p.engine.run(ctx, "image", "inspect", "--format", "{{.Id}}", s.Image) // It fails if the image is missing.
			ids[s.Image] = imageID(out)
		}
	}
	return ids
}

func imageID(text string) string { return strings.TrimPrefix(strings.TrimSpace(text), "sha256:") }

// provideImages loads the archive if necessary, and returns the images of this node. An archive that cannot be loaded
// fails the start, because other versions of the images may not fit the data.
func (a *agent) provideImages(ctx context.Context, p *project) (map[string]string, error) {
	index, err := a.saved()
	if err != nil {
		return nil, err
	}
	present := p.images(ctx)
	for name, id := range present {
		if index[name] != "" && index[name] != id {
			a.note("INFO: image %s is missing or is not the saved version; loading %s", name, a.archive(".tar"))
			if _, err := p.engine.run(ctx, "load", "--input", a.archive(".tar")); err != nil {
				return nil, fmt.Errorf("cannot load %s: %w", a.archive(".tar"), err)
			}
			present = p.images(ctx)
			break
		}
	}
	for _, name := range slices.Sorted(maps.Keys(present)) {
		if present[name] == "" && inDrill() {
			return nil, fmt.Errorf("image %s is missing on this node, and is not saved; run %s on the active node", name, a.command("save"))
		} else if present[name] == "" {
			a.note("WARN: image %s is missing on this node, so this start needs a registry", name)
		}
	}
	if index == nil {
		a.note("WARN: the images of %s are not saved, so a failover needs them on the standby or in a registry; run %s", a.path, a.command("save"))
	}
	return present, nil
}

// savable reports whether an image keeps its name in an archive. One that is named by its digest does not.
func savable(image string) bool { return image != "" && !strings.Contains(image, "@") }

// unsaved reports an image that a container uses and that an existing archive lacks.
func (a *agent) unsaved(r *record, containers []container) error {
	index, err := a.saved()
	if index == nil {
		return err
	}
	for _, s := range r.Services {
		if savable(s.Image) && index[s.Image] == "" && len(s.replicas(containers)) > 0 {
			return fmt.Errorf("image %s is not saved for a failover; run %s", s.Image, a.command("save"))
		}
	}
	return nil
}

// save replaces the archive by one with the images that this node has now.
func (a *agent) save(ctx context.Context) error {
	e, tool, err := a.choose(ctx)
	if err != nil {
		return err
	}
	shared, err := a.groupStorage()
	if err != nil {
		return err
	}
	if dir := shared.unmounted(a.path); dir != "" {
		return fmt.Errorf("%s is not mounted on this node; save the images on the active node", dir)
	}
	p, err := a.load(ctx, e, tool)
	if err != nil {
		return err
	}
	if _, err := e.list(ctx); err != nil {
		return err
	}
	for _, s := range p.services {
		if !savable(s.Image) {
			a.note("WARN: the image of service %s is not saved, because it has no name with a tag; pull or build it on every node", s.Name)
		}
	}
	index := p.images(ctx)
	maps.DeleteFunc(index, func(name, _ string) bool { return !savable(name) })
	names := slices.Sorted(maps.Keys(index))
	if len(names) == 0 {
		return errors.New("there is no image to save; give the services images with tags, such as image: app:1.0")
	}
	if i := slices.IndexFunc(names, func(name string) bool { return index[name] == "" }); i >= 0 {
		return fmt.Errorf("image %s is missing on this node; run %s pull %[1]s, or build it", names[i], e)
	}
	if err := e.saveImages(ctx, a.archive(".tar"), names); err != nil {
		return err
	}
	if err := writeJSON(a.archive(".json"), index); err != nil { // This also flushes the directory.
		return err
	}
	a.note("INFO: saved %s in %s", strings.Join(names, ", "), a.archive(".tar"))
	return nil
}

// saveImages replaces an archive. The old one stays until the new one is on disk.
func (e engine) saveImages(ctx context.Context, file string, names []string) error {
	tmp := file + ".new"
	_ = os.Remove(tmp) // An interrupted save may have left it, and Podman does not overwrite an archive.
	defer func() { _ = os.Remove(tmp) }()
	args := []string{"save", "--output", tmp}
	if e == podman {
		args = append(args, "--multi-image-archive")
	}
	if _, err := e.run(ctx, append(args, names...)...); err != nil {
		return err
	}
	f, err := os.Open(filepath.Clean(tmp))
	if err != nil {
		return err
	}
	if err := errors.Join(f.Sync(), f.Close()); err != nil {
		return err
	}
	return os.Rename(tmp, file)
}
