package daemon

import (
	"context"
	"path/filepath"

	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/daemon/state"
	"example.org/classicha.git/heartbeatd/internal/bucket"
	"example.org/classicha.git/heartbeatd/quorum"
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

func (p Paths) bucket() string { return filepath.Join(p.State, "hb_bucket") }

// useBucket starts the client of a witness in a bucket.
func (d *Daemon) useBucket(ctx context.Context) {
	path, object := d.paths.bucket(), d.quorum.WitnessAddr()+" "+d.conf.HA.Cluster
	writer.Reserve(state.JSONFile(path))
	opt := bucket.Options{
		Bucket: d.quorum.Bucket, HA: d.conf.HA, Host: d.host, Run: d.generation,
		Save: func(v quorum.Version) {
			d.keep(path, "the version of the witness's object", bucketFile{bucketVersion, object, v.Counter, v.Stamp})
		},
		Warn:    func(text string) { d.log.Warnf("%s", text) },
		Deliver: func(said cluster.WitnessSaid) { d.post(said) },
	}
	if f := recall[bucketFile](d, path); f.Version == bucketVersion && f.Object == object {
		opt.Seen = quorum.Version{Counter: f.Counter, Stamp: f.Stamp}
	}
	c := bucket.New(opt, d.keys)
	d.bucket = c
	d.spawn(func() { c.Run(ctx) })
}
