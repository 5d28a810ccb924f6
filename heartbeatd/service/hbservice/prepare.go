package hbservice

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"syscall"

	"example.org/classicha.git/heartbeatd/service/audit"
	"example.org/classicha.git/internal/durable"
	"example.org/classicha.git/internal/infile"
)

const saveEachChange = `
# A failover would otherwise lose the messages of up to 30 minutes.
autosave_on_changes true
autosave_interval 1
`

// prepare does what the layout of a service announces. It can be interrupted and repeated.
func prepare(ctx context.Context, host *audit.Host, word string) (err error) {
	in := host.Instance(word)
	task := in.Preparation()
	switch {
	case task == "":
		return nil
	case in.Row.Name == "redis":
		err = prepareRedis(ctx, host, in)
	case in.Row.Name == "mosquitto":
		_, sources := in.Settings()
		err = editFile(host.Root+sources["persistence"], func(text string) string { return text + saveEachChange })
	default:
		err = prepareMySQL(host.Root, in)
	}
	if err != nil {
		return fmt.Errorf("cannot %s: %w", task, err)
	}
	return nil
}

// editFile creates or replaces a file in one step. It keeps the owner and the mode, and follows a link.
func editFile(file string, edit func(string) string) error {
	if target, err := filepath.EvalSymlinks(file); err == nil {
		file = target
	}
	st := syscall.Stat_t{Mode: 0o644, Uid: uint32(os.Getuid()), Gid: uint32(os.Getgid())}
	old, err := infile.ReadRegular(file, infile.Config)
	if err == nil {
		err = syscall.Stat(file, &st)
	}
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	name := filepath.Join(filepath.Dir(file), ".hb_service~")
	_ = os.Remove(name)
	tmp, err := os.OpenFile(name, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if err != nil {
		return err
	}
	if err := cmp.Or(tmp.Chown(int(st.Uid), int(st.Gid)), tmp.Chmod(fs.FileMode(st.Mode).Perm())); err != nil {
		return errors.Join(err, tmp.Close(), os.Remove(name))
	}
	return durable.Replace(file, tmp, []byte(edit(string(old))))
}
