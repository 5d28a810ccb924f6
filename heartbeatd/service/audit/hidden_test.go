package audit

import (
	"errors"
	"os"
	"testing"
	"time"

	"example.org/classicha.git/heartbeatd/catalog/services"
)

func TestAFileBelowAMountIsAFindingUnlessAPackageHasWrittenIt(t *testing.T) {
	dir, now := t.TempDir(), time.Now()
	write := func(name string, age time.Duration) {
		if err := errors.Join(os.WriteFile(dir+"/"+name, []byte("x"), 0o600), os.Chtimes(dir+"/"+name, now, now.Add(-age))); err != nil {
			t.Fatal(err)
		}
	}
	want := func(file, known string, upgrade time.Duration) {
		t.Helper()
		if got := writtenIn(dir, known, now.Add(-upgrade)); got != file {
			t.Errorf("found %q, want %q", got, file)
		}
	}
	write("original", 10*time.Hour)
	write(services.StaleNote, 9*time.Hour)
	write("of-a-package", 8*time.Hour+time.Minute)
	want("", "", 8*time.Hour)
	want("", "", 7*time.Hour)
	write("of-a-job", 6*time.Hour)
	want("of-a-job", "", 7*time.Hour)
	want("of-a-job", "of-a-job", 6*time.Hour-time.Minute)
	write(services.StaleNote, time.Hour)
	want("", "of-a-job", 6*time.Hour-time.Minute)
}
