package hbservice

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"time"
)

// This file logs in to further databases. One of them can depend on something that this host lacks, such as a locale.

const (
	usableDatabases = ` FROM pg_database WHERE datallowconn AND datconnlimit <> -2` // An interrupted DROP DATABASE leaves -2.
	// allDatabases begins with one database of each locale, because the time may not suffice for all.
	allDatabases = `SELECT datname` + usableDatabases + ` ORDER BY row_number() OVER (PARTITION BY datcollate, datctype)`
	otherLocales = `SELECT DISTINCT ON (datcollate, datctype) datname` + usableDatabases +
		` AND (datcollate, datctype) <> (SELECT datcollate, datctype FROM pg_database WHERE datname = current_database())`
)

func inDrill() bool { return os.Getenv("HA_DRILL") == "yes" }

// unusableError is a database that no client can use on this host.
type unusableError string

func (e unusableError) Error() string { return string(e) }

// checkDatabases returns an unusableError or nil. ask runs a query in a database.
func checkDatabases(ask func(database, query string) ([]string, error), list string) error {
	names, err := ask("postgres", list)
	if errors.Is(err, errRefused) && list == allDatabases {
		names, err = ask("template1", list)
	}
	for i := 0; ; i++ {
		if _, unusable := errors.AsType[unusableError](err); unusable {
			return err
		} else if i == len(names) {
			return nil
		}
		_, err = ask(names[i], "SELECT 1")
	}
}

// databases tries all of them in a drill. A real server is asked only for those with another locale, and only until they
// have worked. Its fault is a warning, because a restart would not help and would interrupt the other databases.
func (s *postmaster) databases(ctx context.Context, memo *postgresMemo) (code int, err error) {
	list, limit, code := otherLocales, time.Second, degraded
	if inDrill() {
		list, limit, code = allDatabases, 4*time.Second, failed
	} else if memo.Slots == 0 || memo.LocalesWork { // Without a login that has worked, the server would log a refusal.
		return healthy, nil
	}
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	err = checkDatabases(s.asker(ctx), list)
	memo.LocalesWork = err == nil && ctx.Err() == nil
	return code, err
}

// asker returns a function that runs a query in a database, as the server's own user.
func (s *postmaster) asker(ctx context.Context) func(database, query string) ([]string, error) {
	uid, user := s.owner()
	return func(database, query string) (rows []string, err error) {
		c, err := dialAs(ctx, uid, s.endpoints[0].Address)
		if err == nil {
			err = converse(ctx, c, func(c io.ReadWriter) (err error) { rows, err = queryPostgres(c, user, database, query); return err })
		}
		return rows, err
	}
}

// refusalClasses begin the SQLSTATEs that concern only this login or this moment.
var refusalClasses = []string{"28", "3D", "42", "53", "55", "57"}

// queryPostgres returns the rows of a query that has one column.
func queryPostgres(c io.ReadWriter, user, database, query string) (rows []string, err error) {
	rows, _, err = postgresSession(c, postgresStartup(user, database), query, func(body string) error {
		fields := errorFields(body)
		if slices.Contains(refusalClasses, fmt.Sprintf("%.2s", fields['C'])) {
			return errRefused
		}
		return unusableError(fmt.Sprintf("cannot open the database %q: %.100s. %.150s", database, fields['M'], fields['D']))
	})
	return rows, err
}
