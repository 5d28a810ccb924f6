package files

import (
	"fmt"

	drbd "example.org/classicha.git/drbdd/config"
)

// MirrorSettings returns, for each resource of a node, a text that changes with any of its settings.
func (s Set) MirrorSettings(env Env, node string) (map[string]string, error) {
	return parsed(env, "MirrorSettings "+node, s, func() (map[string]string, error) { return s.mirrorSettings(env, node) })
}

func (s Set) mirrorSettings(env Env, node string) (map[string]string, error) {
	c, err := s.DRBD(env, node)
	settings := map[string]string{}
	for _, r := range c.Resources {
		if r.Me == nil || r.Stacked {
			continue
		}
		text := fmt.Sprint(c.NetArgs(r), c.ResourceArgs(r), c.Protocol(r))
		for _, o := range c.Merged(r, drbd.SectionNet) {
			text += fmt.Sprintln(o.Name, o.Value)
		}
		for _, h := range r.Hosts {
			text += fmt.Sprintln(h.Names, h.Address)
		}
		for _, v := range r.Me.Volumes {
			args, _ := c.DiskArgs(r, v)
			text += fmt.Sprintln(v.Number, v.Minor, v.Disk, v.MetaDisk, args)
		}
		settings[r.Name] = text
	}
	return settings, err
}
