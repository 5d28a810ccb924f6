package verbs

import (
	"context"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"path"
	"regexp"
	"slices"
	"strings"

	"example.org/classicha.git/heartbeatd/admin/files"
	"example.org/classicha.git/heartbeatd/admin/setup"
	"example.org/classicha.git/heartbeatd/admin/storage"
	"example.org/classicha.git/heartbeatd/config"
)

// initRecord lets hb_init continue a setup. It is saved after the configuration files that belong to it.
type initRecord struct {
	Format   int
	Options  string // a digest of the options that describe the cluster
	Job      *storage.Job
	Progress storage.Progress
}

// A job with bind mounts has its own format, so that an older hb_init does not continue it without copying the data.
// So has a job with XFS, for which it would create ext4.
const (
	initRecordFormat      = 1
	initRecordFormatBinds = 2
	initRecordFormatXFS   = 3
)

func (i *initializing) recordPath() string { return path.Join(i.target, "hb_init.state") }

// loadRecord returns nil if there is no record.
func (i *initializing) loadRecord(ctx context.Context) (*initRecord, error) {
	if !i.usual() || !i.Here.Exists(i.recordPath()) {
		return nil, nil
	}
	text, err := i.Here.ReadText(ctx, i.recordPath())
	var r *initRecord
	if err == nil {
		r, err = parseInitRecord([]byte(text))
	}
	if err != nil {
		return nil, fmt.Errorf("cannot read %s: %w; remove the file to begin a new setup, which will not erase a mirror that holds a file system", i.recordPath(), err)
	}
	return r, nil
}

var uuidPattern = regexp.MustCompile(`^[0-9a-f-]{36}$`)

func parseInitRecord(data []byte) (*initRecord, error) {
	var r initRecord
	if err := json.Unmarshal(data, &r); err != nil {
		return nil, err
	}
	p := r.Progress
	switch {
	case r.Format < initRecordFormat || r.Format > initRecordFormatXFS:
		return nil, fmt.Errorf("it has the unknown format %d", r.Format)
	case r.Job == nil || len(r.Job.Nodes) == 0 || r.Job.Disk != "" && (len(r.Job.Nodes) > 2 || !path.IsAbs(r.Job.Mount)),
		p.Stage < storage.Configured || p.Stage > storage.Done, (p.Stage > storage.Configured || p.UUID != "") && !uuidPattern.MatchString(p.UUID):
		return nil, errors.New("it is damaged")
	}
	return &r, nil
}

func (i *initializing) saveRecord(ctx context.Context, r *initRecord) error {
	data, err := json.MarshalIndent(r, "", "\t")
	if err != nil {
		return err
	}
	return i.Here.WritePrivate(ctx, i.recordPath(), string(data)+"\n")
}

// begun reports that --apply has got further than the configuration files.
func (r *initRecord) begun() bool { return r != nil && r.Progress.Stage > storage.Configured }

// optionsDigest does not depend on the order of different options.
func (i *initializing) optionsDigest() string {
	given := slices.Clone(i.given)
	slices.SortStableFunc(given, func(a, b [2]string) int { return strings.Compare(a[0], b[0]) })
	return fmt.Sprintf("%x", sha256.Sum256(fmt.Appendf(nil, "%q", given)))
}

// continues reports whether this call is about the recorded setup, whose files are then used as they are.
func (i *initializing) continues(r *initRecord) bool {
	return r != nil && i.Here.Exists(i.place(config.HACfName)) && (len(i.given) == 0 || r.Options == i.optionsDigest())
}

func (i *initializing) newRecord(a *setup.Answers, old *initRecord) *initRecord {
	r := &initRecord{Format: initRecordFormat, Options: i.optionsDigest(), Job: a.Job()}
	if a.FSType != "" {
		r.Format = initRecordFormatXFS
	} else if len(a.Binds) > 0 {
		r.Format = initRecordFormatBinds
	}
	if old != nil && old.Job.SameStorage(r.Job) {
		r.Progress = old.Progress
	}
	return r
}

// mayReplace refuses new answers for a setup that has gone too far for them.
func (i *initializing) mayReplace(old, next *initRecord) error {
	switch {
	case !old.begun():
	case old.Progress.Stage >= storage.Released:
		return fmt.Errorf("a cluster was already set up here, and nothing was changed. To change it, use hb add, or edit the files in %s and run hb apply.\n"+
			"To finish or check that setup, run hb init --apply without other options. To discard it, see STARTING OVER in hb_init(8)", i.target)
	case !old.Job.SameStorage(next.Job):
		return fmt.Errorf("an unfinished setup uses other nodes, or another disk or mount point (%s:%s), and nothing was changed.\n"+
			"To finish it, run hb init --apply without other options. To discard it, see STARTING OVER in hb_init(8)", old.Job.Disk, old.Job.DirList())
	}
	return nil
}

var sharedSecret = regexp.MustCompile(`shared-secret "([0-9a-f]+)"`)

// keepSecrets takes over the secrets of an earlier run, which the peer or the witness may already have. A run that has
// ended before it saved its record is recognized by its files.
func (i *initializing) keepSecrets(ctx context.Context, a *setup.Answers, old *initRecord) error {
	found := files.Set{}
	for _, f := range a.Files() {
		text, err := i.Here.ReadText(ctx, i.place(f.Name))
		if err != nil {
			return err
		}
		found[f.Name] = text
	}
	earlier := *a
	if keys := found[config.AuthkeysName]; keys != "" {
		earlier.Keys = []byte(keys)
	}
	secretFile, _ := files.MirrorSecret(a.Slot.Resource(), "")
	if m := sharedSecret.FindStringSubmatch(found["drbd.conf"] + found[secretFile]); m != nil {
		earlier.Secret = m[1]
	}
	if old != nil || maps.Equal(found, initFiles(earlier.Files()).set()) {
		*a = earlier
	}
	return nil
}
