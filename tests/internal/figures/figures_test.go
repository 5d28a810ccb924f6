package figures

import (
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"
)

const sample = header + "a/b-c\t1.0\t\t\ts\t1\told\tslow\tmake a\n" + "a/b-c@other\t1.0\t\t\ts\t1\told\tslow\tmake b\n" +
	"d\t12\t\t\tms\t1\told\tslow\tmake a\n" + "e\tdown\t\t\ts\t1\told\tslow\tmake a\n" + "f\t0.50\t0.40\t0.60\tshare\t3\told\tslow\tmake a\n"

func TestRecordChangesOnlyTheRowsOfItsCommand(t *testing.T) {
	file := filepath.Join(t.TempDir(), "figures.tsv")
	if err := os.WriteFile(file, []byte(sample), 0o600); err != nil {
		t.Fatal(err)
	}
	t.Setenv("FIGURES_FILE", file)
	t.Setenv("FIGURES_COMMAND", "make a")
	t.Setenv("FIGURES_COMMIT", "new")
	t.Setenv("FIGURES_HOST", "fast")
	Record([]float64{9, 2.04, 3, 4}, "A", `"b" c`)
	RecordTimes([]time.Duration{time.Second}, "d")
	RecordTimes([]time.Duration{1260 * time.Millisecond}, "e")
	RecordDown("f")
	Record([]float64{1}, "not published")
	want := header + "a/b-c\t3.5\t2.0\t9.0\ts\t4\tnew\tfast\tmake a\n" + "a/b-c@other\t1.0\t\t\ts\t1\told\tslow\tmake b\n" +
		"d\t1000\t1000\t1000\tms\t1\tnew\tfast\tmake a\n" + "e\t1.3\t1.3\t1.3\ts\t1\tnew\tfast\tmake a\n" + "f\tdown\t\t\tshare\t1\tnew\tfast\tmake a\n"
	if got, _ := os.ReadFile(filepath.Clean(file)); string(got) != want {
		t.Errorf("got\n%swant\n%s", got, want)
	}
}

func FuzzParse(f *testing.F) {
	f.Add(sample)
	f.Add(header + "a\t1\n")
	f.Fuzz(func(t *testing.T, text string) {
		if all, err := Parse(text); err == nil {
			if again, err := Parse(string(format(all))); err != nil || !slices.Equal(again, all) {
				t.Errorf("%v becomes %v (%v)", all, again, err)
			}
		}
	})
}
