package services

import (
	"path"
	"strings"
)

// IsJobTrigger reports whether a resource is a timer or a path unit. Unlike a socket, it serves no client.
func IsJobTrigger(resource string) bool {
	unit, _, _ := strings.Cut(resource, "::")
	return IsTrigger(resource) && path.Ext(unit) != ".socket"
}

// LocalStamp is the file whose modification time is the last run of a timer with Persistent=true.
func LocalStamp(timer string) string { return "/var/lib/systemd/timers/stamp-" + timer }

// SharedStamp is its copy on a file system of the group. It needs no directory, which MySQL would take for a database.
func SharedStamp(mountPoint, timer string) string { return path.Join(mountPoint, ".hb-stamp-"+timer) }
