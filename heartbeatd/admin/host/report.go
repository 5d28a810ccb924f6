package host

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"

	"example.org/classicha.git/heartbeatd/node/state"
)

// Reports collects texts for hb report. They arrive with all their secrets.
type Reports interface {
	// ReportFiles returns the configuration, and the files that have its present and earlier secrets.
	ReportFiles(ctx context.Context, stateDir string) ([]Part, error)
	// ReportLogs returns these files, the journal and the timeline.
	ReportLogs(ctx context.Context, files NamedFiles, days int) ([]Part, error)
	// ReportState returns the output of the commands that show the state of the host.
	ReportState(ctx context.Context) ([]Part, error)
}

// Part is a file or the output of a command. The class "config" is a configuration file, "text" is a log or the output
// of a command, and "private" is a file that is only read to learn its secrets.
type Part struct{ Class, Name, Text string }

// NamedFiles are the files to which the configuration refers.
type NamedFiles struct {
	Private, Logs []string
	Includes      []string // These are patterns for configuration files.
}

func (m *machine) ReportFiles(ctx context.Context, stateDir string) ([]Part, error) {
	return m.parts(ctx, "report.configuration", stateDir, filepath.Dir(m.dir))
}

func (m *machine) ReportLogs(ctx context.Context, f NamedFiles, days int) ([]Part, error) {
	return m.parts(ctx, "report.logs", strconv.Itoa(days), strings.Join(f.Private, "\n"), strings.Join(f.Includes, "\n"), strings.Join(f.Logs, "\n"))
}

func (m *machine) ReportState(ctx context.Context) ([]Part, error) {
	return m.parts(ctx, "report.state")
}

func (m *machine) parts(ctx context.Context, function string, args ...string) ([]Part, error) {
	boundary := rand.Text()
	out, err := m.read(ctx, function, append([]string{boundary}, args...)...)
	if err != nil && out != "" { // The error quotes the output, which may have secrets.
		return nil, errors.New("the collection was interrupted")
	}
	return parseParts(out, boundary), err
}

func parseParts(out, boundary string) (parts []Part) {
	for _, piece := range strings.Split(out, "\n"+boundary+" ")[1:] {
		head, text, _ := strings.Cut(piece, "\n")
		class, name, _ := strings.Cut(head, " ")
		parts = append(parts, Part{class, name, text})
	}
	return parts
}

func (l *local) NewFileName(_ context.Context, name string) (string, error) {
	path, err := filepath.Abs(name)
	if err != nil {
		return "", err
	}
	if _, err := os.Lstat(path); err == nil {
		return "", fmt.Errorf("%s already exists; choose another name", path)
	}
	_, err = os.Stat(filepath.Dir(path))
	return path, err
}

func (l *local) WriteForOperator(_ context.Context, path string, data []byte) error {
	if err := state.WriteDurably(path, data, 0o600); err != nil {
		return err
	}
	if operator, err := strconv.Atoi(os.Getenv("SUDO_UID")); err == nil {
		return os.Lchown(path, operator, -1)
	}
	return nil
}
