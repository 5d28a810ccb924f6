package writes

import (
	"os"
	"path"

	"example.org/classicha.git/heartbeatd/catalog/services"
)

// maxTablespaces bounds the links that are read in one data directory.
const maxTablespaces = 256

// Linked returns the tablespaces and write-ahead logs on local disks of the databases in Usage.Databases. PostgreSQL has
// their files open only while a session uses them, but does not start without them.
//
// Unlike Observe, it reads the mirror, and so may hang with it.
func Linked(q Query, databases []string) (list []File) {
	disks := newStorage(q.Mirrored)
	for _, dir := range databases {
		links := []string{path.Join(dir, "pg_wal")}
		for _, e := range firstEntries(path.Join(dir, "pg_tblspc"), maxTablespaces) {
			links = append(links, path.Join(dir, "pg_tblspc", e.Name()))
		}
		for _, link := range links {
			target, err := os.Readlink(link)
			if err != nil {
				continue
			}
			if !path.IsAbs(target) {
				target = path.Join(path.Dir(link), target)
			}
			if local := disks.resolve(target); local != "" && !services.Within(local, q.Exclude...) && !services.Within(target, q.Exclude...) {
				list = append(list, File{Path: link, Dir: local, Certain: true})
			}
		}
	}
	return abridge(list)
}
