package setup

import (
	"slices"
	"strings"

	"example.org/classicha.git/heartbeatd/admin/design"
	"example.org/classicha.git/heartbeatd/config"
)

// Addition returns the text that each file of an existing cluster needs at its end for one more group. Of the answers,
// it uses only the nodes and the group. It includes the settings that the cluster needs because of that group.
func (a *Answers) Addition(conf *config.Config) []File {
	var names, same []string
	for _, g := range conf.Resources.Groups {
		names = append(names, strings.ToLower(g.Name), g.Key)
	}
	for _, w := range conf.Ext.Same {
		if !slices.ContainsFunc(conf.Ext.FilesOf, func(line config.FilesOf) bool { return slices.Contains(line.Paths, w) }) {
			same = append(same, w.Text)
		}
	}
	var ext text
	a.nameGroups(&ext, names)
	a.serviceLines(&ext, same)
	before := design.Of(conf, nil, "")
	after := before
	after.Clients = before.Clients || a.Address != "" || len(conf.Resources.Groups) > 0
	if a.Disk != "" {
		after.Mirrors = append(slices.Clone(before.Mirrors), a.Slot.Resource())
	}
	if !before.NeedsOperator() {
		after.NoFreeze = a.Peers == OlderPeers
	}
	difference := design.Diff(before, after)
	var ha text
	for _, c := range difference.Changes {
		switch {
		case c.Have != "":
		case c.File == config.HACfName:
			ha.line("%s", c.Line())
		case c.File == config.ExtName:
			ext.line("%s", c.Line())
		}
	}
	files := []File{{config.HaresourcesName, a.haresources()}, {config.ExtName, ext.String()}}
	if ha.Len() > 0 {
		files = append(files, File{config.HACfName, ha.String()})
	}
	if a.Disk != "" {
		files = append(files, File{design.DRBDConf, a.drbdResource(difference.Settings, a.mirrorSecret().Text)})
		if a.separatesMirrorSecret() { // The resource has its secret too, so that it can be started before the files are written.
			files = append(files, a.mirrorSecret())
		}
	}
	return files
}
