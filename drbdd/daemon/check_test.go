package daemon

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"example.org/classicha.git/drbdd/config/drbddcf"
)

func TestCheckStartsNothing(t *testing.T) {
	file := filepath.Join(t.TempDir(), drbddcf.Name)
	for text, want := range map[string]string{"evict-after 6\n": "", "\nevict-after 6s\n": ":2:1: ", "logfacility x\n": "logfacility", "tls-key /k\n": "tls-"} {
		if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		var out strings.Builder
		if code := Main([]string{"-f", file, "--check"}, &out, &out); (code == 0) != (want == "") || !strings.Contains(drbddcf.Refusal(out.String()), want) {
			t.Errorf("%q: exit code %d, %s", text, code, &out)
		}
	}
}
