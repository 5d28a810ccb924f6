package testkit

import (
	"archive/tar"
	"compress/gzip"
	"errors"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// EachRelease runs a subtest for each release, with a copy of the files that its programs have stored.
//
// They are from serv-a, which ran the group drbddisk::r0 in a pair with a witness and encrypt. The operator took the
// snapshot "kept", and then replaced the lines "first" in the 64 KiB after the first MiB of r0 by lines "second".
// From 0.2.0 on, a scrub followed, hb apply added a backup line, and that backup succeeded on serv-b.
// Then serv-b was stopped, serv-a was put into maintenance mode for "stored files", and its mirror was taken down.
//
//	heartbeat/  /var/lib/heartbeat
//	witness/    /var/lib/heartbeat/witness of the witness host
//	drbd/       /var/lib/drbd, the backing disk "disk" with internal metadata, and the snapshot store r0.snap of 16 MiB
func EachRelease(t *testing.T, test func(t *testing.T, version, dir string)) {
	t.Helper()
	repo, err := Repo()
	archives, _ := filepath.Glob(filepath.Join(repo, "tests/kit/testkit/testdata/releases/*.tar.gz"))
	if len(archives) == 0 {
		t.Fatalf("no stored files were found: %v", err)
	}
	for _, archive := range archives {
		version := strings.TrimSuffix(filepath.Base(archive), ".tar.gz")
		t.Run(version, func(t *testing.T) {
			dir := t.TempDir()
			if err := unpack(archive, dir); err != nil {
				t.Fatal(err)
			}
			test(t, version, dir)
		})
	}
}

func unpack(archive, dir string) error {
	f, err := os.Open(archive)
	if err != nil {
		return err
	}
	defer func() { _ = f.Close() }()
	unzipped, err := gzip.NewReader(f)
	if err != nil {
		return err
	}
	for entries := tar.NewReader(unzipped); ; {
		entry, err := entries.Next()
		if errors.Is(err, io.EOF) {
			return nil
		} else if err != nil {
			return err
		}
		path := filepath.Join(dir, entry.Name)
		data, err := io.ReadAll(entries)
		if err == nil && entry.Typeflag == tar.TypeDir {
			err = os.Mkdir(path, 0o700)
		} else if err == nil {
			err = os.WriteFile(path, data, 0o600)
		}
		if err != nil {
			return err
		}
	}
}
