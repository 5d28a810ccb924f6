package catalog

import (
	"errors"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path"
	"slices"
	"strings"
	"testing"
)

// TestParametersAsTheScriptReadsThem gives resource.d/OCF all values of up to four significant characters.
func TestParametersAsTheScriptReadsThem(t *testing.T) {
	values := []string{""}
	for i := 0; len(values[i]) < 4; i++ {
		for _, c := range `"'\ #;` {
			values = append(values, values[i]+string(c))
		}
	}
	values = append(values, `"a\"b" # c`, "a b\t# c", `"a" "b"`, `'a\' #`, "$HOME=x", "a \r", `"a #b" c`)
	var text strings.Builder
	for i, value := range values {
		fmt.Fprintf(&text, "\n\n # p=x\n%sp%d=%s", []string{"", "export ", "\tOCF_RESKEY_", "export OCF_RESKEY_"}[i%4], i, value)
	}
	dir := t.TempDir()
	for name, data := range map[string]string{"/conf/OCF/Show/x": text.String(), "/resource.d/heartbeat/Show": "#!/bin/sh\nenv\n"} {
		if err := errors.Join(os.MkdirAll(path.Dir(dir+name), 0o700), os.WriteFile(dir+name, []byte(data), 0o700)); err != nil {
			t.Fatal(err)
		}
	}
	cmd := exec.CommandContext(t.Context(), "sh", "../../resource.d/OCF", "Show", "x", "p1=argument", "status")
	cmd.Env = append(os.Environ(), "HA_DIR="+dir, "OCF_ROOT="+dir, "HA_RSCTMP="+dir, "HA_LOGFILE="+dir+"/log")
	out, err := cmd.CombinedOutput()
	params := ItemReader{Dirs: []string{dir + "/missing", dir}, ReadFile: os.ReadFile}.Describe("OCF", []string{"Show", "x", "p1=argument"}).Params
	if err != nil || len(params) != len(values) {
		t.Fatalf("read %d of %d parameters; the script: %v\n%s", len(params), len(values), err, out)
	}
	exported := strings.Split(string(out), "\n")
	for i, value := range values {
		if name := fmt.Sprint("p", i); !slices.Contains(exported, "OCF_RESKEY_"+name+"="+params[name]) {
			t.Errorf("the script does not read %q as %q", value, params[name])
		}
	}
}

const unit = "[Mount]\nWhat = /dev/old\nWhat=\\\n# comment\n /dev/a%%\n;Type=xfs\nOptions=ro\n[Install]\nType=x"

func TestMountUnit(t *testing.T) {
	got := map[string]string{}
	if parseMountUnit(unit, got); !maps.Equal(got, map[string]string{"device": "/dev/a%", "options": "ro"}) {
		t.Errorf("got %q", got)
	}
}

func FuzzParameters(f *testing.F) {
	f.Add(unit)
	f.Add("export a=\"b\\\"c\" # d\n")
	f.Fuzz(func(t *testing.T, text string) {
		params := parseParameters(text)
		parseMountUnit(text, params)
		for name, value := range params {
			if name == "" || strings.Contains(value, "\n") {
				t.Errorf("%q=%q", name, value)
			}
		}
	})
}
