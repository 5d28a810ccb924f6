package release

import (
	"os"
	"os/exec"
	"runtime/debug"
	"strings"
	"testing"

	"example.org/classicha.git/tests/kit/testkit"
)

func TestCommitOfModuleVersion(t *testing.T) {
	for version, want := range map[string]string{
		"v0.0.0-20261228084827-0123456789ab":   "0123456789ab",
		"v0.2.1-0.20261228084827-0123456789ab": "0123456789ab",
		"v0.2.0":                               "",
		"(devel)":                              "",
	} {
		if got := recordedCommit(&debug.BuildInfo{Main: debug.Module{Version: version}}); got != want {
			t.Errorf("%s: got commit %q, want %q", version, got, want)
		}
	}
}

func FuzzRecordedCommit(f *testing.F) {
	f.Add("v0.0.0-20261228084827-0123456789ab", "")
	f.Add("(devel)", "0123456789abcdef")
	f.Fuzz(func(t *testing.T, version, revision string) {
		got := recordedCommit(&debug.BuildInfo{Main: debug.Module{Version: version}, Settings: []debug.BuildSetting{{Key: "vcs.revision", Value: revision}}})
		if abbreviate(got) != got {
			t.Errorf("%q is not an abbreviated commit", got)
		}
	})
}

// project is a git repository with this package, the make rules for the version, and a program that prints Line.
// Its first commit has the layout of version 0.1.0.
type project string

func newProject(t *testing.T) project {
	t.Helper()
	testkit.NeedPrograms(t, "git", "make", "tar")
	repo, err := testkit.Repo()
	if err != nil {
		t.Fatal(err)
	}
	p := project(t.TempDir())
	if out, err := p.run(`
		git init -q; git config user.name test; git config user.email test@localhost
		mkdir -p internal/release
		echo 'var Version = "0.1.0"' >internal/release/release.go
		git add .; git commit -qm old

		tar -C "$1" -cf - .gitattributes go.mod internal/release/release.go etc/packaging | tar -xf -
		sed -i 's/^var commit = "[0-9a-f]*"/var commit = "$Format:%H$"/' internal/release/release.go # The sources may be an archive.
		printf 'run:\n\t@go run -buildvcs=false -ldflags "$(LDFLAGS)" .\ninclude etc/packaging/version.mk\n' >Makefile
		echo 'package main; import "example.org/classicha.git/internal/release"; func main() { println(release.Line("p", "q")) }' >main.go
		git add .; git commit -qm new`, repo); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	return p
}

func (p project) run(script string, args ...string) (string, error) {
	cmd := exec.Command("sh", append([]string{"-ec", "unset GIT_DIR GIT_INDEX_FILE GIT_WORK_TREE MAKEFLAGS MAKELEVEL\n" + script, "sh"}, args...)...)
	cmd.Dir, cmd.Env = string(p), append(os.Environ(), "GIT_CONFIG_GLOBAL=/dev/null")
	out, err := cmd.CombinedOutput()
	return strings.TrimSpace(string(out)), err
}

func TestEveryBuildReportsTheVersion(t *testing.T) {
	p := newProject(t)
	hash, err := p.run("git rev-parse --short=12 HEAD")
	if err != nil {
		t.Fatal(err)
	}
	clean, dirty := " (commit "+hash+")", " (commit "+hash+"-dirty)"
	for _, c := range []struct{ build, version, commit string }{
		{"make", Version, clean},
		{"make VERSION=7.8", "7.8", clean},
		{"go run -buildvcs=true .", Version, clean},
		{"go run -buildvcs=false .", Version, ""},
		{"echo >>main.go; make", Version, dirty},
		{"go run -buildvcs=true .", Version, dirty},
		{"git archive --prefix=archive/ HEAD | tar -xf -; cd archive; make", Version, clean},
		{"rm -rf .git; make", Version, ""},
	} {
		want := "p " + c.version + ", behaves as q" + c.commit
		if got, err := p.run(c.build); err != nil || got != want {
			t.Errorf("%s: got %q (%v), want %q", c.build, got, err, want)
		}
	}
}

func TestVersionCheck(t *testing.T) {
	p := newProject(t)
	for settings, want := range map[string]string{
		"RELEASED=HEAD~":                   "is above the released 0.1.0",
		"RELEASED=HEAD~ VERSION=0.1.0":     "is not above",
		"RELEASED=HEAD~ VERSION=0.0.10":    "is not above",
		"RELEASED=HEAD~ VERSION=0.1.0-rc1": "cannot compare",
		"RELEASED=HEAD":                    "is not above the released " + Version,
		"RELEASED=HEAD VERSION=100.0.0":    "is above the released " + Version,
		"RELEASED=missing":                 "git fetch --unshallow",
	} {
		if got, err := p.run("make version-check " + settings); !strings.Contains(got, want) || (err == nil) != strings.HasPrefix(want, "is above") {
			t.Errorf("%s: got %q (%v), want %q", settings, got, err, want)
		}
	}
}
