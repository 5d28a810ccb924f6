// Package docs carries the pages beside it into the programs: go:embed reaches no others.
package docs

import "embed"

// Manual is what --install of either program puts in place.
//
//go:embed *.md compat examples how-to internals pictures recovery reference specs
var Manual embed.FS

// Trees are the directories of the manual. Each program installs all of them, so that every link works.
var Trees = []string{"compat", "examples", "how-to", "internals", "pictures", "recovery", "reference", "specs"}

// Removed lists the pages that the last release installs, and that this one lacks.
var Removed = []string{
	"compat/older-releases.md", "compat/first-cluster.md", "compat/first-mirror.md", "compat/operate.md", "compat/recovery.md", "compat/views.md",
	"examples/ansible/roles/heartbeatd/handlers/main.yml", "examples/ansible/roles/heartbeatd/tasks/configure.yml", "examples/ansible/roles/heartbeatd/tasks/restart.yml",
	"examples/ansible/roles/heartbeatd/tasks/run.yml", "examples/ansible/roles/heartbeatd/tasks/secret.yml", "examples/ansible/roles/heartbeatd/tasks/services.yml",
	"how-to/rollback.md", "internals/tested.md",
	"specs/access.md", "specs/disk-faults.md", "specs/exceptions.md", "specs/resources.md", "specs/resync-rules.md", "specs/scrub.md", "specs/witness.md",
	"reference/man/hb_check.8.md", "reference/man/hb_cleanup.8.md", "reference/man/hb_convert.8.md", "reference/man/hb_drill.8.md",
	"reference/man/hb_init.8.md", "reference/man/hb_link.8.md", "reference/man/hb_maint.8.md", "reference/man/hb_mon.8.md",
	"reference/man/hb_ra.8.md", "reference/man/hb_sim.8.md", "reference/man/hb_standby.8.md", "reference/man/hb_timeline.8.md",
}
