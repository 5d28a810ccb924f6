package tools

import (
	"io"

	"example.org/classicha.git/heartbeatd/config"
)

// HBDefaults is [config.PrintDefaults] under its released name. It returns the exit code 0.
func HBDefaults(wiki bool, stdout io.Writer) int {
	config.PrintDefaults(stdout, wiki)
	return 0
}
