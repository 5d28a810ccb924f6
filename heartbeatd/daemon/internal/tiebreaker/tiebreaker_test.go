package tiebreaker

import (
	"os"
	"testing"
	"time"

	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/cluster/model"
	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/heartbeatd/daemon/internal/loop"
	"example.org/classicha.git/heartbeatd/daemon/internal/packetloss"
	"example.org/classicha.git/heartbeatd/daemon/internal/statefile"
	"example.org/classicha.git/internal/hlog"
	"example.org/classicha.git/internal/writer"
)

// start returns a started Tiebreaker with its files in dir, and the core's configuration.
func start(t *testing.T, dir, haext string, inPlace bool) (*Tiebreaker, model.Config) {
	t.Helper()
	ext, found := config.ParseExt("haext.cf", []byte(haext))
	if found.Refused() {
		t.Fatal(found)
	}
	l, log := loop.New(), hlog.New(hlog.Options{}, hlog.Config{Facility: hlog.NoFacility})
	b := New(Deps{
		Loss: new(packetloss.Meter),
		Conf: &config.Config{Ext: ext}, VoteFile: dir + "/vote", SettingsFile: dir + "/settings", ConfirmedFile: dir + "/confirmed",
		InPlace: inPlace, Loop: l, Files: statefile.New(l, log, hlog.NewLimiter(log, time.Hour)), Log: log,
	})
	t.Cleanup(func() { l.Wait(); l.Stop(); b.Close(); log.Close() })
	core := model.Config{Quorum: Rules(&ext.Quorum)}
	b.LoadSettings()
	if err := b.Start(&core); err != nil {
		t.Fatal(err)
	}
	l.Wait()
	return b, core
}

func TestSettingsInForce(t *testing.T) {
	const ignore, short, long = "", "no_quorum stop 5s\n", "no_quorum stop 9s\n"
	for _, c := range []struct {
		name, before, after string
		event               func(*Tiebreaker) // of the first incarnation
		inPlace             bool
		stopTime            time.Duration
		pending             bool
	}{
		{"unchanged", short, short, nil, true, 5 * time.Second, false},
		{"changed by a reload", short, long, nil, true, 5 * time.Second, true},
		{"changed before a crash", short, long, nil, false, 5 * time.Second, true},
		{"changed during a clean stop", short, long, (*Tiebreaker).ForgetSettings, false, 9 * time.Second, false},
		{"enabled by a reload", ignore, long, nil, true, 0, true},
		{"disabled by a reload", short, ignore, nil, true, 5 * time.Second, true},
		{"damaged file", short, long, func(b *Tiebreaker) { _ = os.WriteFile(b.SettingsFile, []byte("no_quorum ?\n"), 0o600) }, true, 9 * time.Second, false},
	} {
		t.Run(c.name, func(t *testing.T) {
			dir := t.TempDir()
			first, _ := start(t, dir, c.before, false)
			if c.event != nil {
				c.event(first)
				first.Loop.Wait()
			}
			second, core := start(t, dir, c.after, c.inPlace)
			if core.Quorum.Time != c.stopTime || (core.NextQuorum != nil) != c.pending {
				t.Errorf("got the stop time %v and then %+v, want %v and a pending change: %v", core.Quorum.Time, core.NextQuorum, c.stopTime, c.pending)
			}
			second.Adopt()
			second.Loop.Wait()
			if _, core := start(t, dir, c.after, true); core.NextQuorum != nil {
				t.Errorf("the adopted settings were not persisted: %+v is in force", core.Quorum)
			}
		})
	}
}

func TestVoteIsRemovedWithoutNoQuorum(t *testing.T) {
	for haext, want := range map[string]bool{"no_quorum stop 5s\n": true, "": false} {
		b, _ := start(t, t.TempDir(), "no_quorum stop 5s\n", false)
		b.SaveVote(cluster.KeepMind{ID: 7})
		if got := <-b.Loop.Events(); got != (cluster.MindKept{ID: 7, OK: true}) {
			t.Fatalf("the write of the vote has ended with %+v", got)
		}
		b.Conf.Ext, _ = config.ParseExt("haext.cf", []byte(haext))
		b.Adopt()
		b.Loop.Wait()
		if _, err := writer.ReadFile(b.VoteFile); (err == nil) != want {
			t.Errorf("%q: got %v, want a vote on disk: %v", haext, err, want)
		}
	}
}
