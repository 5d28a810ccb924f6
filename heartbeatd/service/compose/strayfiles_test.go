package compose

import (
	"slices"
	"strings"
	"testing"
)

func TestWhatCountsAsData(t *testing.T) {
	var c container
	c.Config.Labels = map[string]string{labelLocal: "/opt/scratch/, ,/var/db"}
	for want, files := range map[bool]string{
		true: "/data/notes.db /etc/pihole/gravity.db /var/www/blog/index.html /srv/catalog/a /app/templates/x /opt/scratch2/a /var/lib/mysql/binlog.000001",
		false: "/tmp/a /var/tmp/a /run/nginx.pid /var/log/nginx/access /var/cache/x/y /root/.cache/pip/x /app/__pycache__/a.cpython-313.pyc " +
			"/app/error.log.1 /root/.ash_history /etc/hosts /etc/passwd- /opt/scratch/a/b /var/db",
	} {
		for file := range strings.FieldsSeq(files) {
			if got := !expendable.MatchString(file) && !c.accepts(file); got != want {
				t.Errorf("%s counts: %v", file, got)
			}
		}
	}
	if got := changedLeaves("C /etc\nD /etc/motd\nA /data/my notes\nA /data\nC /app.db\n"); !slices.Equal(got, []string{"/app.db", "/data/my notes"}) {
		t.Errorf("got %q", got)
	}
}

func TestLabelExcusesOnlyTheMountThatItNames(t *testing.T) {
	for label, refused := range map[string]bool{"/app/db/": false, "/app": true, "/": true} {
		c := container{Mounts: []mount{{Type: "bind", Source: "/var/local-db", Destination: "/app/db", RW: true}}}
		c.Config.Labels = map[string]string{labelLocal: label}
		if err := (storage{own: []string{"/srv/mirror"}}).checkData(t.Context(), []container{c}); (err != nil) != refused {
			t.Errorf("with the label %s: %v", label, err)
		}
	}
}

func FuzzChangedLeaves(f *testing.F) {
	f.Add("C /data\nA /data/a b\nD /x")
	f.Fuzz(func(t *testing.T, diff string) {
		for _, file := range changedLeaves(diff) {
			if !strings.Contains(diff, "A "+file) && !strings.Contains(diff, "C "+file) {
				t.Errorf("%q is no change in %q", file, diff)
			}
		}
	})
}
