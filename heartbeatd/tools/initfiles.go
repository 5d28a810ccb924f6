package tools

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"time"

	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/heartbeatd/daemon/state"
	"example.org/classicha.git/heartbeatd/setup"
)

// understood reads the files as heartbeat would.
func understood(files []setup.File, host string) error {
	text := map[string]config.File{}
	for _, f := range files {
		text[f.Name] = config.File{Name: f.Name, Data: []byte(f.Text), Mode: 0o600}
	}
	_, found := config.Load(config.Files{HA: text[config.HACfName], Authkeys: text[config.AuthkeysName], Haresources: text[config.HaresourcesName], Ext: text[config.ExtName]},
		config.Env{Hostname: host})
	if n := slices.IndexFunc(found, func(f config.Finding) bool { return f.Refuse || f.Level == config.Fail }); n >= 0 {
		return errors.New(found[n].Sentence())
	}
	return nil
}

// place is where a file belongs: those of DRBD stand beside the directory of heartbeat.
func (i *initializing) place(name string) string {
	if strings.HasPrefix(name, "drbd.") && i.usual() {
		return filepath.Join(filepath.Dir(filepath.Clean(i.dir)), name)
	}
	return filepath.Join(i.dir, name)
}

// existing returns the names of the files that are there already.
func (i *initializing) existing(files []setup.File) (names []string) {
	for _, f := range files {
		if _, err := os.Lstat(i.place(f.Name)); !errors.Is(err, fs.ErrNotExist) {
			names = append(names, f.Name)
		}
	}
	return names
}

// show prints the files without their secrets.
func (i *initializing) show(files []setup.File) {
	for _, f := range files {
		text := config.RedactFile(f.Name, f.Text)
		if f.Name == config.AuthkeysName {
			text = "(secret, not shown)\n"
		}
		_, _ = fmt.Fprintf(i.stdout, "# ==> %s\n%s", i.place(f.Name), text)
	}
	if there := i.existing(files); len(there) > 0 {
		i.say("These files already exist and will be kept as FILE.DATE: %s", strings.Join(there, ", "))
	}
}

// put shows the files, asks, and writes them.
func (i *initializing) put(files []setup.File, nodes string) int {
	if err := i.mayWrite(files); err != nil {
		return i.fail(initNot, err)
	}
	if !i.yes && (i.usual() || len(i.existing(files)) > 0) {
		if !i.person {
			return i.fail(initUsage, errors.New("there is no terminal to ask for confirmation; add -y, or write to a new directory with -d DIR"))
		}
		i.show(files)
		if !i.agrees("Write these files?") {
			return i.fail(initNot, errors.New("nothing was written"))
		}
		if err := i.mayWrite(files); err != nil { // The answer may have taken long.
			return i.fail(initNot, err)
		}
	}
	if err := i.writeFiles(files); err != nil {
		return i.fail(initNot, err)
	}
	var names []string
	for _, f := range files {
		names = append(names, f.Name)
	}
	names[0] = i.place(names[0])
	i.say("%s: written for %s", strings.Join(names, "  "), nodes)
	return initDone
}

// writeFiles keeps each old file as FILE.DATE.
func (i *initializing) writeFiles(files []setup.File) error {
	date := time.Now().Format("20060102-150405")
	var names []string
	for _, f := range files {
		if err := replaceFile(i.place(f.Name), f, fileMode(f)&^i.closed[f.Name], date); err != nil {
			return fmt.Errorf("%w; files written so far: %s", err, cmp.Or(strings.Join(names, ", "), "none"))
		}
		names = append(names, f.Name)
	}
	return nil
}

// deviceLine is a STONITH device with parameters, among which its password is.
var deviceLine = regexp.MustCompile(`(?m)^\s*stonith_host([ \t]+\S+){3}`)

// fileMode keeps a file with secrets from other users.
func fileMode(f setup.File) fs.FileMode {
	if f.Name == config.AuthkeysName || strings.HasPrefix(f.Name, "drbd.") || deviceLine.MatchString(f.Text) || config.HasSecrets(f.Name, f.Text) {
		return 0o600
	}
	return 0o644
}

func replaceFile(path string, f setup.File, mode fs.FileMode, date string) error {
	if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
		return err
	}
	err := os.Link(path, path+"."+date)
	for n := 1; errors.Is(err, fs.ErrExist); n++ { // twice in a second
		err = os.Link(path, fmt.Sprintf("%s.%s.%d", path, date, n))
	}
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return fmt.Errorf("cannot keep a backup of %s: %w", path, err)
	}
	return state.WriteDurably(path, []byte(f.Text), mode)
}
