package tiebreaker

import (
	"context"
	"path/filepath"

	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/cluster/quorum"
	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/heartbeatd/daemon/internal/statefile"
	"example.org/classicha.git/heartbeatd/fencing/bucket"
	"example.org/classicha.git/heartbeatd/node/state"
	"example.org/classicha.git/internal/writer"
)

// bucketFile is the content of hb_bucket, by which a node recognizes a restored object after a reboot.
type bucketFile struct {
	Version int    `json:"version"`
	Object  string `json:"object"`
	Counter uint64 `json:"counter"`
	Stamp   string `json:"stamp"`
}

const bucketVersion = 1

// startBucket starts the client of a witness in a bucket.
func (t *Tiebreaker) startBucket(ctx context.Context) {
	path, object := filepath.Join(t.StateDir, "hb_bucket"), t.settings.WitnessAddr()+" "+t.Conf.HA.Cluster
	unsafe := bucket.UnsafeFile(t.StateDir)
	writer.Reserve(state.JSONFile(path), unsafe)
	opt := bucket.Options{
		Bucket: t.settings.Bucket, HA: t.Conf.HA, Host: t.host, Run: t.generation,
		Save: func(v quorum.Version) {
			t.Files.SaveJSON(path, "the version of the witness's object", bucketFile{bucketVersion, object, v.Counter, v.Stamp})
		},
		SaveUnsafe: func(u *bucket.Unsafe) { t.Files.SaveJSON(unsafe.Path, "the failed test of the bucket", u) },
		Warn:       func(text string) { t.Log.Warnf("%s", text) },
		Deliver:    func(said cluster.WitnessSaid) { t.Loop.Post(said) },
	}
	if f := statefile.Load[bucketFile](t.Files, path); f.Version == bucketVersion && f.Object == object {
		opt.Seen = quorum.Version{Counter: f.Counter, Stamp: f.Stamp}
	}
	c := bucket.New(opt, t.keys)
	c.Refuse(bucket.ReadUnsafe(t.StateDir, opt.Bucket))
	t.bucket = c
	t.Loop.Go(func() { c.Run(ctx) })
}

// RereadBucket takes over the record of an unsafe store that hb_check has written.
func (t *Tiebreaker) RereadBucket(ctx context.Context) error {
	var c *bucket.Client
	var b config.Bucket
	if err := t.Loop.Do(ctx, func() error { c, b = t.bucket, t.settings.Bucket; return nil }); err != nil || c == nil {
		return err
	}
	c.Refuse(bucket.ReadUnsafe(t.StateDir, b))
	return nil
}

// RetestBucket lets a store that was unsafe be tested again. The record may also be of a store that is not in use yet.
func (t *Tiebreaker) RetestBucket() {
	record := bucket.UnsafeFile(t.StateDir)
	if _, err := writer.ReadFile(record.Path); err == nil {
		t.Files.Remove(record)
	}
	t.Loop.Call(func() {
		if t.bucket != nil {
			t.bucket.Forgive()
		}
	})
}
