package sysenv

import (
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"testing"

	"example.org/classicha.git/heartbeatd/catalog/fence"
)

// A plugin names its parameters, an agent tells what it can do; both in programs of the test.
func TestProgramsTellAboutThemselves(t *testing.T) {
	dir := t.TempDir()
	useAgentsIn(t, dir)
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

func useAgentsIn(t *testing.T, dir string) {
	agents, saved := systemDirs, metadataDir
	systemDirs, metadataDir = []string{dir}, t.TempDir()
	t.Cleanup(func() { systemDirs, metadataDir = agents, saved })
}

func TestMetadataIsSavedUntilTheAgentChanges(t *testing.T) {
	dir := t.TempDir()
	useAgentsIn(t, dir)
	for version, answer := range []struct {
		script string
		want   fence.Ability
		runs   int
	}{
		{`echo '<action name="list" />'`, fence.Ability{Plugs: true, Lists: true}, 1},
		{"exit 1", fence.Ability{}, 2},
		{"echo", fence.Ability{}, 1},
	} {
		log, agent := filepath.Join(dir, strconv.Itoa(version)), filepath.Join(dir, "fence_x")
		if err := errors.Join(os.WriteFile(agent+".new", []byte("#!/bin/sh\necho >>"+log+"\n"+answer.script+"\n"), 0o755), os.Rename(agent+".new", agent)); err != nil { //nolint:gosec // It is a program.
			t.Fatal(err)
		}
		first, second := fenceAbility("fence_x"), fenceAbility("fence_x")
		if runs, _ := os.ReadFile(log); first != answer.want || second != answer.want || len(runs) != answer.runs { //nolint:gosec // The test has named it.
			t.Errorf("%s: %+v and %+v in %d runs, want %+v in %d", answer.script, first, second, len(runs), answer.want, answer.runs)
		}
	}
}
