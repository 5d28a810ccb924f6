package state

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"time"

	"example.org/classicha.git/internal/writer"
)

// Maintenance is hb_maint on: it outlives the daemon and the machine's boots.
type Maintenance struct {
	Since  time.Time `json:"since"`
	Reason string    `json:"reason"`
	Left   *Held     `json:"left,omitempty"` // what the node held
}

// ReadMaintenance reads the file; the zero value says that there is none. One that cannot be read
// is maintenance all the same: somebody wanted it, and doing nothing harms least.
func ReadMaintenance(path string) (m Maintenance, err error) {
	b, err := readSmall(path, 1<<20)
	if errors.Is(err, os.ErrNotExist) {
		return m, nil
	}
	if err == nil {
		err = json.Unmarshal(b, &m)
	}
	if err != nil || m.Since.IsZero() {
		m = Maintenance{Since: time.Now()}
		if st, e := os.Stat(path); e == nil {
			m.Since = st.ModTime()
		}
		return m, fmt.Errorf("%s is damaged: this node stays in maintenance mode, but the reason is lost: %w", path, errors.Join(err))
	}
	if m.Left != nil && m.Left.Boot != bootID() { // nothing runs after a boot
		m.Left.Idle, m.Left.Groups = append(m.Left.Idle, m.Left.Groups...), nil
		for i := range m.Left.Lines {
			m.Left.Lines[i].Runs = false
		}
	}
	return m, nil
}

// WriteMaintenance replaces the file, or removes it if it is over.
func WriteMaintenance(path string, m Maintenance) error {
	if m.Since.IsZero() {
		return writer.KeepAndWait(writer.Request{Op: writer.OpRemove, File: JSONFile(path)})
	}
	if m.Left != nil {
		m.Left.PID, m.Left.Boot = os.Getpid(), bootID()
	}
	b, err := json.Marshal(m)
	if err != nil {
		return err
	}
	return writer.KeepAndWait(writer.Request{Op: writer.OpWrite, File: JSONFile(path), Data: append(b, '\n')})
}
