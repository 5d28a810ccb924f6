package witness

import (
	"crypto/rand"

	"example.org/classicha.git/heartbeatd/wire/message"
	"example.org/classicha.git/heartbeatd/wire/seal"
)

func encrypt(keyring *seal.Keyring, cluster string, frame []byte) []byte {
	var nonce seal.Nonce
	_, _ = rand.Read(nonce[:]) // It never returns an error.
	return keyring.Seal(nonce, cluster, frame)
}

// clusterOf returns the name of the cluster whose keys a request needs. The name is not authenticated.
func clusterOf(frame []byte) (string, error) {
	if seal.IsSealed(frame) {
		if name := seal.Cluster(frame); name != "" {
			return name, nil
		}
		return "", errNotForUs
	}
	m, _, err := message.Parse(frame, nil)
	if err != nil {
		return "", errWire
	}
	if m.Get("t") != typeAsk {
		return "", errNotForUs
	}
	return m.Get("cluster"), nil
}

// SetEncrypt sets the value of the encrypt directive for the following requests.
func (c *Client) SetEncrypt(mode seal.Mode) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.encrypts = mode.On()
}
