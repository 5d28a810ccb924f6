package state

import (
	"errors"
	"syscall"

	"example.org/classicha.git/internal/writer"
)

// Unwritable explains an error of writer.Try to the operator.
func Unwritable(err error) (cause, remedy string) {
	switch {
	case errors.Is(err, syscall.ENOSPC), errors.Is(err, syscall.EDQUOT):
		return "the file system is full", "free some space"
	case errors.Is(err, syscall.EROFS):
		return "the file system is read-only", "check the disk and remount it read-write"
	case errors.Is(err, writer.ErrHangs):
		return "the file system hangs", "thaw it or check the disk"
	}
	return err.Error(), "check the directory and its disk"
}
