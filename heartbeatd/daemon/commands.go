package daemon

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
)

// shareDir is where Heartbeat has its shell commands, and we have links of the same names.
const shareDir = "/usr/share/heartbeat"

// shareCommands are those names.
var shareCommands = []string{"ResourceManager", "mach_down", "req_resource", "hb_standby", "hb_takeover",
	"hb_addnode", "hb_delnode", "hb_setweight", "hb_setsite", "hb_cleanup", "hb_maint", "hb_link"}

// commandsDir is the directory that scripts get as HA_NOARCHBIN. Where the original's commands
// stand, because its package is installed too, a copied rc.d/status would take over with them
// behind our back: then it is a directory of ours.
func (d *Daemon) commandsDir() string {
	own := filepath.Join(d.paths.State, "commands")
	if ourCommands(shareDir) {
		if !d.opt.restart { // a restart in place must not wait for the disk
			_ = os.RemoveAll(own)
		}
		return shareDir
	}
	if _, err := os.Stat(filepath.Join(shareDir, shareCommands[0])); err == nil {
		d.log.Warnf("%s/%s does not belong to heartbeatd: calling it by this path starts and stops groups without the cluster's agreement; "+
			"scripts that heartbeat runs use %s instead", shareDir, shareCommands[0], own)
	}
	if hasLinks(own) {
		return own
	}
	if d.opt.restart && d.launcher.CheckDir(d.paths.State) != nil {
		return shareDir
	}
	if err := linkCommands(own); err != nil {
		d.log.Errorf("the commands of heartbeatd are not available to scripts: %v", err)
		return shareDir
	}
	return own
}

// ourCommands: a directory has links to this program.
func ourCommands(dir string) bool {
	self, err := os.Stat("/proc/self/exe")
	if err != nil {
		return false
	}
	for _, name := range shareCommands[:3] {
		st, err := os.Stat(filepath.Join(dir, name))
		if err != nil || !os.SameFile(self, st) {
			return false
		}
	}
	return true
}

// hasLinks reports whether linkCommands would change nothing in dir.
func hasLinks(dir string) bool {
	st, err := os.Lstat(dir)
	if err != nil || !st.IsDir() || st.Mode().Perm()&0o022 != 0 {
		return false
	}
	entries, _ := os.ReadDir(dir)
	return len(entries) == len(shareCommands) && !slices.ContainsFunc(shareCommands, func(name string) bool {
		target, _ := os.Readlink(filepath.Join(dir, name))
		return target != executable()
	})
}

// linkCommands makes the directory anew; only root may write there.
func linkCommands(dir string) error {
	if err := os.RemoveAll(dir); err != nil {
		return err
	}
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return err
	}
	for _, name := range shareCommands {
		if err := os.Symlink(executable(), filepath.Join(dir, name)); err != nil {
			return fmt.Errorf("link a command: %w", err)
		}
	}
	return nil
}
