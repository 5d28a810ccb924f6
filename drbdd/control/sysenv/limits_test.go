package sysenv

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestMainFileThatMatchesItsOwnPatternIsReadOnce(t *testing.T) {
	dir := t.TempDir()
	const text = `include "*.conf";
resource r0 { device /dev/drbd1; disk /dev/sdb1; meta-disk internal;
	on n1 { address 10.0.0.1:7000; } on n2 { address 10.0.0.2:7000; } }`
	if err := os.WriteFile(filepath.Join(dir, "all.conf"), []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	if err := os.Symlink("all.conf", filepath.Join(dir, "link")); err != nil {
		t.Fatal(err)
	}
	env := System()
	env.Hostname, env.LocalAddr = "n1", nil
	for _, name := range []string{"all.conf", "link"} {
		if c, found := Load(filepath.Join(dir, name), nil, env); found.Refused() || len(c.Resources) != 1 {
			t.Errorf("%s: %s", name, found.Lines())
		}
	}
}

func TestEndlessInputIsRefused(t *testing.T) {
	zero, err := os.Open("/dev/zero")
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = zero.Close() }()
	_, asFile := Load("/dev/zero", nil, System())
	_, asStdin := Load("-", zero, System())
	_, included := Load("-", strings.NewReader(`include "/dev/zero";`), System())
	for _, text := range []string{asFile.Lines(), asStdin.Lines(), included.Lines()} {
		if !strings.Contains(text, "too large: the limit is 4 MiB") {
			t.Errorf("the limit is not named: %s", text)
		}
	}
}
