package vm

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"strings"
	"time"

	"example.org/classicha.git/internal/pace"
)

// pingLimit is how long a monitor tries to ask the guest agent. libvirtd may be restarting, or may be waiting for another
// command of the agent.
const pingLimit = 15 * time.Second

// askGuest returns the live definition, or an OCF code with its reason. A guest that cannot be asked may be busy or dead,
// so it is neither restarted nor called healthy.
func (a *agent) askGuest(ctx context.Context, d domain) (live *definition, code int, err error) {
	ctx, cancel := context.WithTimeout(ctx, pingLimit)
	defer cancel()
	var first error
	for {
		code = exitUnknown
		if live, err = a.dump(ctx, d.uuid); err == nil {
			code, err = a.ping(ctx, d, live)
		}
		if code != exitUnknown {
			return live, code, err
		}
		if ctx.Err() != nil {
			err = errors.New("libvirt may be waiting for another command of the guest agent; check the guest's console")
		}
		first = cmp.Or(first, err)
		if !pace.Sleep(ctx, time.Second) {
			return live, exitDegraded, fmt.Errorf("the health of guest %s is unknown: %w", a.name, first)
		}
	}
}

// ping returns exitUnknown if the question has not reached the guest.
func (a *agent) ping(ctx context.Context, d domain, live *definition) (int, error) {
	for _, target := range live.all("devices/channel/target") {
		if target.attr("name") != "org.qemu.guest_agent.0" {
			continue
		}
		if target.attr("state") != "connected" {
			return a.withoutAgent()
		}
		_ = os.Remove(a.bootingFile())
		switch _, err := a.virsh(ctx, "qemu-agent-command", "--timeout=5", d.uuid, `{"execute":"guest-ping"}`); {
		case err == nil:
		case strings.Contains(err.Error(), "unable to execute QEMU agent command"): // The agent has answered with a refusal.
		case strings.Contains(err.Error(), "Guest agent is not responding") && !strings.Contains(err.Error(), "is not connected"):
			return exitFailed, fmt.Errorf("guest %s hangs: its guest agent does not answer", a.name)
		default:
			return exitUnknown, err
		}
	}
	return exitOK, nil
}

// withoutAgent allows the time of one boot. The host cannot tell a guest that has stopped its agent from one that hangs
// after a reboot.
func (a *agent) withoutAgent() (int, error) {
	booting, err := os.Stat(a.bootingFile())
	if err != nil {
		if err := os.WriteFile(a.bootingFile(), []byte("\n"), 0o600); err != nil {
			return exitUnknown, err
		}
	} else if time.Since(booting.ModTime()) > bootLimit {
		return exitDegraded, fmt.Errorf("guest %s may hang at boot, because its agent is not running; check its console, or install and start qemu-guest-agent", a.name)
	}
	return exitOK, nil
}
