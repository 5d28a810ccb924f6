package synhold

import (
	"errors"
	"os"
	"strings"
	"testing"
	"time"
)

const serverLines = "\n/data\n1700000000\n5432\n/run/postgresql\n*\n  1 2\n"

func isReady(t *testing.T, pidFile string, age time.Duration) bool {
	t.Helper()
	dir := t.TempDir()
	if err := errors.Join(os.WriteFile(dir+"/.s.PGSQL.5432.lock", []byte("7\n"+dir+"\n"), 0o600), os.WriteFile(dir+"/postmaster.pid", []byte(pidFile), 0o600)); err != nil {
		t.Fatal(err)
	}
	return postgresReady(dir, time.Now().Add(age-time.Minute))
}

func TestOnlyANewServerCountsAsReady(t *testing.T) {
	for text, want := range map[string]bool{"7" + serverLines + "ready   \n": true, "7" + serverLines + "starting\n": false, "8" + serverLines + "ready   \n": false, "7\n": false} {
		if isReady(t, text, 0) != want || isReady(t, text, time.Hour) {
			t.Errorf("%q: want %t for a new server, and false for an old one", text, want)
		}
	}
}

func FuzzPostmasterPID(f *testing.F) {
	f.Add("7" + serverLines + "ready   \n")
	f.Fuzz(func(t *testing.T, text string) {
		if isReady(t, text, 0) && !strings.Contains(text, "ready") {
			t.Error("it counts as ready")
		}
	})
}
