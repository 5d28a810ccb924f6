package sysenv

import (
	"os"
	"path/filepath"
	"slices"
	"testing"

	"example.org/classicha.git/heartbeatd/catalog/fence"
)

// A plugin names its parameters, an agent tells what it can do; both in programs of the test.
func TestProgramsTellAboutThemselves(t *testing.T) {
	dir := t.TempDir()
	was := systemDirs
	systemDirs = []string{dir}
	t.Cleanup(func() { systemDirs = was })
	for name, text := range map[string]string{
		"stonith":      "echo noise >&2; [ \"$*\" = '-t external/x -n' ] && echo 'hostname  ipaddr  '",
		"fence_switch": "read -r line; [ \"$line\" = action=metadata ] && echo '<parameter name=\"plug\" required=\"1\"><action name=\"list\" />'",
		"fence_broken": "exit 1",
	} {
		if err := os.WriteFile(filepath.Join(dir, name), []byte("#!/bin/sh\n"+text+"\n"), 0o755); err != nil {
			t.Fatal(err)
		}
	}
	if got := stonithNames("external/x"); !slices.Equal(got, []string{"hostname", "ipaddr"}) {
		t.Errorf("names: %q", got)
	}
	for name, want := range map[string]fence.Ability{"fence_switch": {Plugs: true, Lists: true}, "fence_broken": {}, "fence_missing": {}} {
		if got := fenceAbility(name); got != want {
			t.Errorf("%s: %+v, want %+v", name, got, want)
		}
	}
}
