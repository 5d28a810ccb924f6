package docs

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

// unpackFixture makes an archive, and a root directory whose modes differ from those in the archive.
const unpackFixture = `umask 022
mkdir -p stage/etc/ha.d stage/sbin root/etc root/usr/sbin
echo new | tee stage/etc/ha.d/added stage/etc/replaced stage/sbin/program
chmod 750 stage/etc/ha.d
tar -C stage -czf archive.tgz .
echo old >root/etc/replaced
ln -s usr/sbin root/sbin
chmod 751 root root/etc root/usr/sbin
cat >modes <<END
#!/bin/sh
cd "$PWD" && stat -c '%a %n' root root/etc root/usr/sbin >>seen
END
chmod +x modes`

// TestMigrationKeepsDirectoryModes unpacks an archive into a scratch directory with the command of each guide. It also
// samples the modes while tar runs, because GNU tar 1.34 with --no-overwrite-dir sets them to 700 and restores them later.
func TestMigrationKeepsDirectoryModes(t *testing.T) {
	for _, guide := range []string{"migrate-drbd8.md", "migrate-heartbeat.md"} {
		t.Run(guide, func(t *testing.T) {
			dir := t.TempDir()
			sh := func(script string, env ...string) string {
				t.Helper()
				cmd := exec.CommandContext(t.Context(), "sh", "-ec", script)
				cmd.Dir, cmd.Env = dir, append(os.Environ(), env...)
				out, err := cmd.CombinedOutput()
				if err != nil {
					t.Fatalf("%s: %v\n%s", script, err, out)
				}
				return string(out)
			}
			sh(unpackFixture)
			sh(relativeUnpackCommand(t, guides(t)["compat/"+guide]),
				"TAR_OPTIONS=--blocking-factor=1 --checkpoint=1 --checkpoint-action=exec="+filepath.Join(dir, "modes"))
			if got, want := sh("test -s seen; ./modes; sort -u seen"), "751 root\n751 root/etc\n751 root/usr/sbin\n"; got != want {
				t.Errorf("the existing directories had the modes\n%swant only\n%s", got, want)
			}
			got := sh("cd root; cat etc/ha.d/added etc/replaced usr/sbin/program; readlink sbin; stat -c %a etc/ha.d")
			if want := "new\nnew\nnew\nusr/sbin\n750\n"; got != want {
				t.Errorf("the files, the link and the new directory are %q, want %q", got, want)
			}
		})
	}
}

// relativeUnpackCommand returns the guide's command with the paths of unpackFixture. It refuses a command that has any
// other slash, so that a change of the guide cannot make the test write to the real root directory.
func relativeUnpackCommand(t *testing.T, guide string) string {
	t.Helper()
	lines := regexp.MustCompile(`(?m)^.*tar -C / .*$`).FindAllString(guide, -1)
	if len(lines) != 1 {
		t.Fatalf("want one command that unpacks into /, found %q", lines)
	}
	command := regexp.MustCompile(`/root/\w+\.tgz`).ReplaceAllString(lines[0], "archive.tgz")
	command = strings.NewReplacer("-C / ", "-C root ", `"/$f"`, `"root/$f"`).Replace(command)
	if strings.Count(command, "/") != strings.Count(command, `"root/$f"`) {
		t.Fatalf("the command has a path that this test cannot redirect: %s", command)
	}
	return command
}
