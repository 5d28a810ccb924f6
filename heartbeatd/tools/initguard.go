package tools

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"regexp"
	"strings"
	"time"

	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/heartbeatd/daemon/state"
	"example.org/classicha.git/heartbeatd/setup"
	"example.org/classicha.git/internal/infile"
	"example.org/classicha.git/internal/proc"
)

// This file keeps hb_init away from a cluster that runs on this node, whoever has configured it. With --apply, the
// preflight does that for all nodes.

const changeAdvice = "To add a service or a mirror, use hb add. To dissolve the cluster, use hb remove --all. See CHANGING A CLUSTER in hb_init(8)"

// heartbeatInUse returns "" unless heartbeatd or Heartbeat runs on this node.
func heartbeatInUse() string {
	if _, s := state.CheckPID(envOr("HA_PIDFILE", config.PIDFile)); s == state.Running {
		return "heartbeat is running on this node"
	}
	return ""
}

var resourceIsUp = regexp.MustCompile(`(?m)^exists resource name:(\S+)`)

// mirrorInUse returns "" unless a DRBD resource may be up. It asks the driver, because drbd.conf may have been changed.
func (i *initializing) mirrorInUse() string {
	out, err := proc.Output(i.ctx, 10*time.Second, "/bin/sh", "-c", "PATH=$PATH:/usr/local/sbin:/usr/sbin:/sbin; exec drbdsetup events2 --now")
	if m := resourceIsUp.FindStringSubmatch(out); m != nil {
		return "the DRBD resource " + m[1] + " is up on this node"
	}
	if _, exited := errors.AsType[*exec.ExitError](err); err != nil && !exited { // It exits if DRBD is not installed or not started.
		return "drbdsetup does not answer, so a mirror may be up on this node"
	}
	return ""
}

func refuseInUse(reason string) error {
	return fmt.Errorf("%s, and hb_init does not replace a configuration that is in use; nothing was changed.\n%s", reason, changeAdvice)
}

// mayWrite refuses to change the files of a running heartbeat, or of a mirror that is up.
func (i *initializing) mayWrite(files []setup.File) error {
	for _, f := range files {
		old, err := infile.Read(i.place(f.Name), infile.Config)
		if !i.isLive(f.Name) || err == nil && string(old) == f.Text {
			continue
		}
		// A first cluster may be set up over a mirror, and --join may restore the files of the mirror's own cluster.
		concernsMirror := strings.HasPrefix(f.Name, "drbd.") || err == nil && !i.joins
		reason := heartbeatInUse()
		if reason == "" && concernsMirror && !i.resumes {
			reason = i.mirrorInUse()
		}
		if reason != "" {
			return refuseInUse(reason)
		}
	}
	return nil
}

// isLive reports whether this node's daemons read the file. With -d, a link or a relative path can lead to it.
func (i *initializing) isLive(name string) bool {
	system := initializing{dir: i.systemDir, systemDir: i.systemDir}
	ours, err1 := os.Stat(i.place(name))
	live, err2 := os.Stat(system.place(name))
	return i.usual() || err1 == nil && err2 == nil && os.SameFile(ours, live)
}
