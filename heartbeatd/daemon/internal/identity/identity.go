// Package identity persists what distinguishes this incarnation of the daemon from all others: the node's UUID and its
// generation. It also persists the generations of the peers, by which the core recognizes replayed messages.
package identity

import (
	"crypto/sha256"
	"encoding/hex"
	"maps"
	"os"
	"time"

	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/heartbeatd/daemon/internal/statefile"
	"example.org/classicha.git/heartbeatd/node/state"
	"example.org/classicha.git/internal/hlog"
)

// Deps are the dependencies of an Identity.
type Deps struct {
	Conf                                *config.Config
	UUIDFile, GenerationFile, PeersFile string
	InPlace                             bool         // This is a restart in place.
	Previous                            *Incarnation // It is nil unless the previous incarnation has passed its state on.
	Files                               *statefile.Store
	Log                                 *hlog.Logger
}

// Incarnation identifies one run of the daemon.
type Incarnation struct {
	UUID       [16]byte
	Generation uint64
}

// Identity belongs to the main loop.
type Identity struct {
	Deps
	own   Incarnation
	peers map[string]uint64
}

// New reads no file.
func New(deps Deps) *Identity { return &Identity{Deps: deps, peers: map[string]uint64{}} }

// Current returns the results of ChooseUUID and ChooseGeneration.
func (i *Identity) Current() Incarnation { return i.own }

// Advance records a generation that the core has used.
func (i *Identity) Advance(generation uint64) { i.own.Generation = max(i.own.Generation, generation) }

// ChooseUUID reads or generates the node's UUID.
func (i *Identity) ChooseUUID(node string) (err error) {
	if i.Conf.HA.UUIDFromName {
		var seed int32
		i.own.UUID, seed = state.UUIDFromName(node)
		i.Log.Infof("seed is %d", seed)
		return nil
	}
	if h := i.Previous; h != nil {
		if fromName, _ := state.UUIDFromName(node); h.UUID != fromName {
			i.own.UUID = h.UUID
			return nil
		}
	}
	var made bool
	if i.own.UUID, made, err = state.UUID(i.UUIDFile); made {
		i.Log.Infof("No uuid found for current node - generating a new uuid.")
	}
	return err
}

// ChooseGeneration picks a generation above all that this node has used: peers drop one that goes back as a replay
// (heartbeat-wire 15). A start needs it on disk before the first packet. A restart in place does not wait for the disk,
// because it takes one of the generations that an earlier incarnation has reserved.
func (i *Identity) ChooseGeneration() error {
	path, now := i.GenerationFile, time.Now()
	switch h := i.Previous; {
	case i.InPlace:
		last := state.StoredGeneration(path)
		if h != nil {
			last = h.Generation
		}
		if i.own.Generation = last + 1; i.Conf.HA.GenerationTime || last == 0 {
			i.own.Generation = max(i.own.Generation, uint64(max(now.Unix(), 0)))
		}
		i.Files.Save(state.SmallFile(path), "the generation", state.FormatGeneration(i.own.Generation))
	case i.Conf.HA.GenerationTime:
		i.own.Generation = state.TimeGeneration(path, now)
	default:
		gen, warning, err := state.NextGeneration(path, now)
		if err != nil {
			return err
		}
		if i.own.Generation = gen; warning != "" {
			i.Log.Warnf("%s", warning)
		}
	}
	i.ReserveGenerations(state.ReservedGenerations)
	return nil
}

// ReserveGenerations records that count more generations may be used without being written.
func (i *Identity) ReserveGenerations(count uint64) {
	if i.own.Generation > 0 && !i.Conf.HA.GenerationTime {
		i.Files.Save(state.GenerationLimitFile(i.GenerationFile), "the reserved generations", state.FormatGeneration(i.own.Generation+count))
	}
}

// LoadPeers returns the generations of the nodes as earlier incarnations have seen them.
func (i *Identity) LoadPeers(nodes []string) map[string]uint64 {
	was := state.ReadPeers(i.PeersFile)
	for _, n := range nodes {
		if gen, ok := was[n]; ok {
			i.peers[n] = gen
		}
	}
	return maps.Clone(i.peers)
}

// SavePeer carries out cluster.Remember.
func (i *Identity) SavePeer(node string, generation uint64) {
	if old, ok := i.peers[node]; ok && old == generation {
		return
	}
	i.peers[node] = generation
	i.Files.Save(state.SmallFile(i.PeersFile), "the generations of the other nodes", state.FormatPeers(i.peers))
}

// HostID tells this machine from a clone with the same files. It stays the same across restarts of the daemon, and
// changes at a boot. Containers share the kernel's boot ID, so the network namespace and the run directory count too.
func HostID(runDir string) string {
	boot, _ := os.ReadFile("/proc/sys/kernel/random/boot_id")
	namespace, _ := os.Readlink("/proc/self/ns/net")
	sum := sha256.Sum256([]byte(string(boot) + namespace + runDir))
	return hex.EncodeToString(sum[:6])
}
