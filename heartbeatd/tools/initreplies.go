package tools

import (
	"encoding/json"
	"path/filepath"

	"example.org/classicha.git/heartbeatd/daemon/state"
	"example.org/classicha.git/internal/infile"
	"example.org/classicha.git/internal/redact"
)

// This file keeps the answers of a dialogue whose setup has failed, so that the next dialogue can offer them.

func (i *initializing) repliesPath() string { return filepath.Join(i.dir, "hb_init.answers") }

// remember leaves out an answer that contains a password, because the prompt would show it.
func (i *initializing) remember(question, answer string) {
	if i.replies != nil && redact.Text(answer) == answer {
		i.replies[question] = answer
	}
}

func (i *initializing) loadReplies() {
	i.replies = map[string]string{}
	data, _ := infile.Read(i.repliesPath(), infile.Config)
	if json.Unmarshal(data, &i.earlier) != nil {
		i.earlier = nil
	}
}

// saveReplies ignores errors, because the answers are only a convenience.
func (i *initializing) saveReplies() {
	if data, err := json.Marshal(i.replies); err == nil && len(i.replies) > 0 && !i.preview {
		_ = state.WriteDurably(i.repliesPath(), data, 0o600)
	}
}

// wantsCorrection offers the dialogue again instead of the files that it has written.
func (i *initializing) wantsCorrection(r *initRecord) bool {
	return i.person && !i.yes && !r.begun() && len(i.earlier) > 0 && r.Options == i.optionsDigest() &&
		i.agrees("Correct an answer or a password of the last run, and write the files again?")
}
