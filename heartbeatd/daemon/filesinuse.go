package daemon

import (
	"encoding/json"
	"path/filepath"
	"time"

	"example.org/classicha.git/heartbeatd/daemon/reload"
	"example.org/classicha.git/heartbeatd/node/state"
	"example.org/classicha.git/internal/pace"
	"example.org/classicha.git/internal/writer"
)

// When systemd restarts a daemon that has crashed, the files on disk may be half edited, or a reload may have refused
// them. The new daemon therefore continues with a copy of the files that were in use, as a restart in place does.

func (p Paths) filesInUse() string { return filepath.Join(p.Run, "files-in-use") }

// provenAfter is how long a restarted daemon must run before it keeps the copy again. If the copy is the cause of the
// crashes, the next start reads the operator's corrections.
const provenAfter = time.Minute

func (d *Daemon) keepFilesInUse() {
	if !d.restarts.Supervised() {
		return
	}
	remove := func() { d.files.Remove(state.JSONFile(d.paths.filesInUse())) }
	d.onExit(exitEndpoints, "copy of the configuration", remove)
	if d.opt.crashed == nil {
		d.saveFilesInUse()
		return
	}
	remove()
	d.loop.Go(func() {
		if pace.Sleep(d.loop.Context(), provenAfter) {
			d.saveFilesInUse()
		}
	})
}

func (d *Daemon) saveFilesInUse() {
	if s := d.inUse.source.Load(); d.restarts.Supervised() {
		d.files.SaveJSON(d.paths.filesInUse(), "the copy of the configuration", configSource{Files: s.Files, Stamps: s.Stamps, Hostname: s.Hostname})
	}
}

// readFilesInUse returns nil unless the previous daemon has crashed, and the files have changed since it loaded them.
func readFilesInUse(p Paths) *configSource {
	var s configSource
	var files reload.Tracker
	if b, err := writer.ReadFile(p.filesInUse()); err != nil || json.Unmarshal(b, &s) != nil || len(s.Files) == 0 {
		return nil
	}
	if files.Loaded(s.Stamps); len(files.Seen(reload.ReadStamps(p.Conf))) == 0 {
		return nil
	}
	return &s
}
