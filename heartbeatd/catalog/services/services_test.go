package services

import (
	"strings"
	"testing"
)

func TestFind(t *testing.T) {
	for resource, want := range map[string]string{
		"postgresql": "postgresql", "postgresql.service": "postgresql", "postgresql@15-main": "postgresql", "postgresql::15-main": "postgresql",
		"mysql": "mariadb", "postgresql-backup": "", "": "",
	} {
		got := ""
		if s := Find(resource); s != nil {
			got = s.Name
		}
		if got != want {
			t.Errorf("Find(%q) is %q, want %q", resource, got, want)
		}
	}
}

func TestNewerCheckNamesTheInstance(t *testing.T) {
	for resource, old := range map[string]string{"postgresql": "pg_isready", "postgresql@15-my-db.service": "pg_isready --cluster 15/my-db"} {
		want := NewerCheck(resource, asPostgres+"/usr/bin/"+old)
		if got := Find(resource).MonitorOf(resource); !strings.HasSuffix(want, resource) || !strings.HasSuffix(got, want) {
			t.Errorf("%s is checked by %q, want %q at the end", resource, got, want)
		}
	}
}
