package audit

import (
	"path/filepath"
	"slices"

	"example.org/classicha.git/heartbeatd/cluster/problem"
	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/heartbeatd/service/fsdamage"
	"example.org/classicha.git/internal/mounts"
	"example.org/classicha.git/internal/wording"
)

const repairAdvice = "take a snapshot and run fsck, as " + problem.RunbookFile + "#a-file-system-is-damaged shows"

// damageIn returns Host.Damage for a mount table.
func damageIn(table []*mounts.Mount) func(dir string) string {
	return func(dir string) string {
		m := mounts.Holding(table, dir)
		mounted := m != nil && m.Mountpoint == dir
		switch {
		case mounted && fsdamage.Errors(m) > 0:
			return "ext4 has recorded " + wording.Count(fsdamage.Errors(m), "error", "errors") + " in it"
		case mounted && fsdamage.ShutDown(m), fsdamage.Noted(filepath.Join(config.StateDir, fsdamage.NotesDir), dir):
			return "XFS has shut it down after an error"
		}
		return ""
	}
}

func (a *audit) damage(f *filesystem) string {
	if a.Damage == nil || f.bind {
		return ""
	}
	return a.Damage(f.dir)
}

func (a *audit) checkDamage(f *filesystem) {
	if lacksBarriers(f.Spec().FS.Options) {
		a.add(config.Warn, f.Pos, "remove nobarrier and barrier=0 from its options",
			"the file system %s has no barriers, so a power cut can damage it, and lose what its services have synced", f.dir)
	}
	if what := a.damage(f); what != "" && !slices.Contains(a.excluded(), "fsck:"+f.dir) {
		a.add(config.Warn, f.Pos, repairAdvice, "the file system %s is damaged, as seen on %s: %s", f.dir, a.Name, what)
	}
}
