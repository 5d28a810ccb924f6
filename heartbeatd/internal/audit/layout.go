package audit

import (
	"slices"

	"example.org/classicha.git/heartbeatd/internal/services"
)

// Layout examines how the service behind a word of haresources is set up on the host.
func (h *Host) Layout(word string) services.Layout {
	a := &audit{Host: h}
	l := services.StockLayout(word)
	if slices.ContainsFunc(l.Config, a.exists) {
		l.Config = slices.DeleteFunc(l.Config, func(p string) bool { return !a.exists(p) })
	}
	return l
}
