package verbs

import (
	"context"
	"regexp"
	"slices"
	"strings"

	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/heartbeatd/internal/admin/storage"
	"example.org/classicha.git/heartbeatd/internal/services"
	"example.org/classicha.git/heartbeatd/setup"
)

var atNodeLine = regexp.MustCompile(`(?m)^` + config.AtNode + ` .*\n`)

// dropUnknownChecks removes the checks that a node's release lacks from the texts for a new group.
func (c *call) dropUnknownChecks(ctx context.Context, job *storage.Job, texts []setup.File) error {
	if i := slices.IndexFunc(texts, func(f setup.File) bool { return atNodeLine.MatchString(f.Text) }); i >= 0 {
		if old, err := c.olderNode(ctx, "0.6.0"); err != nil {
			return err
		} else if old != "" {
			c.Printf("Note: the group's ports are not tested. After you have upgraded %s, see %s in haext.cf(5).", old, config.AtNode)
			texts[i].Text = atNodeLine.ReplaceAllString(texts[i].Text, "")
		}
	}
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
