package sandbox

import (
	"os"
	"testing"
	"time"
)

func TestFileThatIsWrittenAtOnceCounts(t *testing.T) {
	for range 100 {
		dir := t.TempDir()
		since := FileTime()
		if err := os.WriteFile(dir+"/log", nil, 0o600); err != nil {
			t.Fatal(err)
		}
		if err := os.Chtimes(dir+"/log", time.Time{}, time.Unix(1, 0)); err != nil { // cp -p does that.
			t.Fatal(err)
		}
		if claims := writtenIn(dir, "/var/log/app", since); len(claims) != 1 {
			t.Fatalf("got the claims %v", claims)
		}
	}
}
