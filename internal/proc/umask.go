package proc

import (
	"fmt"

	"golang.org/x/sys/unix"
)

// restoreUmask is a shell command, or empty while the process has its caller's umask.
var restoreUmask string

// ReplaceUmask sets the umask for the program's own files. It must be called at the start of main.
func ReplaceUmask(mask int) { restoreUmask = fmt.Sprintf("umask %04o; ", unix.Umask(mask)) }

// WithCallersUmask lets a shell command of the operator run with the umask that this program was started with.
func WithCallersUmask(command string) string { return restoreUmask + command }
