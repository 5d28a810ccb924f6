package hbservice

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"example.org/classicha.git/heartbeatd/catalog/services"
	"example.org/classicha.git/heartbeatd/status/proof"
)

func TestInstalledVersions(t *testing.T) {
	root := t.TempDir()
	install := func(file, prints string) {
		t.Helper()
		file = filepath.Join(root, file)
		script := fmt.Sprintf("#!/bin/sh\necho >>%s/runs\necho '%s'\n", root, prints)
		if err := errors.Join(os.MkdirAll(filepath.Dir(file), 0o700), os.WriteFile(file, []byte(script), 0o700)); err != nil { //nolint:gosec // It is a program.
			t.Fatal(err)
		}
	}
	install("bin/getconf", "glibc 2.41")
	t.Setenv("PATH", root+"/bin")
	install("usr/lib/postgresql/15/bin/postgres", "postgres (PostgreSQL) 15.14 (Debian 15.14-0+deb12u1) libicui18n.so.72")
	install("usr/lib/postgresql/17/bin/postgres", "postgres (PostgreSQL) 17beta1 libicui18n.so.76")
	install("usr/sbin/mariadbd", "/usr/sbin/mariadbd  Ver 10.11.14-MariaDB-0+deb12u2 for debian-linux-gnu on x86_64 (Debian 12)")
	install("usr/sbin/mysqld", "mysqld  Ver 8.0.36 for Linux")
	install("usr/bin/redis-server", "Redis server v=7.0.15 sha=00000000:0 malloc=jemalloc-5.3.0")
	words := []string{"postgresql@15-main", "mariadb", "redis-server", "valkey"}
	first := Installed(t.Context(), root, words, Installation{})
	if got := fmt.Sprint(first.Versions); got != "[postgres 15 glibc 2.41 C.UTF-8 2.35 ICU 72 postgres 17 ICU 76 mariadbd 10.11 redis-server 7.0]" || first.Error != "" {
		t.Errorf("found %s, with the error %q", got, first.Error)
	}
	_ = os.Remove(root + "/runs")
	again := Installed(t.Context(), root, words, first)
	if _, err := os.Stat(root + "/runs"); err == nil || len(again.Versions) != len(first.Versions) {
		t.Errorf("without a change, it has run a program or found %v", again.Versions)
	}
	install("usr/sbin/mariadbd", "mariadbd  Ver 11.8.3-MariaDB")
	install("usr/bin/redis-server", "error while loading shared libraries")
	if last := Installed(t.Context(), root, words, again); !strings.HasSuffix(fmt.Sprint(last.Versions), "mariadbd 11.8]") || !strings.Contains(last.Error, "redis-server") {
		t.Errorf("after an upgrade, it has found %+v", last)
	}
}

func TestTheDataNeedsOnlyTheLibrariesThatSortIt(t *testing.T) {
	installed := []services.Version{{Name: "postgres", Number: "15"}, {Name: services.Glibc, Number: "2.41"}, {Name: services.ICUOf("15"), Number: "72"},
		{Name: "postgres", Number: "17"}, {Name: services.ICUOf("17"), Number: "76"}}
	// Each answer is the rows of a query, or how it fails.
	for _, c := range []struct{ major, defaults, columns, want string }{
		{"15", "|||shop", "", `[postgres 15] [] [] ""`},
		{"17", "b|1|1|shop", "", `[postgres 17] [] [] ""`},
		{"15", "c|2.41|2.41|shop", "", `[postgres 15 glibc 2.41] [] [] ""`},
		{"15", "c||2.41|shop", "", `[postgres 15 glibc 2.41] [] [] ""`},
		{"15", "c|2.36|2.41|a|b", "i|153.120|153.120|a|b", `[postgres 15 glibc 2.41 ICU 72] [{a|b 2.36 2.41}] [] ""`},
		{"17", "|||shop", "i|153.120|153.128|shop", `[postgres 17 ICU 76] [{shop 153.120 153.128}] [] ""`},
		{"17", "c|2.36|2.41|shop", "refused", `[glibc 2.41 postgres 17 ICU 76] [{shop 2.36 2.41}] ["shop"] ""`},
		{"17", "|||shop", "late", `[glibc 2.41 postgres 17 ICU 76] [] ["shop"] ""`},
		{"17", "refused", "", `[glibc 2.41 postgres 17 ICU 76] [] [""] ""`},
		{"17", "late", "", `[glibc 2.41 postgres 17 ICU 76] [] [""] "PostgreSQL: i/o timeout"`},
		{"16", "c|2.41|2.41|shop", "", `[] [] [] ""`},
	} {
		var d proof.Databases
		addCollations(&d, c.major, installed, func(_, query string) ([]string, error) {
			answer := map[string]string{defaultsOf15: c.defaults, columnCollations: c.columns}[query]
			if err := map[string]error{"refused": errRefused, "late": os.ErrDeadlineExceeded}[answer]; err != nil {
				return nil, err
			}
			return strings.Fields(answer), nil
		})
		if got := fmt.Sprintf("%v %v %q %q", d.Needs, d.Outdated, d.Unread, d.Error); got != c.want {
			t.Errorf("%+v: got %s", c, got)
		}
	}
}

func FuzzMajorVersion(f *testing.F) {
	f.Add("mariadbd  Ver 11.8.3-MariaDB")
	f.Fuzz(func(t *testing.T, printed string) {
		if major := services.Find("mariadb").MajorIn(printed); strings.Trim(major, "0123456789.") != "" || len(major) > 9 {
			t.Errorf("%q cannot be sent to the peer", major)
		}
	})
}

func TestClustersAfterAnUpgradeOfTheData(t *testing.T) {
	root := t.TempDir()
	for file, text := range map[string]string{
		"etc/postgresql/15/main/postgresql.conf": "", "etc/postgresql/15/main/start.conf": "# auto: start it\n\nmanual\n",
		"etc/postgresql/17/main/postgresql.conf": "", "etc/postgresql/17/main/start.conf": "#   manual: do not start it\nauto",
		"data/15/main/global/pg_control": "", "data/17/main/global/pg_control": "", "data/18/other/global/pg_control": "",
	} {
		file = filepath.Join(root, file)
		if err := errors.Join(os.MkdirAll(filepath.Dir(file), 0o700), os.WriteFile(file, []byte(text), 0o600)); err != nil {
			t.Fatal(err)
		}
	}
	for word, want := range map[string]string{"postgresql": "[cluster 17]", "postgresql@15-main": "[cluster 15]", "postgresql@16-main": "[]", "mariadb": "[]"} {
		if got := fmt.Sprint(clustersOf(root, []string{word})); got != want {
			t.Errorf("%s would start %s", word, got)
		}
	}
	if got := fmt.Sprint(clusterIn("/usr/lib/postgresql/17/bin/postgres -D /data/17/main -c config_file=/etc/postgresql/17/main/postgresql.conf"), clusterIn("postgres -D /data")); got != "[cluster 17] []" {
		t.Errorf("the servers need %s", got)
	}
	old, upgraded := root+"/data/15/main", root+"/data/17/main"
	if newerData(old, []string{old}) != upgraded || newerData(upgraded, []string{upgraded}) != "" || newerData(old, []string{old, upgraded}) != "" {
		t.Error("only unused data of a later version is a problem")
	}
}

func TestCUTF8DiffersOnlyBeforeGlibc235(t *testing.T) {
	locale := func(glibc string) services.Version { return services.OfGlibc(glibc)[1] }
	if locale("2.31") == locale("2.36") || locale("2.36") != locale("2.41") {
		t.Errorf("Debian 11, 12 and 13 have %v, %v and %v", locale("2.31"), locale("2.36"), locale("2.41"))
	}
	var d proof.Databases
	addCollations(&d, "15", append(services.OfGlibc("2.31"), services.Version{Name: "postgres", Number: "15"}), func(_, _ string) ([]string, error) {
		return []string{"u|||shop"}, nil
	})
	if got := fmt.Sprint(d.Needs); got != "[C.UTF-8 2.31 postgres 15]" {
		t.Errorf("a database with C.UTF-8 needs %s", got)
	}
}
