package tools

import (
	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/heartbeatd/status/proof"
)

// versionFindings repeats what the node of v has found about the versions of the databases. No file shows that.
func versionFindings(v cluster.View) (found config.Findings) {
	for _, t := range v.Troubles {
		if t.Node == v.Node && (t.Kind == proof.KindOtherVersion || t.Kind == proof.KindOldCollation) {
			found = append(found, pairFinding(config.Warn, "databases", t.Text, `see "hb status"`)...)
		}
	}
	return found
}
