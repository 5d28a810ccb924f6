package hbservice

import (
	"context"
	"errors"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"example.org/classicha.git/heartbeatd/internal/audit"
	"example.org/classicha.git/heartbeatd/internal/services"
	"example.org/classicha.git/heartbeatd/internal/status/proof"
)

// This file asks PostgreSQL which libraries sort its text, and which of their versions it has recorded.

// These queries return "PROVIDER|RECORDED|ACTUAL" for each collation that a database uses. The columns of an index are in
// pg_attribute too. Only PostgreSQL 15 and later record a version for a database's default.
const (
	sortsBytes       = `'^(C|POSIX|C[.].*)$'`
	columnCollations = `SELECT concat(collprovider, '|', collversion, '|', pg_collation_actual_version(oid)) FROM pg_collation ` +
		`WHERE oid IN (SELECT attcollation FROM pg_attribute) AND (collprovider = 'i' OR collprovider = 'c' AND collcollate !~* ` + sortsBytes + `)`
	ownDatabase    = ` FROM pg_database WHERE datname = current_database() AND `
	collationsOf14 = columnCollations + ` UNION SELECT 'c||'` + ownDatabase + `datcollate !~* ` + sortsBytes
	collationsOf15 = columnCollations + ` UNION SELECT concat(datlocprovider, '|', datcollversion, '|', pg_database_collation_actual_version(oid))` +
		ownDatabase + `pg_database_collation_actual_version(oid) IS NOT NULL`
)

const collationsLimit = 10 * time.Second

var collationRow = regexp.MustCompile(`^([ci])\|([0-9.]{0,20})\|([0-9.]{0,20})$`)

// Databases returns those of the installed versions on which the data of running resources depends.
func Databases(ctx context.Context, host *audit.Host, runDir string, words []string) (d proof.Databases) {
	ctx, cancel := context.WithTimeout(ctx, collationsLimit)
	defer cancel()
	for _, word := range words {
		installed := Installed(ctx, "/", []string{word}, Installation{})
		d.Partly = d.Partly || installed.Error != "" && len(installed.Versions) == 0
		if !services.Find(word).Instances {
			d.Needs = appendNew(d.Needs, installed.Versions...)
			continue
		}
		servers, err := postmasters(host, host.Instance(word), processes())
		d.Partly = d.Partly || err != nil || len(servers) == 0
		memos := readMemo[map[int]postgresMemo](memoOf(runDir, word))
		for _, s := range servers {
			if s.phase() != nil {
				d.Partly = true
				continue
			}
			ask := s.asker(ctx)
			if memos[s.pid].Slots == 0 { // Without a login that has worked, the server would log a refusal.
				ask = func(string, string) ([]string, error) { return nil, errRefused }
			}
			addCollations(&d, strings.TrimSpace(s.read("cwd/PG_VERSION")), installed.Versions, ask)
		}
	}
	return d
}

// addCollations assumes both libraries for a database that it cannot ask.
func addCollations(d *proof.Databases, major string, installed []services.Version, ask func(database, query string) ([]string, error)) {
	libraries, query := map[string]string{"c": services.Glibc, "i": services.ICUOf(major)}, collationsOf15
	if number, _ := strconv.Atoi(major); number < 15 {
		query = collationsOf14
	}
	var used []string
	names, err := ask("postgres", allDatabases)
	for _, name := range names {
		rows, failure := ask(name, query)
		err = errors.Join(err, failure)
		for _, row := range rows {
			m := collationRow.FindStringSubmatch(row)
			if m == nil {
				continue
			}
			if used = append(used, libraries[m[1]]); m[2] != "" && m[3] != "" && m[2] != m[3] {
				d.Outdated = appendNew(d.Outdated, proof.OutdatedCollation{Database: name, Recorded: m[2], Actual: m[3]})
			}
		}
	}
	if err != nil {
		used = []string{libraries["c"], libraries["i"]}
		d.Partly = d.Partly || len(names) == 0 && !errors.Is(err, errRefused)
	}
	server := slices.IndexFunc(installed, func(v services.Version) bool { return !v.Sorts() && v.Number == major })
	for i, v := range installed {
		if i == server || server >= 0 && slices.Contains(used, v.Name) {
			d.Needs = appendNew(d.Needs, v)
		}
	}
}
