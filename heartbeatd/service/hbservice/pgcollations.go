package hbservice

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"example.org/classicha.git/heartbeatd/catalog/services"
	"example.org/classicha.git/heartbeatd/service/audit"
	"example.org/classicha.git/heartbeatd/status/proof"
)

// This file asks PostgreSQL which libraries sort its text, and which of their versions it has recorded.

// These queries return "PROVIDER|RECORDED|ACTUAL|DATABASE". The columns of an index are in pg_attribute too. Only
// PostgreSQL 15 and later record a version for a database's default. A default that needs no library has no provider, and
// the C.UTF-8 of libc has the provider u.
const (
	sortsBytes       = `'^(C|POSIX)$'`
	sortsCodePoints  = `'^C[.]'`
	usedCollations   = `SELECT attcollation FROM pg_attribute UNION SELECT unnest(partcollation::oid[]) FROM pg_partitioned_table UNION SELECT rngcollation FROM pg_range`
	columnCollations = `SELECT concat(CASE WHEN collprovider = 'c' AND collcollate ~* ` + sortsCodePoints + ` THEN 'u' ELSE collprovider::text END, '|', collversion, '|', ` +
		`pg_collation_actual_version(oid), '|', current_database()) FROM pg_collation ` +
		`WHERE oid IN (` + usedCollations + `) AND (collprovider = 'i' OR collprovider = 'c' AND collcollate !~* ` + sortsBytes + `)`
	defaultsOf14 = `SELECT concat(CASE WHEN datcollate ~* ` + sortsCodePoints + ` THEN 'u' WHEN datcollate !~* ` + sortsBytes + ` THEN 'c' END, '|||', datname)` + usableDatabases
	defaultsOf15 = `SELECT concat(CASE WHEN pg_database_collation_actual_version(oid) IS NOT NULL THEN datlocprovider::text ` +
		`WHEN datlocprovider = 'c' AND datcollate ~* ` + sortsCodePoints + ` THEN 'u' END, '|', datcollversion, '|', ` +
		`pg_database_collation_actual_version(oid), '|', datname)` + usableDatabases
)

const collationsLimit = 10 * time.Second

var collationRow = regexp.MustCompile(`(?s)^([a-z]?)\|([^|]{0,40})\|([^|]{0,40})\|(.+)$`)

// Databases returns those of the installed versions on which the data of running resources depends.
func Databases(ctx context.Context, host *audit.Host, runDir string, words []string) (d proof.Databases) {
	ctx, cancel := context.WithTimeout(ctx, collationsLimit)
	defer cancel()
	all := processes()
	var inUse []string
	for _, p := range mainProcesses(all, services.Find("postgresql").Process) {
		inUse = append(inUse, p.link("cwd"))
	}
	for _, word := range words {
		installed := Installed(ctx, "/", []string{word}, Installation{})
		if len(installed.Versions) == 0 {
			d.Error = cmp.Or(d.Error, installed.Error)
		}
		if !services.Find(word).Instances {
			d.Needs = appendNew(d.Needs, installed.Versions...)
			continue
		}
		servers, err := postmasters(host, host.Instance(word), all)
		if err != nil || len(servers) == 0 {
			d.Error = fmt.Sprintf("%s: %v", word, cmp.Or(err, errors.New("no server runs")))
		}
		memos := readMemo[map[int]postgresMemo](memoOf(runDir, word))
		for _, s := range servers {
			d.Newer = cmp.Or(d.Newer, newerData(s.link("cwd"), inUse))
			if err := s.phase(); err != nil {
				d.Error = fmt.Sprintf("%s %v", word, err)
				continue
			}
			ask := s.asker(ctx)
			if memos[s.pid].Slots == 0 { // Without a login that has worked, the server would log a refusal.
				ask = func(string, string) ([]string, error) { return nil, errRefused }
			}
			addCollations(&d, strings.TrimSpace(s.readData("PG_VERSION")), installed.Versions, ask)
			d.Needs = appendNew(d.Needs, clusterIn(s.title())...)
		}
	}
	return d
}

// addCollations assumes both libraries for a database that it cannot ask.
func addCollations(d *proof.Databases, major string, installed []services.Version, ask func(database, query string) ([]string, error)) {
	libraries, query := map[string]string{"c": services.Glibc, "u": services.CUTF8, "i": services.ICUOf(major)}, defaultsOf15
	if number, _ := strconv.Atoi(major); number < 15 {
		query = defaultsOf14
	}
	var used []string
	read := func(database, query, unread string) (names []string, _ error) {
		rows, err := ask(database, query)
		if err != nil {
			used, d.Unread = append(used, libraries["c"], libraries["i"]), append(d.Unread, unread)
		}
		for _, row := range rows {
			m := collationRow.FindStringSubmatch(row)
			if m == nil {
				continue
			}
			used, names = append(used, libraries[m[1]]), append(names, m[4])
			if libraries[m[1]] != "" && m[2] != "" && m[3] != "" && m[2] != m[3] {
				d.Outdated = appendNew(d.Outdated, proof.OutdatedCollation{Database: m[4], Recorded: m[2], Actual: m[3]})
			}
		}
		return names, err
	}
	names, err := read("postgres", query, proof.EveryDatabase)
	if err != nil && !errors.Is(err, errRefused) {
		d.Error = "PostgreSQL: " + err.Error()
	}
	for _, name := range names {
		_, _ = read(name, columnCollations, name) // It notes a failure in d.
	}
	server := slices.IndexFunc(installed, func(v services.Version) bool { return !v.Sorts() && v.Name != services.Cluster && v.Number == major })
	for i, v := range installed {
		if i == server || server >= 0 && slices.Contains(used, v.Name) {
			d.Needs = appendNew(d.Needs, v)
		}
	}
}
