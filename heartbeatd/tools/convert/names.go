package convert

import (
	"slices"

	"example.org/classicha.git/heartbeatd/config"
)

// groupNames keeps the names of the input: that of the VRRP sync group, or else of the first group or VRRP instance of a line.
func (w *writer) groupNames(h *config.Haresources) {
	for i, l := range w.resources[:min(len(w.resources), len(h.Groups))] {
		name := l.row.name
		if n := slices.IndexFunc(l.row.units, func(u *unit) bool { return u.name.Value != "" }); name.Value == "" && n >= 0 {
			name = l.row.units[n].name
		}
		if !isPlain(name.Value) {
			continue
		}
		key := h.Groups[i].Key
		if slices.ContainsFunc(h.Groups, func(g config.Group) bool { return g.Key == key && g.Home != h.Groups[i].Home }) {
			key = h.Groups[i].Home + "/" + key
		}
		w.ext = append(w.ext, line{text: "group " + name.Value + " " + key, what: "the name of " + name.What, at: name.At})
	}
}
