package run

import (
	"cmp"
	"context"
	"encoding/json"

	"example.org/classicha.git/heartbeatd/config"
)

// progress is the stored form of what a verb has done. The highest serial number counts, so that a node that was away cannot
// bring an old record back.
type progress struct {
	Version int             `json:"version"`
	Serial  int             `json:"serial"`
	Value   json.RawMessage `json:"value,omitempty"`
}

func progressFile(name string) string { return config.StateDir + "/changes/progress/" + name }

// readProgress also reports whether a node is behind the newest record.
func (s *Session) readProgress(ctx context.Context, name string) (newest progress, behind bool, err error) {
	for i, node := range s.Reached() {
		text, err := s.On(node).ReadText(ctx, progressFile(name))
		if err != nil {
			return newest, false, err
		}
		var p progress
		if json.Unmarshal([]byte(text), &p) != nil {
			p = progress{}
		}
		behind = behind || i > 0 && p.Serial != newest.Serial
		if p.Serial > newest.Serial {
			newest = p
		}
	}
	return newest, behind, nil
}

// Recall reads what an interrupted run has passed to Remember, on whichever node it ran. name is a fixed word.
func (s *Session) Recall(ctx context.Context, name string, value any) (found bool, err error) {
	p, _, err := s.readProgress(ctx, name)
	if err != nil || p.Value == nil {
		return false, err
	}
	return true, json.Unmarshal(p.Value, value)
}

// Remember stores a value as JSON on all nodes. nil forgets it.
func (s *Session) Remember(ctx context.Context, name string, value any) error {
	p, _, err := s.readProgress(ctx, name)
	if err != nil || value == nil && p.Serial == 0 {
		return err
	}
	p = progress{Version: 1, Serial: p.Serial + 1}
	if value != nil {
		if p.Value, err = json.Marshal(value); err != nil {
			return err
		}
	}
	return s.writeProgress(ctx, name, p)
}

func (s *Session) writeProgress(ctx context.Context, name string, p progress) error {
	text, err := json.Marshal(p)
	for _, node := range s.Reached() {
		err = cmp.Or(err, s.On(node).WritePrivate(ctx, progressFile(name), string(text)))
	}
	return err
}
