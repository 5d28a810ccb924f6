package tools

import (
	"context"
	"fmt"
	"io"
	"slices"
	"strings"

	"example.org/classicha.git/heartbeatd/cluster/model"
	"example.org/classicha.git/heartbeatd/node/ctl"
	"example.org/classicha.git/internal/redact"
)

var cleanupUsageText = `usage: hb cleanup [RESOURCE]
Clears the recorded failures of resources on all nodes. A group that left a node after a failure may then run
there again. RESOURCE is the resource as written in haresources, or the name of its script; the default is all.
The name of a group stands for all resources of the group.

` + askOptions.Help(24) + `
Exit code: 0 failures were cleared; 1 there were no failures; 2 usage error; 3 heartbeat is not running or does not answer.
`

// Exit codes of hb_cleanup.
const (
	cleanupDone = 0
	cleanupNone = 1
)

// HbCleanup is hb_cleanup [RESOURCE]. args is without the program's name. It returns the exit code.
func HbCleanup(args []string, stdout, stderr io.Writer) int {
	return asking("hb cleanup", cleanupUsageText, args, stdout, stderr, cleanupCommand)
}

func cleanupCommand(socket string, words []string, stdout, stderr io.Writer) int {
	resource := ""
	switch {
	case len(words) > 1:
		_, _ = fmt.Fprintf(stderr, "hb cleanup: unexpected argument %q; name one resource, or none for all\n", words[1])
		return askUsage
	case len(words) == 1 && (words[0] == "" || strings.ContainsAny(words[0], " \t\r\n\v\f")): // a variable that is not set does not mean all
		_, _ = fmt.Fprintf(stderr, "hb cleanup: %q is not a valid resource name; give one resource as written in haresources, or none for all\n", words[0])
		return askUsage
	case len(words) == 1:
		resource = words[0]
	}
	ctx := context.Background()
	done, err := ctl.Cleanup(ctx, socket, resource)
	switch {
	case err != nil:
		return unanswered("hb cleanup", socket, err, stderr)
	case done.Unknown:
		_, _ = fmt.Fprintf(stderr, "hb cleanup: %q is not a resource in haresources%s\n", redact.Word(resource), knownResources(ctx, socket))
		return askUsage
	case len(done.Forgotten) == 0:
		_, _ = fmt.Fprintln(stdout, "no failures are recorded")
		return cleanupNone
	}
	for _, f := range done.Forgotten {
		_, _ = fmt.Fprintln(stdout, forgotten(f))
	}
	return cleanupDone
}

func forgotten(f model.Forgotten) string {
	switch f.Failures {
	case 0: // only the mark that it was given up there
		return fmt.Sprintf("%s: may run on %s again", f.Resource, f.Node)
	case 1:
		return fmt.Sprintf("%s: 1 failure on %s cleared", f.Resource, f.Node)
	}
	return fmt.Sprintf("%s: %d failures on %s cleared", f.Resource, f.Failures, f.Node)
}

// knownResources is the end of a sentence: what could have been meant.
func knownResources(ctx context.Context, socket string) string {
	v, err := ctl.View(ctx, socket)
	var words, names []string
	for _, g := range v.Groups {
		if g.Name != "" && !slices.Contains(names, g.Name) {
			names = append(names, g.Name)
		}
		for _, r := range g.Resources {
			if !slices.Contains(words, r) {
				words = append(words, r)
			}
		}
	}
	if err != nil || len(words) == 0 {
		return ""
	}
	return choices(words, names)
}

func choices(resources, groups []string) string {
	text := "; the resources are " + strings.Join(resources, ", ")
	if len(groups) > 0 {
		text += "; the named groups are " + strings.Join(groups, ", ")
	}
	return text
}
