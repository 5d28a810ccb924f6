package hostwatch

import (
	"context"
	"os"
	"time"

	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/service/samefiles"
	"example.org/classicha.git/heartbeatd/wire/manifest"
	"example.org/classicha.git/heartbeatd/wire/message"
	"example.org/classicha.git/internal/pace"
)

const (
	scanFilesEvery = 3 * time.Second
	// scanFilesLimit is for a child that does not answer at all. The child itself reports a file system that hangs.
	scanFilesLimit = 2 * time.Minute
	// scannerEndWait is how long the daemon waits for the killed child before it ends without it.
	scannerEndWait = 500 * time.Millisecond
)

// Files has a child process read the compared files. It replaces a child that has failed, but only when that child has ended.
func (w *Watcher) Files() {
	w.Loop.Post(cluster.NewFiles(w.Keys().Current, nil))
	r := samefiles.Request{Spec: samefiles.SpecOf(w.Conf, w.ConfDir)}
	r.Program, _ = os.Executable()
	for w.Loop.Context().Err() == nil {
		child, err := samefiles.StartProcess(w.Exec)
		if err != nil {
			w.postUnreadable("the process that reads them cannot be started: " + err.Error())
			pace.Sleep(w.Loop.Context(), scanFilesEvery)
			continue
		}
		w.scanFiles(child, r)
		ended := child.Close()
		w.postUnreadable("the process that reads them has ended or hangs")
		select {
		case <-ended:
			pace.Sleep(w.Loop.Context(), time.Second)
		case <-w.Loop.Done():
			select {
			case <-ended:
			case <-time.After(scannerEndWait):
			}
		}
	}
}

// scanFiles returns when the child fails or the daemon ends.
func (w *Watcher) scanFiles(child *samefiles.Process, r samefiles.Request) {
	var manifests map[int]string
	for current := -1; w.Loop.Context().Err() == nil; pace.Sleep(w.Loop.Context(), pace.Aligned(scanFilesEvery)) {
		keys := w.Keys()
		r.Secrets = map[int][]byte{}
		for number, key := range keys.ByNum {
			if r.Secrets[number] = key.Secret; key.Method == message.CRC {
				r.Secrets[number] = nil
			}
		}
		ctx, cancel := context.WithTimeout(w.Loop.Context(), scanFilesLimit)
		changed, err := child.Scan(ctx, r)
		cancel()
		if err != nil {
			return
		}
		if changed != nil {
			manifests = changed
			w.FilesChanged()
		}
		if changed != nil || current != keys.Current {
			current = keys.Current
			w.Loop.Post(cluster.NewFiles(current, manifests))
		}
	}
}

func (w *Watcher) postUnreadable(reason string) {
	if w.Loop.Context().Err() != nil {
		return
	}
	keys, manifests := w.Keys(), map[int]string{}
	for number := range keys.ByNum {
		manifests[number] = manifest.Unreadable(reason).Encode()
	}
	w.Loop.Post(cluster.NewFiles(keys.Current, manifests))
}
