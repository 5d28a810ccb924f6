package services

import (
	"cmp"
	"path"
	"strings"
)

// ClusterFiles matches one file in the configuration directory of each of Debian's PostgreSQL clusters.
const ClusterFiles = "/etc/postgresql/*/*/postgresql.conf"

// AutoUnit returns the unit of the cluster that is configured in dir, or "" if Debian's umbrella unit is not to start it.
func AutoUnit(dir, startConf string, exists func(file string) bool) string {
	mode, version := "auto", path.Base(path.Dir(dir))
	for line := range strings.Lines(startConf) {
		line, _, _ = strings.Cut(line, "#")
		mode = cmp.Or(strings.TrimSpace(line), mode)
	}
	if mode != "auto" || !exists("/usr/lib/postgresql/"+version+"/bin/postgres") {
		return ""
	}
	return "postgresql@" + version + "-" + path.Base(dir) + ".service"
}
