package verbs

import (
	"context"
	"strings"

	"example.org/classicha.git/heartbeatd/internal/admin/storage"
	"example.org/classicha.git/heartbeatd/internal/services"
	"example.org/classicha.git/heartbeatd/setup"
)

// dropUnknownChecks removes the health checks that a node's hb_service lacks from the texts for a new group.
func (c *call) dropUnknownChecks(ctx context.Context, job *storage.Job, texts []setup.File) error {
	for _, s := range job.Services {
		row := services.Find(s.Word)
		if row == nil || row.CheckSince == "" {
			continue
		}
		if old, err := c.olderNode(ctx, row.CheckSince); err != nil {
			return err
		} else if old == "" {
			continue
		}
		c.Printf(`Note: %s gets no health check, because that needs %s on all nodes. "hb check" shows the line to add after the upgrade.`, s.Word, row.CheckSince)
		for i := range texts {
			texts[i].Text = strings.ReplaceAll(texts[i].Text, "monitor "+s.Word+" "+c.Here.Layout(s.Word).Monitor+"\n", "")
		}
	}
	return nil
}
