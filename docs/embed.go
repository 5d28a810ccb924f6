// Package docs carries the pages beside it into the programs: go:embed reaches no others.
package docs

import "embed"

// Heartbeat is for heartbeatd --install: of the manual pages, those that are not drbdd's.
//
//go:embed *.md tutorial how-to recovery reference examples man/[^d]* man/dopd.8 man/drbd-peer-outdater.8
var Heartbeat embed.FS

// Drbd is for drbdd --install.
//
//go:embed *.md tutorial how-to recovery reference examples/*.yml man/drbd[.a-z]* man/drbd-overview.8
var Drbd embed.FS
