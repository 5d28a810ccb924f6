package resource

import (
	"os/exec"
	"strings"
	"testing"

	"example.org/classicha.git/tests/kit/testkit"
)

func TestReadAheadIsRaisedOnlyDuringAStart(t *testing.T) {
	testkit.NeedRoot(t)
	testkit.NeedPrograms(t, "losetup", "blockdev")
	dir, device := t.TempDir(), ""
	sh := func(script string) string {
		out, err := exec.Command("sh", "-ec", `cd "$0"; `+script, dir, device).CombinedOutput() //nolint:noctx // The cleanup uses it too.
		if err != nil {
			t.Fatalf("%s: %v: %s", script, err, out)
		}
		return strings.Join(strings.Fields(string(out)), " ")
	}
	device = sh("truncate -s 1M disk; losetup -f --show disk")
	defer sh("blockdev --setra " + sh("blockdev --getra $1") + " $1; losetup -d $1")
	sh(`mkdir resource.d; cd resource.d; echo '#!/bin/sh' | tee Filesystem >postgresql; chmod +x *
		echo "[ \$1 = start ] || exit 0; blockdev --getra $1 >$0/seen; sh $0/then $1" >>postgresql
		sed 's/seen;.*/other/' postgresql >other; chmod +x other`)
	r, err := New(Options{HaDir: dir, Env: []string{"HA_RSCTMP=" + dir}})
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = r.Close() }()
	g := Group{Resources: []Resource{ParseWord("Filesystem::" + device + "::" + dir + "::ext4"), ParseWord("other"), ParseWord("postgresql"), ParseWord("other")}}
	for _, c := range []struct {
		before, start string
		interrupted   bool
		want          string
	}{
		{"256", "true", false, "8192 256"},
		{"256", "false", false, "8192 256"},
		{"64", "true", true, "8192 64"},
		{"256", "blockdev --setra 32 $1", false, "8192 32"},
		{"16384", "true", false, "16384 16384"},
	} {
		if sh("blockdev --setra " + c.before + " $1; echo '" + c.start + "' >then"); c.interrupted {
			r.boostStart(g, 2)
		}
		r.TakeGroup(t.Context(), g, GroupOptions{Stopped: true})
		if got := sh("cat seen; blockdev --getra $1"); got != c.want {
			t.Errorf("%+v: during and after the start, the read-ahead was %s", c, got)
		}
	}
	sh("blockdev --setra 256 $1; : >then")
	r.TakeGroup(t.Context(), g, GroupOptions{Stopped: true})
	if got := sh("cat other"); got != "256" {
		t.Errorf("another service has started with a read-ahead of %s", got)
	}
}
