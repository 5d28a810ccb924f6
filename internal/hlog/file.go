package hlog

import (
	"io"
	"os"
	"os/user"
	"strconv"

	"example.org/classicha.git/internal/writer"
)

// newFile is a log file. While its file system hangs, the other destinations still get their lines.
func newFile(path string, own *writer.Owner) destination {
	return &writer.Log{Path: path, Mode: 0o644, Owner: own}
}

// standardError treats a standard error that was redirected to a file like any other log file.
func standardError(w io.Writer) destination {
	if w == io.Writer(os.Stderr) && writer.StderrIsFile() {
		return &writer.Log{Path: writer.Stderr}
	}
	return stream{w}
}

// lookupOwner finds the user that log files are given to. On a machine without
// that user it returns nil, and files stay root's.
func lookupOwner(name string) *writer.Owner {
	if name == "" {
		return nil
	}
	u, err := user.Lookup(name)
	if err != nil {
		return nil
	}
	uid, err1 := strconv.Atoi(u.Uid)
	gid, err2 := strconv.Atoi(u.Gid)
	if err1 != nil || err2 != nil {
		return nil
	}
	return &writer.Owner{UID: uid, GID: gid}
}
