package snapstore

import (
	"cmp"
	"slices"
	"sort"
)

// Ranges are extents in ascending order that do not overlap. No method changes its receiver.
type Ranges []Extent

func (e Extent) end() int64 { return e.Off + e.Len }

// Bytes returns the sum of the lengths.
func (r Ranges) Bytes() (n int64) {
	for _, e := range r {
		n += e.Len
	}
	return n
}

// after returns the extents that end after off.
func (r Ranges) after(off int64) Ranges {
	return r[sort.Search(len(r), func(i int) bool { return r[i].end() > off }):]
}

// Overlaps reports whether r has any of n bytes from off on.
func (r Ranges) Overlaps(off, n int64) bool {
	r = r.after(off)
	return len(r) > 0 && r[0].Off < off+n
}

// With returns the union of r and extents in any order.
func (r Ranges) With(more []Extent) (union Ranges) {
	all := slices.Concat(r, more)
	slices.SortFunc(all, func(a, b Extent) int { return cmp.Compare(a.Off, b.Off) })
	for _, e := range all {
		if i := len(union) - 1; i >= 0 && e.Off <= union[i].end() {
			union[i].Len = max(union[i].Len, e.end()-union[i].Off)
		} else {
			union = append(union, e)
		}
	}
	return union
}

// Without returns the parts of r that are outside the holes.
func (r Ranges) Without(holes Ranges) (rest Ranges) {
	for _, e := range r {
		off := e.Off
		for _, hole := range holes.after(off) {
			if hole.Off >= e.end() {
				break
			}
			if hole.Off > off {
				rest = append(rest, Extent{off, hole.Off - off})
			}
			off = hole.end()
		}
		if off < e.end() {
			rest = append(rest, Extent{off, e.end() - off})
		}
	}
	return rest
}
