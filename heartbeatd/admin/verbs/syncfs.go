package verbs

import (
	"cmp"
	"context"
	"slices"

	"example.org/classicha.git/heartbeatd/admin/run"
	"example.org/classicha.git/heartbeatd/admin/storage"
	"example.org/classicha.git/heartbeatd/catalog/services"
	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/node/resource"
)

const syncMethod = "recovery_init_sync_method"

// syncfsSteps shorten the crash recovery of the PostgreSQL servers that run in these groups.
func syncfsSteps(ctx context.Context, s *run.Session, groups []cluster.GroupView) (steps []run.Step, err error) {
	for _, g := range groups {
		mounts := postgresMounts(g)
		if len(mounts) == 0 || g.Owner == "" || s.Unreachable(g.Owner) != nil {
			continue
		}
		dirs, err := s.On(g.Owner).SlowRecoveries(ctx, mounts)
		if err != nil {
			return nil, err
		}
		for _, dir := range dirs {
			steps = append(steps, run.Step{Text: "Set " + syncMethod + " = syncfs in " + dir + "/postgresql.auto.conf, which shortens a crash recovery.",
				Run: func(ctx context.Context) error { return s.On(g.Owner).UseSyncfs(ctx, dir) }})
		}
	}
	return steps, nil
}

func postgresMounts(g cluster.GroupView) (mounts []string) {
	for _, word := range g.Resources {
		spec := resource.ParseWord(word).Spec()
		if row := services.Find(cmp.Or(spec.StockUnit, spec.Name)); row != nil && row.Name == "postgresql" {
			return mounts
		} else if spec.FS.Dir != "" {
			mounts = append(mounts, spec.FS.Dir)
		}
	}
	return nil
}

// syncfsNote puts useSyncfs into a plan. Its steps are known only when the server runs.
func syncfsNote(job *storage.Job) []string {
	for _, s := range job.Services {
		if row := services.Find(s.Word); row != nil && row.Name == "postgresql" && job.Disk != "" {
			return []string{"At the end, ALTER SYSTEM sets " + syncMethod + " = syncfs, unless you have chosen a value."}
		}
	}
	return nil
}

// useSyncfs is for new groups. They work without the setting, so a failure is only a warning.
func useSyncfs(ctx context.Context, s *run.Session, groups []cluster.GroupView) {
	steps, err := syncfsSteps(ctx, s, groups)
	for _, step := range steps {
		failure := step.Run(ctx)
		if failure == nil {
			s.Printf("PostgreSQL now has %s = syncfs, which shortens its crash recovery.", syncMethod)
		}
		err = cmp.Or(failure, err)
	}
	if err != nil {
		s.Printf(`Warning: %s was not set, so run "hb tune": %v`, syncMethod, err)
	}
}

func (c *call) tuneRecovery(ctx context.Context) ([]run.Step, error) {
	if slices.Contains(c.options["keep"], syncMethod) {
		return nil, nil
	}
	v, _ := c.View(ctx, c.Local) // Without a status, no server of the cluster is known.
	return syncfsSteps(ctx, c.Session, v.Groups)
}
