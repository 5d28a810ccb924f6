package catalog

import (
	"path"
	"slices"
	"strings"
)

// Item is a resource of a group.
type Item struct {
	Spec
	Group, Index int
	Word         string // It names the resource in messages.
}

// Need says that a resource works only if its group runs on the same node as another group.
type Need struct {
	Group, Index, Other int
	Reason              string
}

// Needs returns at most one Need for each ordered pair of groups. items are in the order of haresources, and mirrorOf
// has the DRBD resource of each device that drbd.conf defines.
func Needs(items []Item, mirrorOf map[string]string) []Need {
	f := finder{mirrorOf: mirrorOf, providers: map[string][]*Item{}, paired: map[[2]int]bool{}}
	lastUser := map[int]int{}
	for i, it := range items {
		if it.Kind == Service || it.Kind == Mount || it.Kind == BlockLayer {
			lastUser[it.Group] = i
		}
	}
	for i := range items {
		it := &items[i]
		f.provide(it.ID, it)
		f.provide(it.Provides, it)
		if path.IsAbs(it.FS.Dir) {
			f.provide(path.Clean(it.FS.Dir), it)
			f.provide(anyMount, it)
		}
		if it.Kind == Mirror {
			if f.provide(anyMirror, it); lastUser[it.Group] <= i {
				f.provide(unusedMirror, it)
			}
		}
	}
	for i := range items {
		f.examine(&items[i])
	}
	return f.needs
}

// These keys of providers cannot be IDs or paths.
const (
	anyMount     = "any mount"
	anyMirror    = "any mirror"
	unusedMirror = "unused mirror" // Nothing in its own group can use it, so it is there for another group.
)

type finder struct {
	mirrorOf  map[string]string
	providers map[string][]*Item // The keys are IDs, mount points and devices.
	paired    map[[2]int]bool
	needs     []Need
}

func (f *finder) provide(key string, it *Item) {
	if key != "" {
		f.providers[key] = append(f.providers[key], it)
	}
}

// provider returns a resource for the first of the keys that has one, or nil. It prefers the user's own group, and then
// the nearest earlier group.
func (f *finder) provider(user *Item, keys ...string) *Item {
	for _, key := range keys {
		if list := f.providers[key]; len(list) > 0 {
			later, _ := slices.BinarySearchFunc(list, user.Group+1, func(it *Item, group int) int { return it.Group - group })
			return list[max(later-1, 0)]
		}
	}
	return nil
}

func (f *finder) add(it, other *Item, reason string) {
	if pair := [2]int{it.Group, other.Group}; it.Group != other.Group && !f.paired[pair] {
		f.paired[pair] = true
		f.needs = append(f.needs, Need{it.Group, it.Index, other.Group, reason})
	}
}

func (f *finder) uses(it *Item, verb string, other *Item) {
	if other != nil && other.Group != it.Group {
		f.add(it, other, it.Word+verb+other.Word)
	}
}

func mirrorID(name string) string { return Describe(DRBDDisk, []string{name}, nil).ID }

func (f *finder) examine(it *Item) {
	if it.ID != "" {
		f.add(it, f.providers[it.ID][0], "both have "+it.Word)
	}
	if it.Kind == Mirror {
		f.uses(it, " is also promoted by ", f.provider(it, mirrorID("all")))
	}
	if it.NeedsIP.IsValid() {
		f.uses(it, " needs ", f.provider(it, Describe(IPaddr, []string{it.NeedsIP.String()}, nil).ID))
	}
	for _, name := range it.Paths {
		if IsDRBDDevice(name) {
			f.usesDevice(it, name)
			continue
		}
		if name == path.Clean(it.FS.Dir) {
			name = path.Dir(name) // A mount needs the file system that has its mount point.
		}
		f.uses(it, " needs ", f.holder(it, name))
	}
	if nearest := f.provider(it, anyMount); nearest != nil && nearest.Group != it.Group {
		for _, dir := range it.StockData {
			f.uses(it, SeemsToNeed, f.holder(it, dir))
		}
	}
	// No configuration file says which device a volume group or a label is on.
	if it.Has(VolumeGroup) || isLabel(CanonicalDevice(it.FS.Device)) {
		f.guessMirror(it, unusedMirror)
	}
}

// holder returns the resource that provides an absolute path or the nearest directory above it, or nil.
func (f *finder) holder(user *Item, name string) *Item {
	for name != "/" && f.providers[name] == nil {
		name = path.Dir(name)
	}
	return f.provider(user, name)
}

func isLabel(device string) bool {
	return strings.HasPrefix(device, "/dev/disk/by-label/") || strings.HasPrefix(device, "/dev/disk/by-uuid/")
}

func (f *finder) usesDevice(it *Item, device string) {
	name := f.mirrorOf[device]
	if rest, ok := strings.CutPrefix(device, "/dev/drbd/by-res/"); ok {
		name = rest
	}
	if name != "" {
		f.uses(it, " needs ", f.provider(it, mirrorID(name), mirrorID("all")))
	} else if !it.FS.IsShared() {
		f.guessMirror(it, unusedMirror, anyMirror)
	}
}

func (f *finder) guessMirror(it *Item, keys ...string) {
	if nearest := f.provider(it, anyMirror); nearest != nil && nearest.Group != it.Group {
		f.uses(it, SeemsToNeed, f.provider(it, keys...))
	}
}

// SeemsToNeed is in the reason of a dependency that the files only suggest.
const SeemsToNeed = " seems to need "
