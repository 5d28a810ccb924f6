package tools

import (
	"cmp"
	"os"
	"path/filepath"
	"strings"

	"example.org/classicha.git/heartbeatd/config"
)

// ocfRoot returns the OCF_ROOT that the daemon would get, or "" for the default. The unit and the init script take it from
// default/heartbeat beside the configuration directory, and a daemon that is started by hand inherits it.
func ocfRoot(dir string) (root string) {
	full, _ := filepath.Abs(dir)
	text, err := os.ReadFile(filepath.Join(filepath.Dir(full), "default/heartbeat"))
	if err != nil {
		text, _ = os.ReadFile(filepath.Join(filepath.Dir(config.HADir), "default/heartbeat")) // The file is optional.
	}
	for line := range strings.Lines(string(text)) {
		if value, ok := strings.CutPrefix(strings.TrimPrefix(strings.TrimSpace(line), "export "), "OCF_ROOT="); ok {
			root = strings.Trim(value, `"'`)
		}
	}
	return cmp.Or(root, os.Getenv("OCF_ROOT"))
}
