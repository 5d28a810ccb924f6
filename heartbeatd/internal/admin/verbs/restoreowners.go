package verbs

import (
	"cmp"
	"context"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
)

// This file gives restored files to the accounts that owned them. A package chooses the IDs of its accounts when it is
// installed, so they can differ on a new server.

// idMap describes the users or the groups.
type idMap struct {
	kind  string
	saved map[int]string   // These are the names in the backup.
	nodes []map[string]int // These are the IDs on each node, this one first.
}

type ownerMap struct{ users, groups idMap }

// parseAccounts reads the names and IDs of a passwd or group file.
func parseAccounts(text string) map[string]int {
	ids := map[string]int{}
	for line := range strings.Lines(text) {
		if fields := strings.Split(line, ":"); len(fields) > 3 {
			_, seen := ids[fields[0]]
			if id, err := strconv.ParseUint(fields[2], 10, 31); err == nil && !seen {
				ids[fields[0]] = int(id)
			}
		}
	}
	return ids
}

func newIDMap(kind, saved string, nodes ...string) idMap {
	m, ids := idMap{kind: kind, saved: map[int]string{}}, parseAccounts(saved)
	for _, name := range slices.Sorted(maps.Keys(ids)) {
		if ids[name] != 0 {
			m.saved[ids[name]] = name
		}
	}
	for _, text := range nodes {
		m.nodes = append(m.nodes, parseAccounts(text))
	}
	return m
}

func (r *restoration) owners(ctx context.Context) (m ownerMap, err error) {
	read := func(kind, database string) (idMap, error) {
		saved, err := os.ReadFile(restoreDir + "/etc/" + database)
		if err != nil {
			return idMap{}, fmt.Errorf("the backup does not say who owns its files: %w", err)
		}
		var nodes []string
		for _, node := range r.Reached() {
			text, err := r.Run(ctx, node, "getent "+database)
			if err != nil {
				return idMap{}, err
			}
			nodes = append(nodes, text)
		}
		return newIDMap(kind, string(saved), nodes...), nil
	}
	if m.users, err = read("user", "passwd"); err == nil {
		m.groups, err = read("group", "group")
	}
	return m, err
}

func (m idMap) translate(old uint32) int {
	if name, named := m.saved[int(old)]; named {
		if id, exists := m.nodes[0][name]; exists {
			return id
		}
	}
	return int(old)
}

// check fails if the nodes disagree about the account that had an ID. It adds one that no node has to missing.
func (m idMap) check(old uint32, missing map[string]bool) error {
	name, named := m.saved[int(old)]
	if !named {
		return nil
	}
	id, exists := m.nodes[0][name]
	for _, ids := range m.nodes[1:] {
		if other, found := ids[name]; found != exists || other != id {
			return fmt.Errorf("the %s %s owns restored files, but does not have the same ID on all nodes; correct that with %[1]sadd or %[1]smod, and repeat the command", m.kind, name)
		}
	}
	if !exists {
		missing[fmt.Sprintf("%s %s (%d)", m.kind, name, old)] = true
	}
	return nil
}

// of returns the new owner of a restored file.
func (m ownerMap) of(info fs.FileInfo) (uid, gid int) {
	st := info.Sys().(*syscall.Stat_t)
	return m.users.translate(st.Uid), m.groups.translate(st.Gid)
}

// apply changes the owners in a tree, and returns the accounts that no longer exist. It must not be repeated, because the
// new ID of one account may be the old ID of another.
func (m ownerMap) apply(ctx context.Context, root string) ([]string, error) {
	missing, changed := map[string]bool{}, map[uint64]bool{}
	err := filepath.Walk(root, func(name string, info fs.FileInfo, err error) error {
		if err != nil {
			return err
		}
		st := info.Sys().(*syscall.Stat_t)
		if changed[st.Ino] { // This is another name of a file that has its new owner.
			return nil
		}
		if err := cmp.Or(ctx.Err(), m.users.check(st.Uid, missing), m.groups.check(st.Gid, missing)); err != nil {
			return err
		}
		uid, gid := m.of(info)
		if uid == int(st.Uid) && gid == int(st.Gid) {
			return nil
		}
		if st.Nlink > 1 {
			changed[st.Ino] = true
		}
		if err := os.Lchown(name, uid, gid); err != nil || info.Mode()&(fs.ModeSetuid|fs.ModeSetgid) == 0 {
			return err
		}
		return os.Chmod(name, info.Mode()) // The change of the owner has cleared these bits.
	})
	return slices.Sorted(maps.Keys(missing)), err
}
