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

// Removed lists the pages that the last release installs, and that this one lacks.
var Removed = []string{"compat/older-releases.md"}
