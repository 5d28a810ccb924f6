package setup

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"example.org/classicha.git/heartbeatd/config"
)

// Addition returns the text that each file of an existing cluster needs at its end for one more group. Of the answers,
// it uses only the nodes and the group. The mirror gets the settings that a new cluster with this ha.cf would get.
func (a *Answers) Addition(conf *config.Config) []File {
	var names, same []string
	for _, g := range conf.Resources.Groups {
		names = append(names, strings.ToLower(g.Name), g.Key)
	}
	for _, w := range conf.Ext.Same {
		same = append(same, w.Text)
	}
	var ext text
	a.nameGroups(&ext, names)
	a.serviceLines(&ext, same)
	files := []File{{config.HaresourcesName, a.haresources()}, {config.ExtName, ext.String()}}
	if a.Disk == "" {
		return files
	}
	like := *a
	like.Witness, like.Slow = conf.Ext.Quorum.Witness, conf.HA.Deadtime >= 20*time.Second
	like.Lines = []Line{
		{Text: fmt.Sprint("deadtime ", seconds(conf.HA.Deadtime)), Once: true},
		{Text: fmt.Sprint("stonith_delay ", seconds(conf.Ext.StonithDelay)), Once: true, Ext: true},
	}
	for _, d := range conf.HA.Stonith {
		like.Devices = append(like.Devices, Device{Type: d.Type})
	}
	if !slices.ContainsFunc(conf.HA.Respawn, func(r config.RespawnSpec) bool { return r.Builtin == "dopd" }) {
		files = append(files, File{config.HACfName, "respawn hacluster " + config.BinDir + "/dopd\n"})
	}
	return append(files, File{"drbd.conf", like.drbdResource()})
}
