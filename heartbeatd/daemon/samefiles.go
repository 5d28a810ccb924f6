package daemon

import (
	"context"
	"os"
	"time"

	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/internal/manifest"
	"example.org/classicha.git/heartbeatd/internal/samefiles"
	"example.org/classicha.git/heartbeatd/message"
	"example.org/classicha.git/internal/pace"
)

// This file keeps the core informed of the files that must be equal on all nodes. A child process reads them.

const (
	scanFilesEvery = 3 * time.Second
	// scanFilesLimit is for a child that does not answer at all. The child itself reports a file system that hangs.
	scanFilesLimit = 2 * time.Minute
	// scannerEndWait is how long the daemon waits for the killed child before it ends without it.
	scannerEndWait = 500 * time.Millisecond
)

// watchFiles scans until the daemon ends. It replaces a child that has failed, but only when that child has ended.
func (d *Daemon) watchFiles() {
	d.post(cluster.NewFiles(d.fileKeys.Load().Current, nil))
	r := samefiles.Request{Spec: samefiles.SpecOf(d.conf, d.paths.Conf)}
	r.Program, _ = os.Executable()
	for d.ctx.Err() == nil {
		child, err := samefiles.StartProcess(d.starter.Start)
		if err != nil {
			d.postUnreadable("the process that reads them cannot be started: " + err.Error())
			pace.Sleep(d.ctx, scanFilesEvery)
			continue
		}
		d.scanFiles(child, r)
		ended := child.Close()
		d.postUnreadable("the process that reads them has ended or hangs")
		select {
		case <-ended:
			pace.Sleep(d.ctx, time.Second)
		case <-d.ctx.Done():
			select {
			case <-ended:
			case <-time.After(scannerEndWait):
			}
		}
	}
}

// scanFiles returns when the child fails or the daemon ends.
func (d *Daemon) scanFiles(child *samefiles.Process, r samefiles.Request) {
	var manifests map[int]string
	for current := -1; d.ctx.Err() == nil; pace.Sleep(d.ctx, pace.Aligned(scanFilesEvery)) {
		keys := d.fileKeys.Load()
		r.Secrets = map[int][]byte{}
		for number, key := range keys.ByNum {
			if r.Secrets[number] = key.Secret; key.Method == message.CRC {
				r.Secrets[number] = nil
			}
		}
		ctx, cancel := context.WithTimeout(d.ctx, scanFilesLimit)
		changed, err := child.Scan(ctx, r)
		cancel()
		if err != nil {
			return
		}
		if changed != nil {
			manifests = changed
			d.drills.files.Add(1)
		}
		if changed != nil || current != keys.Current {
			current = keys.Current
			d.post(cluster.NewFiles(current, manifests))
		}
	}
}

func (d *Daemon) postUnreadable(reason string) {
	if d.ctx.Err() != nil {
		return
	}
	keys, manifests := d.fileKeys.Load(), map[int]string{}
	for number := range keys.ByNum {
		manifests[number] = manifest.Unreadable(reason).Encode()
	}
	d.post(cluster.NewFiles(keys.Current, manifests))
}
