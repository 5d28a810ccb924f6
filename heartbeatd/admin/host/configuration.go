package host

import (
	"cmp"
	"context"
	"encoding/base64"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"example.org/classicha.git/heartbeatd/admin/files"
	"example.org/classicha.git/heartbeatd/admin/remote"
	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/heartbeatd/service/samefiles"
	"example.org/classicha.git/heartbeatd/wire/manifest"
)

// Configuration reads and writes the files of the cluster and of its services. Only package change may write them. Each
// method that writes is one transaction.
type Configuration interface {
	// ReadConfig returns heartbeat's files, DRBD's usual ones, and those that match more, which are absolute patterns.
	ReadConfig(ctx context.Context, more ...string) (Set, error)
	// WriteConfig writes the files of next that differ from old, and removes the empty ones. It fails if one of them is
	// no longer as in old.
	WriteConfig(ctx context.Context, old, next files.Set) error
	// CopyConfig gives a peer files of the local machine, if its programs accept them. It keeps backups.
	CopyConfig(ctx context.Context, c Copy) (Copied, error)

	// CompareServices returns what CopyConfig must do so that the host has the files of a scan.
	CompareServices(ctx context.Context, scan *Scan) (*Services, error)
	// SaveFiles returns those of the paths that exist.
	SaveFiles(ctx context.Context, paths []string) ([]Content, error)
	// RestoreFiles writes contents, and removes the other paths.
	RestoreFiles(ctx context.Context, paths []string, contents []Content) error

	// ReadHistory returns the files below HistoryDir by their relative names, without the files of the services.
	ReadHistory(ctx context.Context) (map[string]string, error)
	// ReadFiles returns the files that match absolute patterns, byte for byte.
	ReadFiles(ctx context.Context, patterns ...string) (map[string]string, error)
	// StoreChange creates a directory of the history unless it exists, and removes all but the newest keep.
	StoreChange(ctx context.Context, id string, texts map[string]string, keep int) error
	// AdvanceChange gives a stored file, if it exists, the name ChangeFile. That works on a full disk.
	AdvanceChange(ctx context.Context, id, file string) error
	// DropChange removes a directory of the history.
	DropChange(ctx context.Context, id string) error
}

// Scanner examines the files of the services on the local machine.
type Scanner interface {
	ScanServices(ctx context.Context, conf *config.Config) (*Scan, error)
	// ReadTree returns what is below an operator's directory, as root would own it. Each path is relative, and a directory
	// precedes its contents. It leaves out the entries at the top that wanted does not accept.
	ReadTree(ctx context.Context, dir string, wanted func(name string) bool) ([]Content, error)
}

// These name the history of changes, and the file that describes one.
const (
	HistoryDir = config.StateDir + "/changes"
	ChangeFile = "change.json"
)

// These types are those of the released package remote.
type (
	Set        = remote.Set
	File       = remote.File
	Difference = remote.Difference
	Line       = remote.Change
	Item       = remote.Item
	Copied     = remote.Copied
	Content    = manifest.Content
	Refusal    = remote.Refusal
)

// ErrIncomplete means that a transaction has failed, and could not take all of its changes back.
var ErrIncomplete = remote.ErrIncomplete

// Compare returns what a peer lacks of the local files, and the names of those that agree.
func Compare(here, there Set) (differ []Difference, agree []string) {
	return remote.Compare(here, there)
}

// Copy is the argument of CopyConfig. Either part may be empty.
type Copy struct {
	Files, Old Set
	Differ     []Difference
	Services   *Services
	Again      string // This is the advice for a file that was changed after the comparison.
}

// Scan describes the files of the services on the local machine.
type Scan struct {
	*manifest.Manifest
	Conf       *config.Config
	LastChange func(path string) time.Time // See samefiles.LastChange.

	services *remote.Services
}

// Services is what must change on a peer so that it has the files of a Scan.
type Services struct {
	Changes, Skipped, Notes []Item // See remote.Plan.
	Equal                   int
	Differences             []manifest.Difference // These are the Changes, with everything below a directory.
	Newer                   []string              // The clocks say that these files were changed later on the peer.

	plan *remote.Plan
}

// Omit leaves some paths as they are.
func (s *Services) Omit(omit func(path string) bool) {
	omitted := map[string]bool{}
	s.Differences = slices.DeleteFunc(slices.Clone(s.Differences), func(d manifest.Difference) bool {
		omitted[manifest.Printable(d.Path)] = omit(d.Path)
		return omit(d.Path)
	})
	s.Changes = slices.DeleteFunc(slices.Clone(s.Changes), func(i Item) bool { return omitted[i.Path] })
	if s.plan != nil {
		s.plan.Omit(func(name string) bool { return omitted[name] })
	}
}

func (m *machine) ReadConfig(ctx context.Context, more ...string) (set Set, err error) {
	switch {
	case m.absent != nil:
		return nil, m.absent
	case m.target == "":
		set = remote.Here(m.dir)
		err = set.Closed(m.name)
	default:
		set, err = m.shell.Read(ctx, m.target, m.dir)
	}
	if err != nil || len(more) == 0 {
		return set, err
	}
	texts, err := m.ReadFiles(ctx, more...)
	for _, path := range slices.Sorted(maps.Keys(texts)) {
		if name := files.Name(m.dir, path); set.Find(name) == nil && !strings.Contains(name, "\n") {
			set = append(set, File{Name: name, Path: path, Data: []byte(texts[path])})
		}
	}
	return set, err
}

func (m *machine) WriteConfig(ctx context.Context, old, next files.Set) error {
	u := remote.Update{Exact: true, NoBackup: true}
	for _, name := range files.Names(old, next) {
		if old[name] == next[name] {
			continue
		}
		u.Differ = append(u.Differ, Difference{Name: name})
		u.Old = append(u.Old, File{Name: name, Path: files.Path(m.dir, name), Data: []byte(old[name])})
		if next[name] != "" || name == config.HaresourcesName {
			u.Files = append(u.Files, File{Name: name, Data: []byte(next[name])})
		}
	}
	_, err := m.update(ctx, u)
	return err
}

func (m *machine) CopyConfig(ctx context.Context, c Copy) (Copied, error) {
	return m.update(ctx, remote.Update{Files: c.Files, Old: c.Old, Differ: c.Differ, Plan: cmp.Or(c.Services, &Services{}).plan, Again: c.Again})
}

func (m *machine) update(ctx context.Context, u remote.Update) (Copied, error) {
	if m.absent != nil {
		return Copied{}, m.absent
	}
	u.Dir, u.Lock, u.Again = m.dir, RunDir+"/step.lock", cmp.Or(u.Again, "repeat the command")
	return m.shell.Update(ctx, m.target, u)
}

func (l *local) ScanServices(_ context.Context, conf *config.Config) (*Scan, error) {
	services := remote.ScanServices(conf, l.dir)
	return &Scan{Manifest: services.Manifest(), Conf: conf, LastChange: samefiles.LastChange, services: services}, nil
}

func (m *machine) CompareServices(ctx context.Context, scan *Scan) (*Services, error) {
	if m.absent != nil {
		return nil, m.absent
	}
	p, err := m.shell.Plan(ctx, m.target, scan.services)
	if err != nil {
		return nil, err
	}
	_, newer := p.Files()
	return &Services{Changes: p.Changes, Skipped: p.Skipped, Notes: p.Notes, Equal: p.Equal, Differences: p.Differences(), Newer: newer, plan: p}, nil
}

func (m *machine) SaveFiles(ctx context.Context, paths []string) ([]Content, error) {
	if m.absent != nil {
		return nil, m.absent
	}
	return m.shell.Contents(ctx, m.target, paths)
}

func (m *machine) RestoreFiles(ctx context.Context, paths []string, contents []Content) error {
	if m.absent != nil {
		return m.absent
	}
	p, err := m.shell.Restoring(ctx, m.target, m.dir, paths, contents)
	if err != nil || len(p.Differences()) == 0 {
		return err
	}
	copied, err := m.update(ctx, remote.Update{Plan: p})
	if copied.ReloadError != "" {
		return errors.New("systemctl daemon-reload has failed: " + copied.ReloadError)
	}
	return err
}

func (m *machine) ReadHistory(ctx context.Context) (map[string]string, error) {
	return m.dump(ctx, "configuration.read_history", HistoryDir)
}

func (m *machine) ReadFiles(ctx context.Context, patterns ...string) (map[string]string, error) {
	return m.dump(ctx, "configuration.read_files", patterns...)
}

func (m *machine) dump(ctx context.Context, function string, args ...string) (map[string]string, error) {
	out, err := m.read(ctx, function, args...)
	if err != nil {
		return nil, err
	}
	texts, ok := parseDump(out)
	if !ok {
		return nil, fmt.Errorf("%s: %s cannot be read, or has just been changed; check the disk, and repeat the command", m.name, strings.Join(args, " "))
	}
	return texts, nil
}

// parseDump reads the output of dump.
func parseDump(out string) (texts map[string]string, ok bool) {
	data, err := base64.StdEncoding.DecodeString(out)
	index, rest, _ := strings.Cut(string(data), "\x00\x00")
	texts = map[string]string{}
	for _, entry := range strings.Split(index, "\x00")[1:] {
		number, name, _ := strings.Cut(entry, " ")
		size, err := strconv.Atoi(number)
		if err != nil || size < 0 || size > len(rest) {
			return nil, false
		}
		texts[name], rest = rest[:size], rest[size:]
	}
	return texts, err == nil && rest == ""
}

// withTexts returns a request whose function can call "unpack".
func withTexts(texts map[string]string, function string, args ...string) request {
	r := request{function: function, args: args, inputs: []string{""}}
	for _, name := range slices.Sorted(maps.Keys(texts)) {
		if !strings.Contains(name, "\n") {
			r.inputs[0] += name + "\n"
			r.inputs = append(r.inputs, texts[name])
		}
	}
	return r
}

func (m *machine) StoreChange(ctx context.Context, id string, texts map[string]string, keep int) error {
	r := withTexts(texts, "configuration.store_change", HistoryDir, id, strconv.Itoa(keep-1))
	r.changes = true
	_, err := m.call(ctx, r)
	return err
}

func (m *machine) AdvanceChange(ctx context.Context, id, file string) error {
	return m.change(ctx, "configuration.advance_change", HistoryDir+"/"+id, file, ChangeFile)
}

func (m *machine) DropChange(ctx context.Context, id string) error {
	return m.change(ctx, "configuration.drop_change", HistoryDir, id)
}
