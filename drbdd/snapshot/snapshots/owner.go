package snapshots

import (
	"encoding/hex"
	"encoding/json"
	"fmt"
	"os"
	"slices"
	"strconv"
	"time"

	"example.org/classicha.git/drbdd/config/snapconfig"
	"example.org/classicha.git/drbdd/metadata"
	"example.org/classicha.git/drbdd/replica"
	"example.org/classicha.git/drbdd/snapshot/snapstore"
)

// This file decides to which resource a store belongs, so that a wrong name in drbdd.cf loses no snapshots.

// sealRecord ties a store to its disks (snapshot-store 9). It maps a volume number to the seals that the store accepts,
// of which there are two while the seal is replaced. It maps ownerKey to the name of the resource.
type sealRecord map[string][]string

const ownerKey = "resource"

func parseSealRecord(data []byte) (sealRecord, error) {
	r := sealRecord{}
	if len(data) > 0 && (json.Unmarshal(data, &r) != nil || r == nil) {
		return nil, snapstore.ErrCorrupt
	}
	return r, nil
}

func (r sealRecord) accepts(vol int, seal metadata.Seal) bool {
	return slices.Contains(r[strconv.Itoa(vol)], hex.EncodeToString(seal[:]))
}

// update sets the owner and the seals of one volume, and returns the encoded record.
func (r sealRecord) update(resource string, vol int, seals []metadata.Seal) []byte {
	var texts []string
	for _, seal := range seals {
		texts = append(texts, hex.EncodeToString(seal[:]))
	}
	r[ownerKey], r[strconv.Itoa(vol)] = []string{resource}, texts
	data, _ := json.Marshal(r) // it has only strings
	return data
}

// checkOwner returns an error if another resource was the last to use the store.
func (r sealRecord) checkOwner(resource string) error {
	if owner := r[ownerKey]; len(owner) > 0 && owner[0] != resource {
		return fmt.Errorf("it holds the snapshots of resource %s; correct snapshot-store in drbdd.cf and restart drbdd, or remove the file", owner[0])
	}
	return nil
}

// FindStore returns the first of the lines whose file accepts the seal of a disk. It changes no file, and skips those
// that it cannot read in time.
func FindStore(lines []snapconfig.Line, at *replica.Attach, devDir string) (snapconfig.Line, bool) {
	vol, seal := at.Vol, at.Super.Seal
	if seal == (metadata.Seal{}) {
		return snapconfig.Line{}, false
	}
	for _, line := range lines {
		record := make(chan sealRecord, 1)
		go func() { record <- peekSealRecord(line.Path, devDir) }()
		select {
		case r := <-record:
			if r.accepts(vol, seal) {
				return line, true
			}
		case <-time.After(longestHang):
		}
	}
	return snapconfig.Line{}, false
}

// peekSealRecord returns nil for anything but a usable store.
func peekSealRecord(path, devDir string) sealRecord {
	if checkPath(path, devDir) != nil {
		return nil
	}
	f, err := os.Open(path)
	if err != nil {
		return nil
	}
	defer func() { _ = f.Close() }()
	data, err := snapstore.ReadSeal(f)
	if err != nil {
		return nil
	}
	record, _ := parseSealRecord(data)
	return record
}

// Misassigned reports, for the life of the Manager, that its store comes from a line that does not apply to the resource.
func (m *Manager) Misassigned(line snapconfig.Line) {
	mistake := fmt.Sprintf("assigns the store %s to %s", line.Path, line.Resource)
	if line.Resource == m.host.Resource {
		mistake = fmt.Sprintf("replaces the store %s in a later line", line.Path)
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	m.health.misassigned = fmt.Sprintf("drbdd.cf %s, but it belongs to %s, which keeps using it; correct snapshot-store and restart drbdd", mistake, m.host.Resource)
	m.host.Log(replica.Error, "snapshots: "+m.health.misassigned)
}
