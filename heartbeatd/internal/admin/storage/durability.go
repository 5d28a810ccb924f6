package storage

import (
	"fmt"

	"example.org/classicha.git/heartbeatd/internal/catalog"
	"example.org/classicha.git/heartbeatd/internal/services"
	"example.org/classicha.git/internal/redact"
)

// durabilityNotes name the services that may answer a client before their data is synced. A mirror cannot save that data.
func (s *State) durabilityNotes() (list []string) {
	if s.Job.Sync {
		return nil
	}
	for _, name := range s.Facts[0].Data.Demand.SQLite {
		list = append(list, fmt.Sprintf("%q is a SQLite database with a rollback journal. With SQLite's defaults, a power cut can undo its last commit. "+
			"Let the service set PRAGMA synchronous=EXTRA, or journal_mode=WAL with synchronous=FULL.", name))
	}
	for _, service := range s.Job.Services {
		switch row := services.Find(service.Word); {
		case !service.OnMirror, services.IsTrigger(service.Word), catalog.DescribeWord(service.Word).Has(catalog.Guest):
		case row != nil && (row.Name == "apache" || row.Name == "nginx"):
			list = append(list, "A power cut leaves the uploads of the last half minute empty or missing, unless the application syncs them. To prevent that, add --sync. "+
				"See /usr/share/doc/heartbeatd/reference/durability.md.")
		case row == nil:
			list = append(list, fmt.Sprintf("A failover after a crash keeps only what %s has synced to disk, and many services answer before they sync. "+
				"For those, add --sync. See /usr/share/doc/heartbeatd/reference/durability.md.", redact.Word(service.Word)))
		}
	}
	return list
}
