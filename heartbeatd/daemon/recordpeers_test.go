package daemon

import (
	"slices"
	"testing"
	"time"

	"example.org/classicha.git/heartbeatd/cluster"
)

func TestWhatEndsOnAPeerIsRecordedOnce(t *testing.T) {
	now := time.Unix(1e9, 0)
	v := &cluster.View{Node: "a", Now: now,
		Groups:  []cluster.GroupView{{Key: "web", Owner: "b", State: "running", OutageMS: 1200}, {Key: "db", Owner: "a", State: "running", OutageMS: 900}},
		Backups: []cluster.BackupView{{Group: "web", LastNode: "b", LastGood: now.Add(-time.Hour)}, {Group: "db", LastNode: "b", LastGood: now.Add(-time.Hour), TookMS: 3599_000}}}
	var news peerNews
	want := []string{"group web is back on b after 1.2s", "the backup of group db has succeeded on b"}
	if got := slices.Concat(news.linesOf(v), news.linesOf(v)); !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}
