package state

import (
	"fmt"
	"os"
	"path/filepath"

	"example.org/classicha.git/internal/durable"
)

// WriteDurably replaces path by data: after a crash at any moment the file has
// its old or its new content, and after the return it has the new one. It needs free disk
// space and may hang, so it is for commands. Daemons use package writer.
func WriteDurably(path string, data []byte, mode os.FileMode) error {
	dir := filepath.Dir(path)
	tmp, err := os.CreateTemp(dir, "."+filepath.Base(path)+".")
	if err != nil {
		return fmt.Errorf("write %s: %w", path, err)
	}
	if err = tmp.Chmod(mode); err == nil {
		err = durable.Replace(path, tmp, data)
	} else {
		_ = tmp.Close()
		_ = os.Remove(tmp.Name())
	}
	if err != nil {
		return fmt.Errorf("write %s: %w", path, err)
	}
	return nil
}
