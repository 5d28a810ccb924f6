package storage

import (
	"fmt"

	"example.org/classicha.git/heartbeatd/internal/catalog"
	"example.org/classicha.git/heartbeatd/internal/services"
	"example.org/classicha.git/internal/redact"
)

// durabilityNotes name the services that may answer a client before their data is synced. A mirror cannot save that data.
func (s *State) durabilityNotes() (list []string) {
	for _, name := range s.Facts[0].Data.Demand.SQLite {
		list = append(list, fmt.Sprintf("%q is a SQLite database with a rollback journal. With SQLite's defaults, a power cut can undo its last commit. "+
			"Let the service set PRAGMA synchronous=EXTRA, or journal_mode=WAL with synchronous=FULL.", name))
	}
	for _, service := range s.Job.Services {
		if service.OnMirror && services.Find(service.Word) == nil && !catalog.DescribeWord(service.Word).Has(catalog.Guest) {
			list = append(list, fmt.Sprintf("A failover after a crash keeps only what %s has synced to disk, and many services answer before they sync. "+
				"See /usr/share/doc/heartbeatd/reference/durability.md.", redact.Word(service.Word)))
		}
	}
	return list
}
