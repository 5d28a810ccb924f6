package sysenv

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/internal/filetext"
)

func TestOversizedFilesAreRefused(t *testing.T) {
	for _, name := range []string{config.HACfName, config.AuthkeysName, config.HaresourcesName, config.ExtName} {
		dir := t.TempDir()
		if err := os.Symlink("/dev/zero", filepath.Join(dir, name)); err != nil {
			t.Fatal(err)
		}
		_, found := config.Load(Files(dir), config.Env{})
		if !slices.ContainsFunc(found, func(f config.Finding) bool {
			return f.Refuse && strings.Contains(f.Sentence(), name+": cannot be read: file is too large: the limit is 4 MiB")
		}) {
			t.Errorf("%s: %v", name, found)
		}
	}
	_, found := config.ParseExt(config.ExtName, []byte(strings.Repeat("x\n", filetext.MaxLines+1)))
	if len(found) != 1 || !found.Refused() || !strings.Contains(found[0].Text, "200000 lines") {
		t.Errorf("too many lines give %d findings", len(found))
	}
}

func TestFindingsAreCapped(t *testing.T) {
	_, found := config.ParseHA(config.HACfName, []byte(strings.Repeat("nonsense\n", config.MaxFindings+25)), config.Env{})
	lines, starts := config.StartLog(found)
	counted := slices.ContainsFunc(lines, func(l config.LogLine) bool { return strings.Contains(l.Text, "and 25 more") })
	if starts || !counted || len(lines) > 2*config.MaxFindings+3 {
		t.Errorf("starts: %v, counted: %v, %d lines", starts, counted, len(lines))
	}
}
