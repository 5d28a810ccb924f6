package main

import (
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"example.org/classicha.git/tests/kit/testkit"
)

// Each stage notes its name. It fails if BROKEN names it, and interrupts the whole run if INTERRUPT does.
const sampleMakefile = `
prepare:; true
a b c:; echo $@$(ONLY) >>$(HA_TEST_RECORDS)/ran; [ $@ != "$(INTERRUPT)" ] || { kill $(RUN_PID); sleep 60; }; [ $@ != "$(BROKEN)" ]
gotest:; STAGE=fail $(GOTEST) .
nested:; tests/stages.sh 'gotest | a'
`

// enterRepository creates a repository with the real scripts, and with stages that take no time.
func enterRepository(t *testing.T) {
	t.Helper()
	testkit.NeedPrograms(t, "make", "bash", "flock", "git", "awk")
	tests, err := filepath.Abs("../..")
	if err != nil {
		t.Fatal(err)
	}
	enterSample(t)
	write(t, "go.mod", "module sample\ngo 1.27\n")
	write(t, "Makefile", sampleMakefile)
	for _, name := range []string{"HA_TEST_RESULTS", "MAKEFLAGS", "ONLY"} {
		t.Setenv(name, "")
	}
	t.Setenv("HA_TEST_RECORDS", t.TempDir())
	t.Setenv("GIT_CONFIG_GLOBAL", os.DevNull)
	t.Setenv("FROM", tests)
	shell(t, true, `mkdir -p tests/internal; cp "$FROM/stages.sh" "$FROM/tiers.sh" tests; cp -r "$FROM/internal/testlog" tests/internal
		git init -q; git config user.name test; git config user.email test@example.org; git add .; git commit -qm first`)
}

func shell(t *testing.T, succeeds bool, script string) string {
	t.Helper()
	out, err := exec.CommandContext(t.Context(), "sh", "-ec", script).CombinedOutput()
	if (err == nil) != succeeds {
		t.Fatalf("%s: %v\n%s", script, err, out)
	}
	return string(out)
}

func TestGateGoesOnAndListsAllFailures(t *testing.T) {
	enterRepository(t)
	out := shell(t, false, "BROKEN=b tests/tiers.sh gate nested 'b c'")
	const list = "== All failures:\nFAIL sample TestBroken\nFAIL nested; repeat it with: make nested\nFAIL b; repeat it with: make b\n== The gate FAILED"
	if !strings.Contains(out, list) || strings.Count(out, " passed after ") != 2 {
		t.Errorf("printed:\n%s\nwant two stages that passed, and at the end:\n%s", out, list)
	}
}

func TestLongTierResumes(t *testing.T) {
	enterRepository(t)
	const system = "RUN_PID=$$ exec tests/tiers.sh system prepare 'a b' c"
	for _, c := range []struct {
		what, script string
		succeeds     bool
		want         string
	}{
		{"an interruption", "INTERRUPT=b " + system, false, "a b"},
		{"the run after it", "BROKEN=c " + system, false, "b c"},
		{"the gate on an edited tree", "echo >>Makefile; tests/tiers.sh gate a", true, "a"},
		{"a new tree", "git commit -qam second; " + system, true, "c a b"},
		{"a selection", "ONLY=a,c " + system, true, "a c"},
		{"an unknown stage", "ONLY=d " + system, false, ""},
	} {
		shell(t, c.succeeds, `: >"$HA_TEST_RECORDS/ran"; `+c.script)
		if got := shell(t, true, `xargs <"$HA_TEST_RECORDS/ran"`); got != c.want+"\n" {
			t.Errorf("%s: ran %q, want %q", c.what, got, c.want)
		}
	}
	const want = `\ngate +passed +\w+\+\* +\d+ *\nb +passed +\w+ +\d+ *\nc +passed +\w+ +\d+ +1, last at \w+\nd +not run`
	if got := shell(t, true, "tests/tiers.sh status 'b | c' d"); !regexp.MustCompile(want).MatchString(got) {
		t.Errorf("the status is:\n%s", got)
	}
}

func TestNamedTestMustPass(t *testing.T) {
	enterSample(t)
	for names, want := range map[string]bool{"TestBroken": true, "TestBroken TestGated": false, "TestRenamed": false} {
		t.Setenv("HA_MUST_PASS", names)
		if err := run(io.Discard, t.TempDir(), []string{"."}); (err == nil) != want {
			t.Errorf("%s: %v", names, err)
		}
	}
}
