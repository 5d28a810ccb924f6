package evidence

import (
	"cmp"
	"context"
	"path/filepath"

	"example.org/classicha.git/heartbeatd/service/accounts"
	"example.org/classicha.git/heartbeatd/service/fsdamage"
	"example.org/classicha.git/heartbeatd/status/proof"
	"example.org/classicha.git/internal/mounts"
)

func (h *Host) dataOwners(ctx context.Context, group int) proof.Owners {
	var dirs []string
	for _, fs := range h.plan.Groups[group].Mounts {
		if fs.OwnsDevice() {
			dirs = append(dirs, fs.Dir)
		}
	}
	if len(dirs) == 0 {
		return proof.Owners{}
	}
	var ids [2][]uint32
	var summary string
	_, err := h.observe(ctx, &h.observers[group].owners, request{Owners: dirs}, &ids)
	if err == nil {
		summary, err = accounts.Summarize(ctx, ids, accounts.Getent)
	}
	if err != nil {
		return proof.Owners{Error: err.Error()}
	}
	return proof.Owners{Summary: summary}
}

// isDamaged reports whether ext4 has recorded errors. A walk could meet them again, and turn the file system read-only.
func isDamaged(dir string) bool {
	resolved, _ := filepath.EvalSymlinks(dir) // A missing directory is not walked either way.
	table, _ := mounts.Read(mounts.Self)
	m := mounts.Holding(table, resolved)
	return m != nil && fsdamage.Errors(m) > 0
}

func compareAccounts(ctx context.Context, summary string) proof.Accounts {
	difference, err := accounts.Compare(ctx, summary, accounts.Getent)
	onlyHere, lookupErr := accounts.OnlyHere(ctx, summary, accounts.Getent)
	if err := cmp.Or(err, lookupErr); err != nil {
		return proof.Accounts{Error: err.Error()}
	}
	return proof.Accounts{Difference: difference, OnlyHere: onlyHere}
}
