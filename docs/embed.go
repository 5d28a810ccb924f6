// Package docs carries the pages beside it into the programs: go:embed reaches no others.
package docs

import "embed"

// Heartbeat is for heartbeatd --install: of the manual pages, those that are not drbdd's.
//
//go:embed *.md tutorial how-to recovery reference examples man/[^d]* man/dopd.8 man/drbd-peer-outdater.8
var Heartbeat embed.FS

// Moved lists the guides that version 0.1.0 installed at the top of its documentation directory.
var Moved = []string{
	"bad-days.md", "coming-from.md", "differences.md", "durability.md", "everyday.md", "from-drbd9.md", "metrics.md",
	"migration-drbd.md", "migration.md", "neighbours.md", "packages.md", "pair.md", "performance.md", "power.md", "security.md",
	"start-drbd.md", "start.md", "states.md", "troubleshooting.md", "two-primaries.md", "witness.md",
}

// Drbd is for drbdd --install.
//
//go:embed *.md tutorial how-to recovery reference examples/*.yml man/drbd[.a-z]* man/drbd-overview.8
var Drbd embed.FS
