package compose

import (
	"cmp"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"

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
