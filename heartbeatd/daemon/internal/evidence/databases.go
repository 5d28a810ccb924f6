package evidence

import (
	"cmp"
	"context"

	"example.org/classicha.git/heartbeatd/catalog/services"
	"example.org/classicha.git/heartbeatd/service/hbservice"
	"example.org/classicha.git/heartbeatd/status/proof"
)

// This file asks the observer for the versions of a group's databases.

func (h *Host) databaseWords(group int) (words []string) {
	for _, r := range h.groups[group].Resources {
		if services.HasMajor(r.Word) {
			words = append(words, r.Word)
		}
	}
	return words
}

func (h *Host) databases(ctx context.Context, group int) (d proof.Databases) {
	r := request{Databases: h.databaseWords(group), ConfDir: h.ConfDir, RunDir: h.RunDir}
	if r.Databases == nil {
		return d
	}
	if _, err := h.observe(ctx, &h.observers[group].versions, r, &d); err != nil {
		return proof.Databases{Error: err.Error()}
	}
	return d
}

func (h *Host) software(ctx context.Context, group int) proof.Software {
	o, found := &h.observers[group], hbservice.Installation{}
	r := request{Databases: h.databaseWords(group), Installed: cmp.Or(o.installed.Load(), &hbservice.Installation{})}
	if _, err := h.observe(ctx, &o.versions, r, &found); err != nil {
		return proof.Software{Error: err.Error()}
	}
	o.installed.Store(&found)
	if len(found.Versions) > 0 { // A version that is needed and does not run counts as missing.
		return proof.Software{Installed: found.Versions}
	}
	return proof.Software{Error: found.Error}
}
