package compose

import (
	"cmp"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"example.org/classicha.git/heartbeatd/node/freezer"
	"example.org/classicha.git/internal/durable"
)

// record is what a start leaves for the status and the stop. It is in /run, so a reboot removes it.
type record struct {
	Engine   engine
	Services []service
	Started  bool // the start has succeeded
}

// runFile returns the name of one of the resource's files in /run.
func (a *agent) runFile(extension string) string {
	sum := sha256.Sum256([]byte(a.path))
	return filepath.Join(cmp.Or(os.Getenv("HA_RSCTMP"), "/run/resource-agents"), fmt.Sprintf("Compose-%x%s", sum[:8], extension))
}

func (a *agent) recordFile() string   { return a.runFile(".json") }
func (a *agent) overrideFile() string { return a.runFile(".override.yaml") }

func (a *agent) containersFile() string {
	return freezer.ProjectFile(filepath.Dir(a.recordFile()), a.path)
}

// listForPause stores the IDs of the containers, so that no_quorum_pause need not ask the engine. Without the file, it
// freezes all containers.
func (a *agent) listForPause(containers []container) {
	var ids []string
	for _, c := range containers {
		ids = append(ids, c.ID)
	}
	slices.Sort(ids)
	text := strings.Join(ids, "\n")
	if old, _ := os.ReadFile(a.containersFile()); string(old) != text && writeFile(a.containersFile(), []byte(text)) != nil {
		_ = os.Remove(a.containersFile())
	}
}

// readRecord returns nil if there is no valid record. The project is then not healthy, and a stop asks every engine.
func (a *agent) readRecord() *record {
	var r record
	if readJSON(a.recordFile(), &r) != nil || r.Engine != podman && r.Engine != docker {
		return nil
	}
	return &r
}

func readJSON(file string, v any) error {
	data, err := os.ReadFile(filepath.Clean(file))
	if err != nil {
		return err
	}
	if err := json.Unmarshal(data, v); err != nil {
		return fmt.Errorf("%s: %w", file, err)
	}
	return nil
}

func writeJSON(file string, v any) error {
	data, err := json.MarshalIndent(v, "", "  ")
	if err != nil {
		return err
	}
	return writeFile(file, data)
}

func writeFile(file string, data []byte) error {
	if err := os.MkdirAll(filepath.Dir(file), 0o755); err != nil { //nolint:gosec // Other resource scripts share the directory.
		return err
	}
	tmp, err := os.CreateTemp(filepath.Dir(file), ".Compose-")
	if err != nil {
		return err
	}
	if err := durable.Replace(file, tmp, data); err != nil {
		return errors.Join(fmt.Errorf("cannot write %s", file), err)
	}
	return nil
}
