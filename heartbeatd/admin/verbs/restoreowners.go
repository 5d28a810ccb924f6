package verbs

import (
	"context"
	"fmt"
	"maps"
	"slices"

	"example.org/classicha.git/heartbeatd/admin/host"
)

// This file gives restored files to the accounts that owned them. A package chooses the IDs of its accounts when it is
// installed, so they can differ on a new server.

// accounts describes the users or the groups.
type accounts struct {
	kind  string
	saved map[int]string   // These are the names in the backup.
	nodes []map[string]int // These are the IDs on each node, this one first.
}

func (r *restoration) accounts(ctx context.Context, kind, database string) (accounts, error) {
	a, file := accounts{kind: kind, saved: map[int]string{}}, restoreDir+"/etc/"+database
	text, err := r.Here.ReadText(ctx, file)
	if err != nil {
		return a, err
	}
	if text == "" {
		return a, fmt.Errorf("the backup does not say who owns its files, because %s is missing", file)
	}
	saved := host.ParseAccounts(text)
	for _, name := range slices.Sorted(maps.Keys(saved)) {
		if saved[name] != 0 {
			a.saved[saved[name]] = name
		}
	}
	for _, node := range r.Reached() {
		ids, err := r.On(node).Accounts(ctx, database)
		if err != nil {
			return a, err
		}
		a.nodes = append(a.nodes, ids)
	}
	return a, nil
}

// readAccounts fills in users and groups.
func (r *restoration) readAccounts(ctx context.Context) (err error) {
	if r.users, err = r.accounts(ctx, "user", "passwd"); err != nil {
		return err
	}
	r.groups, err = r.accounts(ctx, "group", "group")
	return err
}

func (r *restoration) owners() host.Owners {
	return host.Owners{Users: r.users.newIDs(), Groups: r.groups.newIDs()}
}

func (a accounts) newIDs() map[int]int {
	ids := map[int]int{}
	for old, name := range a.saved {
		if id, exists := a.nodes[0][name]; exists && id != old {
			ids[old] = id
		}
	}
	return ids
}

// check fails if the nodes disagree about an account that had one of the IDs. It returns those that no node has.
func (a accounts) check(ids []int) (missing []string, err error) {
	for _, old := range ids {
		name, named := a.saved[old]
		if !named {
			continue
		}
		id, exists := a.nodes[0][name]
		for _, node := range a.nodes[1:] {
			if other, found := node[name]; found != exists || other != id {
				return nil, fmt.Errorf("the %s %s owns restored files, but does not have the same ID on all nodes; correct that with %[1]sadd or %[1]smod, and repeat the command", a.kind, name)
			}
		}
		if !exists {
			missing = append(missing, fmt.Sprintf("%s %s (%d)", a.kind, name, old))
		}
	}
	return missing, nil
}
