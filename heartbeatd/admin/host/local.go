package host

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"time"

	"golang.org/x/sys/unix"

	drbd "example.org/classicha.git/drbdd/config"
	drbdenv "example.org/classicha.git/drbdd/control/sysenv"
	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/heartbeatd/daemon/clientapi"
	"example.org/classicha.git/heartbeatd/node/sysenv"
	"example.org/classicha.git/heartbeatd/status/overview"
	"example.org/classicha.git/internal/pace"
)

// RunDir holds the locks and the temporary files of hb on each node. scripts/common.sh has the same path.
const RunDir = "/run/hb"

// local implements Local.
type local struct {
	machine
	discovered sync.Map // This has a services.Layout for each word.
	settled    settled  // This is what the early pass of a copy has verified.
}

func (l *local) Env() config.Env { return sysenv.Env(l.dir) }

func (l *local) DRBDEnv() drbd.Env { return drbdenv.System() }

func (l *local) PeerAddresses() (list []string) {
	data, _ := os.ReadFile(filepath.Join(config.StateDir, "hb_peer_addresses"))
	_ = json.Unmarshal(data, &list)
	for _, r := range sysenv.Replications(l.dir) {
		list = append(slices.DeleteFunc(list, func(a string) bool { return a == r.Peer.String() }), r.Peer.String())
	}
	slices.Reverse(list) // The first ones are the oldest, and each dead address costs seconds.
	return list
}

func (l *local) Lock(ctx context.Context, title string) (release func(), holder string, err error) {
	if err := os.MkdirAll(RunDir, 0o700); err != nil {
		return nil, "", err
	}
	f, err := os.OpenFile(RunDir+"/lock", os.O_RDWR|os.O_CREATE, 0o600)
	if err != nil {
		return nil, "", err
	}
	release = func() { _ = f.Close() }
	for try := 0; unix.Flock(int(f.Fd()), unix.LOCK_EX|unix.LOCK_NB) != nil; try++ { // A peer's test holds it for a moment.
		if try == 5 || !pace.Sleep(ctx, 100*time.Millisecond) {
			release()
			text, _ := os.ReadFile(f.Name())
			return nil, string(text), nil
		}
	}
	_ = f.Truncate(0)
	_, _ = fmt.Fprintf(f, "%q, PID %d, started by %s at %s", title, os.Getpid(), Operator(), time.Now().Format(time.TimeOnly))
	return release, "", nil
}

func (l *local) Active(_ context.Context, group string) (overview.Activity, error) {
	answer, err := param(overview.ActiveParam + group)
	return overview.Activity(answer), err
}

// param asks the local daemon. Any user can call it.
func param(name string) (string, error) {
	c, err := clientapi.Dial(os.Getenv("HA_REGISTER"), "", time.Now().Add(2*time.Second))
	if err != nil {
		return "", err
	}
	defer func() { _ = c.Close() }()
	answer, known, err := c.Param(name)
	if err == nil && !known {
		err = errors.New("the running daemon does not know this request")
	}
	return answer, err
}
