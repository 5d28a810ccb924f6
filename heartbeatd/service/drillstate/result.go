// Package drillstate is what hb_drill --standby and the daemon share: the stored results, the lock through which the
// daemon aborts a drill, and the rules for when a drill may run and is due.
package drillstate

import (
	"cmp"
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

// Fault is the kind of a failure. It is empty for a fault of the node's configuration, and for a conflict with the host.
type Fault string

// The faults.
const (
	Service    Fault = "service" // A start or a check has failed in time.
	Timeout    Fault = "timeout"
	FileSystem Fault = "fsck"
	Data       Fault = "data"  // A service has not used the mirror.
	Ports      Fault = "ports" // A service listens elsewhere than on the active node.
)

// Result is the end of one drill. The zero value means that there has been none.
type Result struct {
	Outcome Outcome   `json:"result"`
	Reason  string    `json:"reason,omitempty"`
	Ended   time.Time `json:"ended"`
	TookMS  int64     `json:"took_ms"`
	Fault   Fault     `json:"fault,omitempty"`
	// Uncompared says why the standby may have started the group with other files than the active node has.
	Uncompared string `json:"uncompared,omitempty"`
	// FullFrom is set by a drill that has not checked the file systems. The schedule counts from then instead of Ended.
	FullFrom time.Time `json:"full_from,omitzero"`
}

// Worked reports whether all that was tested has worked.
func (r Result) Worked() bool { return r.Outcome == Passed || r.Outcome == Incomplete }

// QuickAfter marks the result of a drill that has not checked the file systems.
func (r Result) QuickAfter(previous Result) Result {
	r.FullFrom = cmp.Or(previous.FullFrom, previous.Ended, r.Ended)
	return r
}

func (r Result) took() time.Duration { return time.Duration(r.TookMS) * time.Millisecond }
func (r Result) began() time.Time    { return r.Ended.Add(-r.took()) }

// pause keeps the repetitions of a long drill from occupying the node.
func (r Result) pause(least time.Duration) time.Duration { return max(least, 10*r.took()) }

// File holds the last result of one group on this node. Each result is stored twice: in the state directory to survive a
// reboot, and in the runtime directory, which the daemon can poll without hanging on a failed disk.
type File string

// FileOf names the file by a hash, because a group's key can be long and can contain slashes and passwords.
func FileOf(dir string, g config.Group) File {
	sum := sha256.Sum256([]byte(g.Home + "/" + g.Key))
	return File(filepath.Join(dir, "drills", fmt.Sprintf("%x.json", sum[:8])))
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
	return f.write(append(data, '\n'))
}

func (f File) write(data []byte) error {
	file := durable.File{Path: string(f), Mode: 0o600}
	reserveErr := file.Reserve()
	if err := file.Write(data); err != nil {
		return errors.Join(reserveErr, err)
	}
	return nil
}

// CopyTo makes another file equal to this one, even if this one is damaged. A file that cannot be read counts as absent.
func (f File) CopyTo(other File) error {
	data, err := infile.Read(string(f), infile.State)
	if err != nil {
		return other.Forget()
	}
	return other.write(data)
}

// Forget removes the result, if there is one.
func (f File) Forget() error {
	if err := os.Remove(string(f)); !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return nil
}
