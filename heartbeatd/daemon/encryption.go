package daemon

import (
	"fmt"
	"strings"

	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/heartbeatd/daemon/internal/loop"
	"example.org/classicha.git/heartbeatd/daemon/internal/statefile"
	"example.org/classicha.git/heartbeatd/wire/seal"
)

// recallDecrypting returns the peers that could decrypt when encryption was last on. A list that is out of date does
// no harm, because the first status of each peer corrects it.
func (d *Daemon) recallDecrypting() []string {
	if !extOf(d.conf).Encrypt.On() {
		return nil
	}
	return statefile.Load[[]string](d.files, d.paths.decrypting())
}

// checkRequire refuses a change to "encrypt require" until all peers have shown that they can decrypt.
// It runs outside of the loop.
func (d *Daemon) checkRequire(next *config.Ext) error {
	if next.Encrypt != seal.Require || extOf(d.conf).Encrypt == seal.Require {
		return nil
	}
	result := make(chan []string, 1)
	d.loop.Call(func() { result <- d.node.MayNotDecrypt() })
	select {
	case <-d.loop.Done():
		return loop.ErrStopping
	case missing := <-result:
		if len(missing) == 0 {
			return nil
		}
		return fmt.Errorf("%s: encrypt require: support for encryption has not been announced by %s; use encrypt yes until hb mon shows encrypted heartbeats and no warning",
			next.EncryptPos(), strings.Join(missing, " and "))
	}
}
