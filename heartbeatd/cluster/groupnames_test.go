package cluster

import (
	"slices"
	"testing"
)

func TestGroupNamesInTexts(t *testing.T) {
	c := Config{Groups: []Group{
		{Key: "drbddisk::r0", Name: "postgresql"}, {Key: "drbddisk::r01"}, {Key: "10.0.0.3", Name: "web"}, {Key: "mysql"},
		{Key: "OCF::heartbeat::Dummy::state=/x", Name: "dummy"}, {Key: "slapd", Name: "ldap"}, {Key: "slapd"}, {Key: "IPv6addr::fd00::", Name: "six"},
	}}
	for text, want := range map[string]string{
		"group drbddisk::r0 runs on a":                      "group postgresql runs on a",
		"mirror r0 of group drbddisk::r0: Connected":        "mirror r0 of group postgresql: Connected",
		"it moves group 10.0.0.3; (group 10.0.0.3).":        "it moves group web; (group web).",
		"group drbddisk::r01 and group 10.0.0.30 run":       "group drbddisk::r01 and group 10.0.0.30 run",
		"10.0.0.3 of group 10.0.0.3 has failed: x":          "10.0.0.3 of group web has failed: x",
		"postgresql of group drbddisk::r0 has failed: x":    "postgresql has failed: x",
		"the check of mysql of group mysql: late":           "the check of mysql: late",
		"group OCF::heartbeat::Dummy has left":              "group dummy has left",
		"group OCF::heartbeat::Dummy::state=/x has left":    "group dummy has left",
		"group IPv6addr::fd00::: stopped":                   "group six: stopped",
		"group slapd may be either of two":                  "group slapd may be either of two",
		"Taking over resource group drbddisk::r0":           "Taking over resource group drbddisk::r0",
		"drbddisk::r0 is stopped, and no group  is meant. ": "drbddisk::r0 is stopped, and no group  is meant. ",
	} {
		if got := c.GroupNames().Text(text); got != want {
			t.Errorf("%q becomes %q, want %q", text, got, want)
		}
	}
}

func TestCleanupTakesGroupName(t *testing.T) {
	c := Config{Groups: []Group{{Name: "db", Resources: []string{"drbddisk::r0", "pg"}}, {Name: "web", Resources: []string{"10.0.0.3", "web"}},
		{Resources: []string{"10.0.0.4/24", "mail"}}}}
	for typed, want := range map[string][]string{
		"db": {"drbddisk::r0", "pg"}, "web": {"web", "10.0.0.3"}, "drbddisk::r0": {"drbddisk::r0"}, "": {""}, "nothing": nil, "r0": {"drbddisk::r0", "pg"},
		"10.0.0.3": {"10.0.0.3"}, "10.0.0.4": {"10.0.0.4/24", "mail"},
	} {
		if got := cleanupWords(importConfig(&c), typed); !slices.Equal(got, want) {
			t.Errorf("hb_cleanup %s means %q, want %q", typed, got, want)
		}
	}
}
