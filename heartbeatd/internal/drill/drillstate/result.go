// Package drillstate is what hb_drill --standby and the daemon share: the stored results, the lock through which the
// daemon aborts a drill, and the rules for when a drill may run and is due.
package drillstate

import (
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"time"

	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/internal/durable"
	"example.org/classicha.git/internal/infile"
)

// Outcome is how a drill has ended.
type Outcome string

// The outcomes.
const (
	Passed     Outcome = "passed"
	Incomplete Outcome = "incomplete" // Nothing failed, but something was skipped.
	Failed     Outcome = "failed"
	NotRun     Outcome = "not run"
	Aborted    Outcome = "aborted"
)

// Verdicts are the outcomes that say something about the service. Only they replace the stored result.
var Verdicts = []Outcome{Passed, Incomplete, Failed}

// Result is the end of one drill. The zero value means that there has been none.
type Result struct {
	Outcome Outcome   `json:"result"`
	Reason  string    `json:"reason,omitempty"`
	Ended   time.Time `json:"ended"`
	TookMS  int64     `json:"took_ms"`
}

// File holds the last result of one group on this node.
type File string

// FileOf names the file by a hash, because a group's key can be long and can contain slashes and passwords.
func FileOf(stateDir string, g config.Group) File {
	sum := sha256.Sum256([]byte(g.Home + "/" + g.Key))
	return File(filepath.Join(stateDir, "drills", fmt.Sprintf("%x.json", sum[:8])))
}

// Load returns the zero Result if the file does not exist.
func (f File) Load() (Result, error) {
	data, err := infile.Read(string(f), infile.State)
	if errors.Is(err, fs.ErrNotExist) {
		return Result{}, nil
	}
	if err != nil {
		return Result{}, err
	}
	r, ok := parse(data)
	if !ok {
		return Result{}, fmt.Errorf("%s is damaged", f)
	}
	return r, nil
}

func parse(data []byte) (r Result, ok bool) {
	err := json.Unmarshal(data, &r)
	return r, err == nil && slices.Contains(Verdicts, r.Outcome) && !r.Ended.IsZero()
}

// Save replaces the result. After the first time, that also works on a full disk.
func (f File) Save(r Result) error {
	data, err := json.Marshal(r)
	if err != nil {
		return err
	}
	file := durable.File{Path: string(f), Mode: 0o600}
	reserveErr := file.Reserve()
	if err := file.Write(append(data, '\n')); err != nil {
		return errors.Join(reserveErr, err)
	}
	return nil
}

// Forget removes the result, if there is one.
func (f File) Forget() error {
	if err := os.Remove(string(f)); !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return nil
}
