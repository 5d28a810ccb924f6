package host

import (
	"os"
	"path/filepath"
	"testing"
)

func TestPlaceConfigKeepsNoCopyOfAnUnchangedFile(t *testing.T) {
	dir := t.TempDir()
	sh(t, dir, "printf same >ha.cf; printf same >authkeys; printf old >haext.cf; chmod 644 *")
	set := Set{{Name: "ha.cf", Mode: 0o644}, {Name: "authkeys", Mode: 0o600}, {Name: "haext.cf", Mode: 0o644}}
	for i, f := range set {
		set[i].Path, set[i].Data = filepath.Join(dir, f.Name), []byte("same")
	}
	for range 2 {
		if err := Open(dir, false).Local().PlaceConfig(t.Context(), dir, set); err != nil {
			t.Fatal(err)
		}
	}
	for name, want := range map[string]int{"ha.cf": 0, "haext.cf": 1} {
		if copies, _ := filepath.Glob(dir + "/" + name + ".*"); len(copies) != want {
			t.Errorf("%s has the copies %q, want %d", name, copies, want)
		}
	}
	if info, err := os.Stat(dir + "/authkeys"); err != nil || info.Mode() != 0o600 {
		t.Errorf("authkeys: %v, %v", info, err)
	}
}
