package tools

import (
	"context"
	"fmt"

	"example.org/classicha.git/heartbeatd/admin/remote"
	"example.org/classicha.git/heartbeatd/admin/verbs"
	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/internal/wording"
)

// mostServiceFindings keeps a directory in which every file differs from hiding the other findings.
const mostServiceFindings = 20

// serviceFileFindings compares the files of the services with those on host, as ha_propagate -n does.
func serviceFileFindings(ctx context.Context, shell *remote.Shell, services *remote.Services, there *remote.Facts, host string) (fs config.Findings) {
	add := func(level config.Level, text, remedy string) {
		fs = append(fs, pairFinding(level, "files", text, remedy)...)
	}
	plan, err := shell.Plan(ctx, host, services)
	if err != nil {
		add(config.Fail, err.Error(), "")
		return fs
	}
	remedy := copyRemedy(there, host)
	for _, item := range plan.Changes[:min(len(plan.Changes), mostServiceFindings)] {
		add(config.Warn, item.Path+" "+item.Text, remedy)
	}
	if more := len(plan.Changes) - mostServiceFindings; more > 0 {
		add(config.Warn, wording.Count(more, "more file differs", "more files differ")+" on "+host, copyCommand(there, host, "-n")+" lists them")
	}
	for _, item := range plan.Skipped {
		add(config.Warn, item.Path+" "+item.Text, item.Remedy)
	}
	for _, item := range plan.Notes {
		add(config.Info, item.Path+" "+item.Text, "")
	}
	if plan.Equal > 0 {
		add(config.OK, fmt.Sprintf("%s on %s", verbs.EqualServiceFiles(plan.Equal), host), "")
	}
	return fs
}
