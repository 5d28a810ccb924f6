package verbs

import (
	"slices"
	"strings"

	"example.org/classicha.git/heartbeatd/admin/files"
	"example.org/classicha.git/heartbeatd/catalog/services"
	"example.org/classicha.git/heartbeatd/config"
)

// withoutGroup returns the files without a group, its DRBD resources, and all that haext.cf says about it.
func withoutGroup(set files.Set, env files.Env, conf *config.Config, group int, mirrors []string) (files.Set, error) {
	e := set.Edit(env)
	e.RemoveGroup(conf.Resources.Groups[group])
	for _, resource := range mirrors {
		e.RemoveResource(resource)
	}
	own, kept := namesInHaext(conf, group)
	goes := func(word string) bool { return own[word] && !kept[word] }
	e.Rewrite(config.ExtName, func(words []string) []string {
		if len(words) < 2 {
			return words
		}
		switch keyword := words[0]; keyword {
		case "group", "stopped", "prefer", "drill", "backup":
			if i, err := conf.Resources.GroupCalled(words[1]); err == nil && i == group {
				return nil
			}
		case "monitor", "announce":
			if goes(keyword + " " + words[1]) {
				return nil
			}
		case config.SyncWrites:
			if services.Within(strings.Trim(strings.Join(words[2:], " "), `'"`), config.MirroredDirs(conf.Resources.Groups[group].Specs())...) {
				return nil
			}
		case "same", "runs_everywhere", config.AtNode:
			if resource, named := strings.CutPrefix(words[1], config.ForResource); named && goes(resource) {
				return nil
			} else if named {
				break
			}
			if words = slices.DeleteFunc(words, func(w string) bool { return goes(strings.TrimSuffix(w, "/")) }); len(words) == 1 {
				return nil
			}
		}
		return words
	})
	return e.Done()
}

// namesInHaext returns how haext.cf can refer to a part of one group, and to a part of the others.
func namesInHaext(conf *config.Config, group int) (own, others map[string]bool) {
	names := map[bool]map[string]bool{true: {}, false: {"monitor all": true}}
	for i, g := range conf.Resources.Groups {
		for _, r := range g.Resources {
			words := []string{r.Raw, r.Script, g.Home + "/" + r.Raw, g.Home + "/" + r.Script}
			if s := services.Find(r.Raw); s != nil {
				words = slices.Concat(words, s.Config, s.MoreConfig)
			}
			for _, word := range words {
				names[i == group][word] = true
			}
		}
	}
	for _, m := range conf.Monitors {
		for _, l := range conf.Ext.Monitors {
			if l.Pos.Line == m.Pos.Line {
				names[m.Group == group]["monitor "+l.Resource.Text] = true
			}
		}
	}
	for _, a := range conf.Announcements {
		for _, target := range a.Targets {
			names[a.GroupIndex == group]["announce "+target.Address.String()] = true
		}
	}
	return names[true], names[false]
}
