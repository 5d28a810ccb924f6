package tools

import (
	"context"
	"errors"
	"io/fs"
	"os/exec"

	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/heartbeatd/node/state"
	"example.org/classicha.git/internal/writer"
)

// writableDirs warns about the directories that the daemon could not write to. It is silent about one that does not exist
// yet, and about one that the caller has no permission to try.
func writableDirs(dirs ...string) Finder {
	return func(*config.Config, config.Findings) (found config.Findings) {
		if writer.Start((*exec.Cmd).Start) == nil { // a write of our own to a frozen file system would block our exit
			defer writer.Stop(0)
		}
		for _, dir := range dirs {
			err := writer.Try(context.Background(), dir)
			if err == nil || errors.Is(err, fs.ErrNotExist) || errors.Is(err, fs.ErrPermission) {
				continue
			}
			cause, remedy := state.Unwritable(err)
			found = append(found, config.Finding{Level: config.Warn, Stage: config.StageCheck, Pos: config.Pos{File: "state"},
				Text: "heartbeat cannot write to " + dir + ": " + cause, Remedy: remedy})
		}
		return found
	}
}
