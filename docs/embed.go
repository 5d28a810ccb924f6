// Package docs carries the pages beside it into the programs: go:embed reaches no others.
package docs

import "embed"

// Heartbeat is for heartbeatd --install: of the manual pages, those that are not drbdd's.
//
//go:embed *.md compat examples how-to internals pictures recovery reference specs man/[^d]* man/dopd.8 man/drbd-peer-outdater.8
var Heartbeat embed.FS

// Drbd is for drbdd --install.
//
//go:embed *.md compat examples how-to internals pictures recovery reference specs man/drbd[.a-z]* man/drbd-overview.8
var Drbd embed.FS

// Trees are the directories of the manual. Each program installs all of them, so that every link works.
var Trees = []string{"compat", "examples", "how-to", "internals", "pictures", "recovery", "reference", "specs"}

// Moved lists the guides that earlier releases have installed, and that now have another place.
var Moved = []string{
	"bad-days.md", "coming-from.md", "differences.md", "durability.md", "everyday.md", "from-drbd9.md", "metrics.md",
	"migration-drbd.md", "migration.md", "neighbours.md", "packages.md", "pair.md", "performance.md", "power.md", "security.md",
	"start-drbd.md", "start.md", "states.md", "troubleshooting.md", "two-primaries.md", "witness.md",
	"how-to/bucket-witness.md", "how-to/encryption.md", "how-to/migrate-drbd8.md", "how-to/migrate-drbd9.md", "how-to/migrate-heartbeat.md",
	"how-to/migrate-pacemaker-keepalived.md", "how-to/other-tools.md", "how-to/power.md", "how-to/scrub.md", "how-to/standby-drill.md",
	"how-to/two-primaries.md", "reference/availability.md", "reference/differences.md", "reference/glossary.md", "reference/outage.svg",
	"reference/platforms.md", "reference/resources.md", "reference/security.md", "reference/witness.md",
	"tutorial/first-cluster.md", "tutorial/first-mirror.md",
}
