package hbservice

import (
	"os"
	"testing"
	"time"
)

func TestStampsGetTheLaterTime(t *testing.T) {
	const missing, now = 0, 1000
	for _, c := range []struct{ local, shared, want int64 }{
		{100, 200, 200}, {200, 100, 200}, {missing, 100, 100}, {100, missing, 100}, {missing, missing, missing}, {100, now + 5, now + 5}, {100, now + 3600, 100},
	} {
		dir := t.TempDir()
		files := map[string]int64{dir + "/local": c.local, dir + "/shared": c.shared}
		for file, at := range files {
			if at != missing {
				must(t, writeStamp(file, time.Unix(at, 0)))
			}
		}
		must(t, equalize(dir+"/local", dir+"/shared", time.Unix(now, 0)))
		for file := range files {
			if info, err := os.Stat(file); (err != nil) != (c.want == missing) || err == nil && info.ModTime().Unix() != c.want {
				t.Errorf("%+v: %s is %v, %v", c, file, info, err)
			}
		}
	}
}

func TestStampFollowsNoLink(t *testing.T) {
	dir := t.TempDir()
	must(t, writeStamp(dir+"/local", time.Unix(100, 0)))
	must(t, os.Symlink("victim", dir+"/shared"))
	err := equalize(dir+"/local", dir+"/shared", time.Now())
	if _, missing := os.Stat(dir + "/victim"); err == nil || missing == nil {
		t.Errorf("the link was followed: %v", err)
	}
}
