// Package check judges configuration files that package config has read: what cannot work, or hardly as it is meant. The
// daemon starts all the same; heartbeatd --check and hb_check tell it.
//
// Like the parsers it does no I/O: an Env answers what must be known about the machine.
package check

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/internal/wording"
)

// Files is what heartbeatd --check prints: the findings of all parsers, then
// those that need more than one line or file, and an OK line for each file that
// can be used. It needs an Env with all functions to say everything.
func Files(files config.Files, env Env) config.Findings {
	c, found := config.Load(files, env.Env)
	k := &checker{c: c, env: &env, found: slices.Concat(found, exposedSecrets(files, c), publishedKeys(files.Authkeys, c))}
	if c.HA != nil {
		k.file = c.HA.File
		k.media()
		k.strangers()
		k.times()
		k.fencing()
		k.fenceHabits()
		k.helpers()
		k.logs()
		k.quorum()
	}
	if c.Ext != nil {
		k.alerts()
		k.backups()
	}
	if c.Resources != nil {
		k.file = c.Resources.File
		if len(c.Resources.Groups) == 0 && !k.failed(c.Resources.File) {
			k.warn(config.Pos{}, "the file defines no group, so the cluster runs no services", "write a line NODE RESOURCE..., or copy the file from the peer")
		}
		k.runnable()
		k.addresses()
		k.storage()
		k.units()
		k.wakes()
		k.twice()
		k.monitors()
		k.clientLinks()
		k.placement()
		k.perGroup()
		k.dependencies()
		k.encryption()
		k.announcements()
	}
	k.summaries(files)
	return k.found
}

type checker struct {
	c     *config.Config
	env   *Env
	file  string
	found config.Findings
}

func (k *checker) add(level config.Level, pos config.Pos, text, remedy string) {
	pos.File = cmp.Or(pos.File, k.file)
	k.found = append(k.found, config.Finding{Level: level, Stage: config.StageCheck, Pos: pos, Text: text, Remedy: remedy})
}

func (k *checker) warn(pos config.Pos, text, remedy string) { k.add(config.Warn, pos, text, remedy) }

// program looks at one that is to be run; effect is what comes of it if it cannot be.
func (k *checker) program(path string, at config.Pos, directive, effect string) {
	switch f := k.env.FileAt(path, config.Regular); {
	case f.Kind == config.NoFile:
		k.add(config.Fail, at, fmt.Sprintf("%s: there is no program %s: %s", directive, path, effect), "install it, or correct the path")
	case f.Kind != config.Regular:
		k.add(config.Fail, at, fmt.Sprintf("%s: %s is not a program: %s", directive, path, effect), "write the full path of a program")
	case !f.Executable():
		k.add(config.Fail, at, fmt.Sprintf("%s: the program %s is not executable: %s", directive, path, effect), "chmod 755 "+path)
	}
}

// failed reports whether something in a file does not work.
func (k *checker) failed(name string) bool {
	return slices.ContainsFunc(k.found, func(f config.Finding) bool { return f.Pos.File == name && f.Level == config.Fail })
}

// summaries adds an OK line for each file that nothing refuses or fails.
func (k *checker) summaries(files config.Files) {
	sum := func(file config.File, text string) {
		if whole := file.Pos(); !k.failed(whole.File) {
			k.add(config.OK, whole, text, "")
		}
	}
	if ha := k.c.HA; ha != nil {
		var media []string
		for _, m := range ha.Media {
			media = append(media, m.Kind+" "+m.Link)
		}
		sum(files.HA, fmt.Sprintf("%s; %s; %s; keepalive %s, deadtime %s, auto_failback %s",
			count(len(ha.Nodes), "node", ha.Nodes), "this is "+ha.Node, count(len(media), "link", media), ha.Keepalive, ha.Deadtime, ha.AutoFailback))
	}
	if keys := k.c.Keys; keys != nil {
		sum(files.Authkeys, fmt.Sprintf("messages are signed with key %d (%s); %s", keys.Current, keys.ByNum[keys.Current].Method, count(len(keys.ByNum), "key", nil)))
	}
	if h := k.c.Resources; h != nil {
		n, keys := 0, []string(nil)
		for _, g := range h.Groups {
			n += len(g.Resources)
			keys = append(keys, g.Home+" "+g.Label())
		}
		sum(files.Haresources, fmt.Sprintf("%s; %s", count(len(h.Groups), "group", keys), count(n, "resource", nil)))
	}
	if files.Ext.Err == nil {
		sum(files.Ext, count(len(k.c.Ext.Statements), "setting", nil))
	}
}

// count is "2 nodes (a, b)".
func count(n int, what string, names []string) string {
	s := wording.Count(n, what, what+"s")
	const shown = 20
	if len(names) > shown {
		names = append(names[:shown:shown], fmt.Sprintf("and %d more", len(names)-shown))
	}
	if len(names) > 0 {
		s += " (" + strings.Join(names, ", ") + ")"
	}
	return s
}
