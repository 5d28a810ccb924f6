package sysenv

import (
	"os"
	"path/filepath"
	"slices"
	"strings"

	"example.org/classicha.git/heartbeatd/catalog/fence"
)

// programDirs are the directories in which the daemon looks for the program stonith.
var programDirs = []string{"/usr/local/sbin", "/usr/local/bin", "/usr/sbin", "/usr/bin", "/sbin", "/bin"}

// stonithLacks names the missing part of cluster-glue that a device type needs, or returns "". Agents and external
// plugins run without the program stonith, and they are known types only if they are installed.
func stonithLacks(typ string, programs, plugins []string) string {
	if fence.Agent(typ) || strings.HasPrefix(typ, "external/") {
		return ""
	}
	hasProgram := slices.ContainsFunc(programs, func(dir string) bool { return stat(filepath.Join(dir, "stonith")).Executable() })
	hasPlugin := slices.ContainsFunc(plugins, func(dir string) bool { return pathExists(filepath.Join(dir, "stonith2", typ+".so")) })
	switch {
	case !hasProgram && typ != "null": // The daemon has its own null device.
		return "the program stonith"
	case hasProgram && !hasPlugin && slices.ContainsFunc(plugins, func(dir string) bool { return pathExists(filepath.Join(dir, "stonith2")) }):
		return "the plugin " + typ + ".so" // An installation with another plugin directory cannot be judged.
	}
	return ""
}

func pathExists(path string) bool {
	_, err := os.Stat(path)
	return err == nil
}
