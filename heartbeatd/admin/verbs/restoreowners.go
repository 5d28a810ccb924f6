package verbs

import (
	"context"
	"fmt"
	"maps"
	"slices"

	"example.org/classicha.git/heartbeatd/admin/host"
	"example.org/classicha.git/heartbeatd/admin/storage"
	"example.org/classicha.git/heartbeatd/catalog/services"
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

// newIDs also covers the accounts that this node lacks, so that their files never belong to another account.
func (a accounts) newIDs() map[int]int {
	ids, taken := map[int]int{}, map[int]bool{}
	for _, node := range a.nodes {
		for _, id := range node {
			taken[id] = true
		}
	}
	for _, old := range slices.Sorted(maps.Keys(a.saved)) {
		id := old
		if i := slices.IndexFunc(a.nodes, func(node map[string]int) bool { _, has := node[a.saved[old]]; return has }); i >= 0 {
			id = a.nodes[i][a.saved[old]]
		} else {
			for taken[id] || id != old && a.saved[id] != "" {
				id++
			}
			taken[id] = true
		}
		if id != old {
			ids[old] = id
		}
	}
	return ids
}

// dataOwner is an account that owns restored files, with the ID that those have now.
type dataOwner struct {
	Kind, Name string
	ID         int
}

// owning returns the accounts that had the IDs in the backup.
func (a accounts) owning(ids []int) (list []dataOwner) {
	changed := a.newIDs()
	for _, old := range ids {
		if name, named := a.saved[old]; named {
			id, changes := changed[old]
			if !changes {
				id = old
			}
			list = append(list, dataOwner{a.kind, name, id})
		}
	}
	return list
}

// ownerRefusals returns the commands that give a node the owners of the data. n is its index in Reached.
func (r *restoration) ownerRefusals(n int) (list []storage.Refusal) {
	node := r.Reached()[n]
	for _, a := range []accounts{r.groups, r.users} { // useradd would create the group with another ID.
		for _, o := range r.progress.Owners {
			id, exists := a.nodes[n][o.Name]
			if o.Kind != a.kind || exists && id == o.ID {
				continue
			}
			name, options := quoted(o.Name), fmt.Sprintf("-%.1s %d", o.Kind, o.ID)
			if exists {
				list = append(list, storage.Refusal{Problem: fmt.Sprintf("%s: the %s %s has the ID %d, but its restored files have %d", node, o.Kind, o.Name, id, o.ID),
					Remedy: fmt.Sprintf("run there: %smod %s %s; find / -xdev -%.1[1]sid %[4]d -exec %s -h %[3]s {} +", o.Kind, options, name, id, map[string]string{"user": "chown", "group": "chgrp"}[o.Kind])})
				continue
			}
			if _, hasGroup := r.groups.nodes[n][o.Name]; o.Kind == "user" && (hasGroup || r.ownsData("group", o.Name)) {
				options += " -g " + name
			}
			list = append(list, storage.Refusal{Problem: fmt.Sprintf("%s: the %s %s, which owns restored files, does not exist", node, o.Kind, o.Name),
				Remedy: fmt.Sprintf("run there: %sadd %s %s", o.Kind, options, name)})
		}
	}
	return list
}

func (r *restoration) ownsData(kind, name string) bool {
	return slices.ContainsFunc(r.progress.Owners, func(o dataOwner) bool { return o.Kind == kind && o.Name == name })
}

// requireAccountsAndPrograms refuses the start. It comes after the data, whose owners the backup shows only when it is
// extracted, and after --no-start has let the operator copy files.
func (r *restoration) requireAccountsAndPrograms() error {
	var refusals []storage.Refusal
	for n := range r.Reached() {
		refusals = append(refusals, r.ownerRefusals(n)...)
	}
	for _, s := range r.states {
		// A node that joins is not asked for what the first node lacks too, but here no node has run the service.
		blank := storage.State{Job: s.Job, Facts: slices.Clone(s.Facts)}
		blank.Facts[0].Lacks = nil
		blank.Facts[1].Lacks = slices.DeleteFunc(slices.Clone(s.Facts[1].Lacks), func(need services.Need) bool {
			return need.MayBeAbsent() || r.ownsData(string(need.Kind), need.Name)
		})
		refusals = appendNew(refusals, blank.JoinRefusals(1))
	}
	if err := storage.Refuse(refusals); err != nil {
		return fmt.Errorf("%w\nThe data is restored, and nothing was started. Repeat the command afterwards; it does not extract the data again", err)
	}
	return nil
}
