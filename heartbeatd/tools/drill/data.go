package drill

import (
	"context"
	"fmt"
	"path"
	"slices"
	"time"

	"example.org/classicha.git/heartbeatd/catalog/services"
	"example.org/classicha.git/heartbeatd/node/resource"
	"example.org/classicha.git/heartbeatd/node/writes"
	"example.org/classicha.git/heartbeatd/service/audit"
	"example.org/classicha.git/heartbeatd/service/drillstate"
	"example.org/classicha.git/heartbeatd/service/hbservice"
	"example.org/classicha.git/heartbeatd/status/proof"
	"example.org/classicha.git/internal/pace"
)

// This file finds a service that starts and passes its checks without the mirror's data, as when the standby's package has
// another default directory, or that would sort it differently.

// settleTime lets a service close a file that it uses only while it starts.
const settleTime = 3 * time.Second

// checkData returns false if the drill has failed.
func (a agent) checkData(ctx context.Context, started []step) bool {
	if a.job.OwnerData == "" {
		return true
	}
	return perform("data of the services", func() event {
		var g resource.Group
		q := writes.Query{Exclude: a.job.Exclude}
		for _, s := range started {
			if g.Resources = append(g.Resources, s.Resource); s.Device != "" {
				q.Mirrored = append(q.Mirrored, path.Clean(s.Spec.FS.Dir))
			}
		}
		if len(q.Mirrored) == 0 {
			return event{Kind: succeeded, Text: "no mirror is mounted"}
		}
		var err error
		if q.Services, err = a.runner.Writers(ctx, g); err != nil {
			return event{Kind: skipped, Text: err.Error()}
		}
		for i, u := range writes.Observe(ctx, q) {
			u.Local = append(writes.Linked(q, u.Databases), u.Local...)
			f, found := u.Stranded()
			if found && !f.Certain {
				found = a.job.OwnerData == proof.AllMirrored && staysOpen(ctx, q, i, f)
			}
			if found {
				return event{Kind: failed, Fault: drillstate.Data, Text: fmt.Sprintf("%s keeps data outside its mirror on %s: %s (%s)", u.Service, a.job.Node, f.Dir, f.Path),
					Output: []string{"(compare its package and its settings with those of the active node)"}}
			}
		}
		return event{Kind: succeeded}
	})
}

// noteCollations is no failure, because a failover would work, and the active node may have the same problem.
func (a agent) noteCollations(ctx context.Context, started []step) {
	for _, s := range started {
		if row := services.Find(s.Resource.Word); row == nil || !row.Instances {
			continue
		}
		for _, o := range hbservice.Databases(ctx, audit.System("", a.job.HaDir, nil), a.job.RunDir, []string{s.Resource.Word}).Outdated {
			send(event{Kind: warned, Subject: "database " + o.Database,
				Text: fmt.Sprintf("its indexes on text were built with collation version %s, and %s has %s", o.Recorded, a.job.Node, o.Actual)})
		}
	}
}

func staysOpen(ctx context.Context, q writes.Query, service int, f writes.File) bool {
	pace.Sleep(ctx, settleTime)
	u := writes.Observe(ctx, q)[service]
	return !u.OnMirror && slices.Contains(u.Local, f)
}
