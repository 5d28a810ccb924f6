package storage

import (
	"strings"

	"example.org/classicha.git/heartbeatd/catalog/services"
)

// durabilityNotes say what sync_writes costs, and what it cannot save.
func (s *State) durabilityNotes() (list []string) {
	if dirs := s.Job.Synced; len(dirs) > 0 {
		list = append(list, "Writes in "+strings.Join(dirs, ", ")+" become synchronous, because the service may answer before it syncs. Each then takes as long as a commit, "+
			"which slows large uploads and logs; databases in there keep their speed. To decline, add --async. See /usr/share/doc/heartbeatd/reference/durability.md.")
	}
	for _, service := range s.Job.Services {
		if loss := services.Buffering(service.Word); loss != "" && service.OnMirror {
			list = append(list, loss)
		}
	}
	return list
}
