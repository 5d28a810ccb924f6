package config

import (
	"fmt"
	"maps"
	"slices"
	"time"

	"example.org/classicha.git/heartbeatd/wire/message"
	"example.org/classicha.git/heartbeatd/wire/seal"
)

// EncryptPos returns the position of the encrypt directive.
func (e *Ext) EncryptPos() Pos {
	for _, s := range e.Statements {
		if s.Name == "encrypt" {
			return s.Pos
		}
	}
	return Pos{File: e.File}
}

// CheckKeys refuses keys that do not fit the encrypt directive. A crc key is refused even if it does not sign, because
// anyone could use it to pose as a peer that cannot decrypt.
func (e *Ext) CheckKeys(keys *message.Keys) Findings {
	if keys == nil || !e.Encrypt.On() {
		return nil
	}
	for _, num := range slices.Sorted(maps.Keys(keys.ByNum)) {
		if keys.ByNum[num].Method == message.CRC {
			return Findings{{Level: Fail, Refuse: true, Stage: StageExt, Pos: e.EncryptPos(),
				Text:   fmt.Sprintf("encrypt %s: key %d of authkeys uses crc, which has no secret", e.Encrypt, num),
				Remedy: "use only sha1 keys (hb_keygen makes one), or remove this line"}}
		}
	}
	return nil
}

// EncryptedHeartbeatTime returns how long a serial line needs for an encrypted heartbeat, and 0 for other media.
func (m MediaSpec) EncryptedHeartbeatTime() time.Duration {
	const (
		heartbeatBytes = 300 // This is a status with its share of the acknowledgements and reports.
		bitsPerByte    = 10  // It includes the start and stop bits.
	)
	if m.Kind != "serial" || m.Baud <= 0 {
		return 0
	}
	return time.Duration(seal.LineSize(heartbeatBytes)*bitsPerByte) * time.Second / time.Duration(m.Baud)
}
