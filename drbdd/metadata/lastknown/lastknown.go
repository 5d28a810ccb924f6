// Package lastknown keeps the files /var/lib/drbd/drbd-minor-N.lkbd: where internal metadata
// stands, for a start after the disk was resized (drbd-metadata 3). drbdmeta, a drbdd that moves
// metadata, and the original programs write and read the same file.
package lastknown

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"example.org/classicha.git/drbdd/metadata"
	"example.org/classicha.git/internal/durable"
	"example.org/classicha.git/internal/infile"
)

// Dir is where the files are.
const Dir = "/var/lib/drbd"

// Path is the file of a minor.
func Path(dir string, minor int) string {
	return filepath.Join(dir, fmt.Sprintf("drbd-minor-%d.lkbd", minor))
}

// Load reads a file. Without one the error is fs.ErrNotExist; *ParseError is for one that says nothing.
func Load(path string) (metadata.LastKnown, error) {
	text, err := infile.Read(path, infile.State)
	if err != nil {
		return metadata.LastKnown{}, err
	}
	lk, err := metadata.ParseLastKnown(string(text))
	if err != nil {
		return lk, &ParseError{err}
	}
	return lk, nil
}

// ParseError tells that a file is there and cannot be understood.
type ParseError struct{ Err error }

func (e *ParseError) Error() string { return e.Err.Error() }
func (e *ParseError) Unwrap() error { return e.Err }

// Save writes a file so that a crash leaves the old text or the new, and the new one when Save has
// returned.
func Save(path string, lk metadata.LastKnown) error {
	f, err := os.OpenFile(path+".new", os.O_WRONLY|os.O_CREATE|os.O_TRUNC, 0o644)
	if err != nil {
		return err
	}
	return durable.Replace(path, f, []byte(lk.String()))
}

// Delete removes a file, if there is one.
func Delete(path string) error {
	if err := os.Remove(path); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return nil
}
