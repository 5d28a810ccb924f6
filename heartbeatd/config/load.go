package config

import (
	"io/fs"

	"example.org/classicha.git/heartbeatd/wire/message"
	"example.org/classicha.git/heartbeatd/wire/seal"
)

// File is one configuration file as it was found. Err is why it could not be
// read.
type File struct {
	Name string // with directory
	Data []byte
	Mode fs.FileMode
	Err  error
	// Refused is set with Err if the file exists but exceeds the size limit or has no end.
	Refused bool
}

// Pos is the whole file as a place.
func (f File) Pos() Pos { return Pos{File: plainName(f.Name)} }

// Files are the files of one directory.
type Files struct {
	HA, Authkeys, Haresources, Ext File
}

// Config is everything that the files say. Parts that could not be read are nil.
type Config struct {
	HA        *HA
	Keys      *message.Keys
	Resources *Haresources
	Ext       *Ext
	Monitors  []Monitor // in the order of haresources
	Prefer    []Prefer
	Stopped   []int // These are the indices of the groups that have a stopped line.

	Announcements []Announcement

	// Backups are the backup lines of haext.cf.
	Backups []Backup

	RunsEverywhere []string // words of haresources that haext.cf allows on all nodes
	AtNode         []string // words of haresources that reachable_at_node names

	Virtual func() bool // This is Env.Virtual, and may be nil.
}

// Load parses all files. The findings of all of them are returned; whether the
// daemon may start, and what it logs, is StartLog's answer.
func Load(files Files, env Env) (*Config, Findings) {
	c := &Config{Ext: DefaultExt(), Virtual: env.Virtual}
	var all, fs Findings
	if files.HA.Err != nil {
		all = append(all, MissingHA(files.HA.Name, files.HA.Err)...)
	} else {
		c.HA, fs = ParseHA(files.HA.Name, files.HA.Data, env)
		all = append(all, fs...)
	}
	if files.Authkeys.Err != nil {
		all = append(all, MissingAuthkeys(files.Authkeys.Name, files.Authkeys.Err)...)
	} else {
		c.Keys, fs = ParseAuthkeys(files.Authkeys.Name, files.Authkeys.Data, files.Authkeys.Mode)
		all = append(all, fs...)
	}
	if files.Ext.Err == nil {
		c.Ext, fs = ParseExt(files.Ext.Name, files.Ext.Data)
		all = append(all, fs...)
	} else {
		all = append(all, unreadableExt(files.Ext)...)
	}
	if fs = c.Ext.CheckKeys(c.Keys); fs.Refused() {
		all = append(all, fs...)
		c.Ext.Encrypt = seal.No // A restart in place continues in spite of errors, and must still send heartbeats.
	}
	all = append(all, fenceSettings(c)...)
	if c.HA != nil && !all.stage(StageExt).Refused() {
		all = append(all, checkQuorum(c.Ext, c.HA)...)
		resolveQuorum(c.Ext, c.HA, env)
		all = append(all, checkArbitration(c.Ext, c.HA)...)
	}
	if files.Haresources.Err != nil {
		all = append(all, MissingHaresources(files.Haresources.Name, files.Haresources.Err)...)
	} else if c.HA != nil {
		c.Resources, fs = ParseHaresources(files.Haresources.Name, files.Haresources.Data, c.HA.Nodes, env)
		all = append(all, fs...)
		if !fs.Refused() { // else the resources are not known
			all = append(all, c.Resources.SetNames(c.Ext, c.HA.Nodes)...)
			all = append(all, checkDrills(c.Ext, c.Resources)...)
			all = append(all, checkFilesOf(c.Ext, c.Resources)...)
			c.Monitors, fs = resolveMonitors(c.Ext, c.Resources, c.HA.Nodes)
			all = append(all, fs...)
			c.RunsEverywhere, fs = resolveResources("runs_everywhere", c.Ext.RunsEverywhere, c.Resources)
			all = append(all, fs...)
			c.AtNode, fs = resolveResources(AtNode, c.Ext.AtNode, c.Resources)
			all = append(all, fs...)
			c.Announcements, fs = resolveAnnouncements(c.Ext, c.Resources, c.HA.Nodes)
			all = append(all, fs...)
			c.Backups, fs = resolveBackups(c.Ext, c.Resources)
			all = append(all, fs...)
			c.Stopped, fs = resolveStopped(c.Ext, c.Resources)
			all = append(all, fs...)
			c.Prefer, fs = resolvePrefer(c.Ext, c.Resources, c.HA.Nodes)
			all = append(all, fs...)
		}
	}
	return c, all.redacted(c)
}

// unreadableExt reports a haext.cf that was refused. Starting without it would disable its monitors and its quorum rules
// in silence. The file is optional, so every other error means that it is absent.
func unreadableExt(f File) Findings {
	if !f.Refused {
		return nil
	}
	return Findings{{Level: Fail, Refuse: true, Stage: StageExt, Pos: f.Pos(), Text: "cannot be read: " + f.Err.Error(),
		Remedy: "replace it with the peer's file, or remove it"}}
}
