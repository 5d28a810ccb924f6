package config

import (
	"example.org/classicha.git/heartbeatd/cluster/model"
)

// FindGroup is model.FindGroup for haresources. The word may have its secrets hidden, and the error always has.
func (c *Config) FindGroup(word string) (int, error) {
	var groups []model.Group
	hide := c.Secrets().Text
	for _, g := range c.Resources.Groups {
		public := model.Group{Name: g.Name, Home: g.Home, Key: hide(g.Key)}
		for _, r := range g.Resources {
			public.Resources = append(public.Resources, hide(r.Raw))
		}
		groups = append(groups, public)
	}
	return model.FindGroup(groups, hide(word))
}
