package daemon

import (
	"errors"
	"os"
	"testing"
)

func TestExistingFilesAreRestricted(t *testing.T) {
	state, image := t.TempDir()+"/state.json", t.TempDir()+"/disk"
	for _, file := range []string{state + ".new", image} {
		if err := errors.Join(os.WriteFile(file, nil, 0o600), os.Chmod(file, 0o666)); err != nil {
			t.Fatal(err)
		}
	}
	if err := writeFile(state, []byte("secret"), 0o600); err != nil {
		t.Fatal(err)
	}
	restrictDiskFile(image)
	for file, want := range map[string]os.FileMode{state: 0o600, image: 0o660} {
		if info, err := os.Stat(file); err != nil || info.Mode() != want {
			t.Errorf("%s: got %+v, %v; want mode %o", file, info, err, want)
		}
	}
}
