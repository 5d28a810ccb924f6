package sysenv

import (
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"

	drbdenv "example.org/classicha.git/drbdd/control/sysenv"
	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/heartbeatd/node/resource/systemd"
)

// unitFiles implements config.Env.UnitFiles. Of two drop-ins with the same name, systemd reads the first in dirs.
func unitFiles(dirs []string, unit string) []string {
	file, ok := systemd.Find(dirs, unit)
	if !ok || file.Masked {
		return nil
	}
	dropIns := map[string]string{}
	for _, dir := range slices.Backward(dirs) {
		entries, _ := os.ReadDir(filepath.Join(dir, unit+".d")) // Most units have no such directory.
		for _, e := range entries {
			dropIns[e.Name()] = filepath.Join(dir, unit+".d", e.Name())
		}
	}
	files := []string{file.Path}
	for _, name := range slices.Sorted(maps.Keys(dropIns)) {
		if strings.HasSuffix(name, ".conf") && stat(dropIns[name]).Kind == config.Regular {
			files = append(files, dropIns[name])
		}
	}
	return files
}

// mirrorOf implements config.Env.MirrorOf, and reads drbd.conf at most once.
func mirrorOf(dir string) func(device string) string {
	mirrors := sync.OnceValue(func() config.Mirrors { return Mirrors(dir) })
	return func(device string) string {
		m, _, _ := mirrors().ByDevice(device)
		return m.Name
	}
}

// mainFilesIn returns the paths that DRBD's main file can have in these directories, in drbdadm's order of preference.
func mainFilesIn(dirs ...string) (names []string) {
	for _, dir := range dirs {
		for _, name := range drbdenv.MainFiles {
			names = append(names, filepath.Join(dir, filepath.Base(name)))
		}
	}
	return names
}
