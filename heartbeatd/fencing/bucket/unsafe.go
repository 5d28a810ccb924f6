package bucket

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"path/filepath"
	"time"

	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/heartbeatd/fencing/bucket/s3"
	"example.org/classicha.git/heartbeatd/node/state"
	"example.org/classicha.git/internal/durable"
	"example.org/classicha.git/internal/writer"
)

// Unsafe records that a store has failed its test. A race is lost only sometimes, so a later test that passes does not
// refute it. It stands until the operator has repaired the store and runs hb_cleanup.
type Unsafe struct {
	Version  int       `json:"version"`
	Endpoint string    `json:"endpoint"`
	Found    time.Time `json:"found"`
	Cause    string    `json:"cause"`
}

const unsafeVersion = 1

func newUnsafe(b config.Bucket, cause error) *Unsafe {
	return &Unsafe{unsafeVersion, b.Endpoint, time.Now().Truncate(time.Second), cause.Error()}
}

func (u *Unsafe) Error() string { return u.Cause + "; then run hb cleanup on each node" }

// UnsafeFile is where a node persists the record.
func UnsafeFile(stateDir string) durable.File {
	return state.JSONFile(filepath.Join(stateDir, "hb_bucket_unsafe"))
}

// ReadUnsafe returns the record about the store of b, or nil.
func ReadUnsafe(stateDir string, b config.Bucket) *Unsafe {
	data, _ := writer.ReadFile(UnsafeFile(stateDir).Path) // Without a record, the next test decides.
	return parseUnsafe(data, b)
}

func parseUnsafe(data []byte, b config.Bucket) *Unsafe {
	var u Unsafe
	if json.Unmarshal(data, &u) != nil || u.Version != unsafeVersion || u.Endpoint != b.Endpoint {
		return nil
	}
	return &u
}

// CheckInUse is Check for the configuration that this node uses. It obeys the node's record of an unsafe store, and
// creates that record. The error is then an *Unsafe.
func CheckInUse(ctx context.Context, c *config.Config, stateDir string) error {
	if u := ReadUnsafe(stateDir, c.Ext.Quorum.Bucket); u != nil {
		return u
	}
	err := Check(ctx, c)
	if !errors.Is(err, s3.ErrUnsafe) {
		return err
	}
	u := newUnsafe(c.Ext.Quorum.Bucket, err)
	data, err := json.Marshal(u)
	if err == nil {
		err = writer.Write(UnsafeFile(stateDir), append(data, '\n'))
	}
	if err != nil {
		return fmt.Errorf("%w (this result cannot be saved: %w)", u, err)
	}
	return u
}

// Refuse makes the Client stop using the store. nil changes nothing. It may be called from any goroutine.
func (c *Client) Refuse(u *Unsafe) { c.unsafe.CompareAndSwap(nil, u) }

// Forgive lets a store that was unsafe take the full test again. It may be called from any goroutine.
func (c *Client) Forgive() {
	if c.unsafe.Load() != nil {
		c.onProbation.Store(true)
		c.unsafe.Store(nil)
	}
}
