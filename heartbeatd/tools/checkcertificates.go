package tools

import (
	"context"
	"fmt"
	"time"

	known "example.org/classicha.git/heartbeatd/catalog/services"
	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/heartbeatd/node/ctl"
)

const certificatesTopic = "certificates"

// certificateFindings has the daemon ask the ports of its groups now. A service keeps presenting a certificate after its
// file has been replaced. The audit reads the files.
func certificateFindings(node, socket string, now time.Time) (found config.Findings) {
	groups, _ := ctl.Certificates(context.Background(), socket) // The daemon may be stopped or older, and answers only root.
	for _, g := range groups {
		if g.Partly {
			found = append(found, pairFinding(config.Info, certificatesTopic,
				fmt.Sprintf("not all TLS ports of group %s on %s have answered, so their certificates were not checked", g.Group, node), "")...)
		}
		for _, c := range g.List {
			when, at := "expires on", c.Until
			switch {
			case c.File != "":
				continue
			case now.Before(c.From):
				when, at = "is valid only from", c.From
			case now.After(c.Until):
				when = "has expired on"
			case now.Before(known.RenewalDue(c.From, c.Until)):
				continue
			}
			found = append(found, pairFinding(config.Warn, certificatesTopic,
				fmt.Sprintf("the TLS certificate for %s that group %s presents on port %d of %s %s %s", c.Name, g.Group, c.Port, node, when, at.UTC().Format(time.DateOnly)),
				fmt.Sprintf(`renew it unless its file is already new, reload the service, and run hb apply; if no client verifies it, add "proofs_exclude tls:%d" to haext.cf`, c.Port))...)
		}
	}
	return found
}
