package resource

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"
)

func TestServiceThatRanBeforeItsStorageIsNotAdopted(t *testing.T) {
	const script = `#!/bin/sh
cd "${0%/*}"; name=${0##*/}
case $1 in
status) [ -e $name.mute ] && [ ! -e Filesystem.up ] && exit 4; [ -e $name.up ] && echo running; exit 0 ;;
start) : >$name.up ;;
stop) [ -e $name.hangs ] && exit 1; rm -f $name.up ;;
esac
printf '%s %s, ' $1 $name >>calls
`
	for flags, want := range map[string]string{
		"":                    "start Filesystem, start db, ",
		"db.up":               "stop db, start Filesystem, start db, ",
		"db.up Filesystem.up": "",
		"db.up db.mute":       "start Filesystem, stop db, start db, ",
		"db.up db.hangs":      "stop Filesystem, ",
	} {
		dir := filepath.Join(t.TempDir(), "resource.d")
		err := os.Mkdir(dir, 0o755)
		for name := range strings.FieldsSeq("Filesystem db " + flags) {
			err = errors.Join(err, os.WriteFile(filepath.Join(dir, name), []byte(script), 0o755))
		}
		r, newErr := New(Options{HaDir: filepath.Dir(dir), StopRetryMax: 1, StopRetryWait: time.Millisecond})
		if err = errors.Join(err, newErr); err != nil {
			t.Fatal(err)
		}
		r.TakeGroup(t.Context(), Group{Resources: []Resource{ParseWord("Filesystem"), ParseWord("db")}}, GroupOptions{Stopped: true})
		if got, _ := os.ReadFile(filepath.Join(dir, "calls")); string(got) != want {
			t.Errorf("with %q: got %q, want %q", flags, got, want)
		}
		_ = r.Close()
	}
}
