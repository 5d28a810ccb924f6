package cluster

import (
	"slices"
	"testing"

	"example.org/classicha.git/heartbeatd/cluster/internal/settings"
	"example.org/classicha.git/heartbeatd/cluster/model"
)

func TestCleanupTakesGroupName(t *testing.T) {
	c := model.Config{Groups: []model.Group{{Name: "db", Resources: []string{"drbddisk::r0", "pg"}}, {Name: "web", Resources: []string{"10.0.0.3", "web"}},
		{Resources: []string{"10.0.0.4/24", "mail"}}}}
	for typed, want := range map[string][]string{
		"db": {"drbddisk::r0", "pg"}, "web": {"web", "10.0.0.3"}, "drbddisk::r0": {"drbddisk::r0"}, "": {""}, "nothing": nil, "r0": {"drbddisk::r0", "pg"},
		"10.0.0.3": {"10.0.0.3"}, "10.0.0.4": {"10.0.0.4/24", "mail"},
	} {
		if got := cleanupWords(settings.New(&c), typed); !slices.Equal(got, want) {
			t.Errorf("hb_cleanup %s means %q, want %q", typed, got, want)
		}
	}
}
