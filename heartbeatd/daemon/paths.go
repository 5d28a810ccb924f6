package daemon

import (
	"cmp"
	"os"
	"path/filepath"

	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/heartbeatd/node/state"
	"example.org/classicha.git/heartbeatd/status/timeline"
	"example.org/classicha.git/internal/durable"
)

// Paths are the places that a daemon uses.
type Paths struct {
	Conf  string // /etc/ha.d
	State string // /var/lib/heartbeat
	Run   string // /run/heartbeat
	PID   string // /run/heartbeat.pid
}

// DefaultPaths are the classic places. HA_CONFDIR, HA_VARLIB, HA_VARRUN and
// HA_PIDFILE replace them, for several daemons on one machine in tests.
func DefaultPaths() Paths {
	return Paths{
		Conf:  cmp.Or(os.Getenv("HA_CONFDIR"), config.HADir),
		State: cmp.Or(os.Getenv("HA_VARLIB"), config.StateDir),
		Run:   cmp.Or(os.Getenv("HA_VARRUN"), config.RunDir),
		PID:   cmp.Or(os.Getenv("HA_PIDFILE"), config.PIDFile),
	}
}

func (p Paths) generation() string    { return filepath.Join(p.State, "hb_generation") }
func (p Paths) uuid() string          { return filepath.Join(p.State, "hb_uuid") }
func (p Paths) fifo() string          { return filepath.Join(p.State, "fifo") }
func (p Paths) held() string          { return filepath.Join(p.State, "held") }
func (p Paths) record() string        { return filepath.Join(p.State, timeline.RecordName) }
func (p Paths) mind() string          { return filepath.Join(p.State, "hb_quorum") }
func (p Paths) lines() string         { return filepath.Join(p.State, "hb_no_quorum") }
func (p Paths) confirmed() string     { return filepath.Join(p.Run, "confirmed") }
func (p Paths) rsctmp() string        { return filepath.Join(p.Run, "rsctmp") }
func (p Paths) register() string      { return filepath.Join(p.Run, "register") }
func (p Paths) control() string       { return filepath.Join(p.Run, "ctl") }
func (p Paths) standIn() string       { return filepath.Join(p.Run, "status-port") }
func (p Paths) outdater() string      { return filepath.Join(p.Run, "dopd", "outdater") }
func (p Paths) testing() string       { return filepath.Join(p.Conf, "OnlyForTesting") }
func (p Paths) peers() string         { return filepath.Join(p.State, "hb_peers") }
func (p Paths) left() string          { return filepath.Join(p.State, "hb_left") }
func (p Paths) promises() string      { return filepath.Join(p.State, "hb_promises") }
func (p Paths) decrypting() string    { return filepath.Join(p.State, "hb_encrypt") }
func (p Paths) peerAddrs() string     { return filepath.Join(p.State, "hb_peer_addresses") }
func (p Paths) running() string       { return filepath.Join(p.Run, "running") }
func (p Paths) frozen() string        { return filepath.Join(p.Run, "frozen") }
func (p Paths) restartMarker() string { return filepath.Join(p.Run, "may-restart") }

func (p Paths) copies() durable.File  { return state.JSONFile(filepath.Join(p.State, "hb_copies")) }
func (p Paths) counter() durable.File { return state.SmallFile(filepath.Join(p.State, "hb_counter")) }
