package host

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"example.org/classicha.git/tests/kit/testkit"
)

// Each edit is also given to a real start, which must agree with the check.
func TestCheckOfPostgreSQLCoversItsStart(t *testing.T) {
	testkit.NeedSystem(t)
	m, etc, sh := inTemporaryRoot(t)
	const prelude = `pg=$(ls -d /usr/lib/postgresql/* | tail -n 1); dir=$PWD/postgresql/${pg##*/}/main
		ctl() { runuser -u postgres -- $pg/bin/pg_ctl -s -D $dir -l $dir/log "$@"; }
		`
	if err := os.Chmod(filepath.Dir(filepath.Dir(etc)), 0o755); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		stop := exec.Command("sh", "-c", prelude+"ctl stop -m immediate") //nolint:noctx // The test's context has ended.
		stop.Dir = etc
		_ = stop.Run()
	})
	sh(prelude + `install -d -o postgres $dir socket; runuser -u postgres -- $pg/bin/initdb -N -A peer --no-locale $dir
		printf "listen_addresses=''\nfsync=off\nunix_socket_directories='$PWD/socket'\n" >>$dir/postgresql.conf
		cp $dir/*.conf .; ctl start`)
	for edit, want := range map[string]string{
		"echo 'host shop shop 192.0.2.77 scram-sha-256' >>pg_hba.conf":       "invalid IP mask",
		"echo 'hostssl shop shop 192.0.2.77/32 scram-sha-256' >>pg_hba.conf": "",
		`echo "unix_socket_directories='$dir, /missing'" >>postgresql.conf`:  "/missing",
		": >pg_hba.conf":                                                           "no entries",
		"echo 'ssl=on' >>postgresql.conf":                                          "server.crt",
		"echo 'prot=1' >>postgresql.conf":                                          "prot",
		`echo "shared_preload_libraries='plpgsql, typo'" >>postgresql.conf`:        "typo is not installed",
		`printf "shared_preload_libraries='plpgsql'\nport=6543" >>postgresql.conf`: "",
	} {
		sh(prelude + "cd $dir; " + edit)
		complaint, untested, err := m.CheckService(t.Context(), "postgresql", false)
		starts := sh(prelude+"ctl restart >/dev/null 2>&1 || echo fails; cp *.conf $dir; ctl restart >/dev/null 2>&1") == ""
		if err != nil || want == "" && slices.Contains(untested, "port") != strings.Contains(edit, "port=") || strings.Contains(fmt.Sprint(untested), "pg_hba") ||
			!strings.Contains(complaint, want) || starts != (complaint == "") {
			t.Errorf("%s: got %q, %q and %v; the server starts: %t", edit, complaint, untested, err, starts)
		}
	}
	checkSyncfs(t, m, etc)
	sh(prelude + "$pg/bin/postgres -C recovery_init_sync_method -D $dir | grep -x syncfs")
	sh(prelude + "echo 'local all all reject' >$dir/pg_hba.conf; ctl restart")
	if complaint, untested, _ := m.CheckService(t.Context(), "postgresql", false); complaint != "" || len(untested) != 1 {
		t.Errorf("a server that refuses the login: got %q and %q, want an untested file", complaint, untested)
	}
}

func checkSyncfs(t *testing.T, m Readers, mount string) {
	t.Helper()
	dirs, err := m.SlowRecoveries(t.Context(), []string{"/nowhere", mount})
	if err != nil || len(dirs) != 1 {
		t.Fatalf("got %q and %v, want one server", dirs, err)
	}
	if err := m.UseSyncfs(t.Context(), dirs[0]); err != nil {
		t.Fatal(err)
	}
	if dirs, err = m.SlowRecoveries(t.Context(), []string{mount}); err != nil || len(dirs) != 0 {
		t.Errorf("the second time: got %q and %v", dirs, err)
	}
}
