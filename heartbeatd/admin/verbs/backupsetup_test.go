package verbs

import (
	"strings"
	"testing"

	"example.org/classicha.git/heartbeatd/admin/hosttest"
)

const setUpRestic = "backup --restic=sftp:restic@vault:shop"

func withRestic(t *testing.T) *hosttest.World {
	w := pair(t)
	rewrite(w, "ab", hosttest.Restic, "", "program")
	return w
}

func TestSetUpBackups(t *testing.T) {
	scenario{world: withRestic, node: "a", line: setUpRestic + " -y", check: func(t *testing.T, w *hosttest.World) {
		wantText(t, w, "ab", haextCF, "backup db every=1h /etc/backup/run", true)
		wantText(t, w, "ab", drbddCF, "snapshot-store r0 /var/lib/drbdd/r0.snap 256M", true)
		wantText(t, w, "ab", "/etc/backup/restic", "restic@vault -s sftp", true)
	}}.explore(t)
}

func TestBackupsAreScheduledOnlyIfEachNodeReachesTheRepository(t *testing.T) {
	inBubble(t, withRestic, func(t *testing.T, w *hosttest.World) {
		refused(t, w, "a", "backup --restic=sftp:-oProxyCommand=x:y -y", "not a repository")
		refused(t, w, "a", setUpRestic+" --every=1M -y", "--every")
		w.Nodes["b"].Files[hosttest.Restic] = "offline"
		fails(t, w, setUpRestic+" -y", "b: the repository cannot be opened")
		wantText(t, w, "ab", haextCF, "backup", false)
		w.Nodes["b"].Files[hosttest.Restic] = "program"
		hb(t, w, "a", setUpRestic+" -y")
		if r, text := resultOf(t, w, "b", setUpRestic+" -y"); r.Result != "unchanged" {
			t.Error(text)
		}
		hb(t, w, "b", setUpRestic+" --every=1d -y")
		wantText(t, w, "ab", haextCF, "backup db every=1d", true)
		if out := hb(t, w, "a", "backup all"); !strings.Contains(out, "group db has succeeded") {
			t.Error(out)
		}
		rewrite(w, "ab", "/var/lib/drbdd/r0.snap", "", "store")
		hb(t, w, "a", "remove db -y")
		wantText(t, w, "ab", drbddCF, " r0 ", false)
		wantText(t, w, "ab", "/var/lib/drbdd/r0.snap", "store", false)
	})
}

func FuzzKitScript(f *testing.F) {
	for _, repository := range []string{"sftp:restic@vault:shop", "sftp://restic@[2001:db8::1]:2222//srv/shop", "rest:https://u:it's@vault/shop", "/mnt/shop"} {
		if _, _, err := kitScript(repository); err != nil {
			f.Errorf("%s: %v", repository, err)
		}
		f.Add(repository)
	}
	f.Fuzz(func(t *testing.T, repository string) {
		if script, login, err := kitScript(repository); err == nil && (strings.Count(script, "\n") != 7 || strings.ContainsAny(login, "' $") || strings.HasPrefix(login, "-")) {
			t.Errorf("%q gives the login %q and\n%s", repository, login, script)
		}
	})
}

func TestRestoreFetchesTheNewestCopyThatHasAPath(t *testing.T) {
	inBubble(t, pair, func(t *testing.T, w *hosttest.World) {
		texts, dir := w.Nodes["a"].Files, w.Nodes["a"].Units["db.service"].DataDir
		texts["/backups/1999-12-20T12:00:00Z/run/drbdd/mnt/r0@backup/x/file"] = "backup"
		texts["/snapshots/1999-12-24T12:00:00Z/x/file"], texts["/snapshots/1999-12-28T12:00:00Z/other"] = "snapshot", "deleted"
		refused(t, w, "a", "restore "+dir+"/x/file --to=/no/dir", "/no does not exist")
		hb(t, w, "a", "restore "+dir+"/x/file --to=/new")
		hb(t, w, "a", "restore "+dir+"/x/file --to=/old --at=1999-12-22")
		if texts["/new/file"] != "snapshot" || texts["/old/file"] != "backup" {
			t.Errorf("got %q and %q", texts["/new/file"], texts["/old/file"])
		}
		refused(t, w, "a", "restore "+dir+"/x/file --to=/new/file", "already exists")
		refused(t, w, "a", "restore "+dir+"/x/file --to=/back --at=1999-12-01", "the oldest is the backup of 1999-12-20")
		refused(t, w, "a", "restore "+dir+"/typo --to=/back", "covered 3 copies")
		refused(t, w, "a", "restore /home/file --to=/back", "nor below /etc or "+dir)
	})
}

func TestEachNodeRecordsWhoHasChangedWhat(t *testing.T) {
	t.Setenv("SUDO_USER", "alice")
	inBubble(t, servicePair, func(t *testing.T, w *hosttest.World) {
		var onPeer strings.Builder
		w.Recorded = func(node, lines string) {
			if node == "b" {
				onPeer.WriteString(lines)
			}
		}
		rewrite(w, "a", webConf, "", "# new\n")
		if _, _ = hbWith(w, "a", hosttest.Fault{}, "apply -n"); onPeer.Len() > 0 {
			t.Errorf("a preview is recorded: %s", &onPeer)
		}
		hb(t, w, "a", "apply -y --force")
		_, _ = hbWith(w, "a", hosttest.Fault{}, "rolling -y hunter2")
		for _, want := range []string{"command by alice: hb apply --force", "command has changed " + webConf, "command has ended", "hb rolling ...", "command has failed"} {
			if !strings.Contains(onPeer.String(), want) {
				t.Errorf("%q is not in\n%s", want, &onPeer)
			}
		}
	})
}
