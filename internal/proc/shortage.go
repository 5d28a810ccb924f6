package proc

import (
	"errors"
	"slices"
	"syscall"
)

// IsShortage reports whether err says that this host or process has run out of something. Such an error says nothing
// about the thing that was to be examined.
func IsShortage(err error) bool {
	errno, ok := errors.AsType[syscall.Errno](err)
	return ok && slices.Contains([]syscall.Errno{syscall.EAGAIN, syscall.ENOMEM, syscall.EMFILE, syscall.ENFILE, syscall.ENOBUFS}, errno)
}
