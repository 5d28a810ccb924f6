package witness

import (
	"crypto/hkdf"
	"crypto/sha256"
	"fmt"
	"maps"
	"slices"
	"strings"

	"example.org/classicha.git/heartbeatd/wire/message"
	"example.org/classicha.git/heartbeatd/wire/seal"
)

// Keys derives the keys of a cluster's witness. They are good for votes, but neither sign nor decrypt a cluster message.
func Keys(cluster *message.Keys) *message.Keys {
	keys := &message.Keys{Current: cluster.Current, ByNum: map[int]message.Key{}}
	for number, key := range cluster.ByNum {
		if key.Method != message.CRC {
			derived, _ := hkdf.Key(sha256.New, key.Secret, nil, "heartbeatd witness 1", sha256.Size) // It fails only in FIPS-only mode, which forbids HMAC-SHA1 too.
			key.Secret = fmt.Appendf(nil, "%x", derived)
		}
		keys.ByNum[number] = key
	}
	return keys
}

// KeyFile returns the Keys in the format of authkeys.
func KeyFile(cluster *message.Keys) string {
	keys := Keys(cluster)
	text := fmt.Sprintf("# These keys are for a witness. They are derived from the cluster's, and do not work on a node.\nauth %d\n", keys.Current)
	for _, number := range slices.Sorted(maps.Keys(keys.ByNum)) {
		text += strings.TrimSpace(fmt.Sprintf("%d %s %s", number, keys.ByNum[number].Method, keys.ByNum[number].Secret)) + "\n"
	}
	return text
}

// keyKind says which keys a witness has been given.
type keyKind int

const (
	derivedKeys keyKind = iota
	clusterKeys         // The witness has a copy of the nodes' authkeys.
)

func (k keyKind) other() keyKind { return clusterKeys - k }

// credentials sign and encrypt the messages to a witness.
type credentials struct {
	keys    *message.Keys
	keyring *seal.Keyring
}

func credentialsOf(cluster *message.Keys) [2]credentials {
	derived := Keys(cluster)
	return [...]credentials{derivedKeys: {derived, seal.NewKeyring(derived)}, clusterKeys: {cluster, seal.NewKeyring(cluster)}}
}
