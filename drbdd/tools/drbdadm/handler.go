package drbdadm

import (
	"fmt"
	"strings"

	"example.org/classicha.git/drbdd/config"
	"example.org/classicha.git/internal/proc"
)

// handler runs what the configuration says for an event (drbd-cli 7). The daemon
// looks at the exit code of some; no handler is success.
func (t *tool) handler(x target) (int, error) {
	command, ok := t.conf.Handler(x.res, t.cmd.name)
	if !ok {
		return 0, nil
	}
	argv := []string{"/bin/sh", "-c", command}
	t.printCall(argv)
	if t.dry {
		return 0, nil
	}
	if t.nobodyToFence(x.res) {
		t.handlerAnswers = true
		return peerUnreachable, nil
	}
	argv[2] = t.findOutdater(command)
	done := t.inBackground([]string{argv[0], argv[1], proc.WithCallersUmask(argv[2])}, t.handlerEnv(x))
	if done == nil {
		return int(exitExec), nil
	}
	t.handlerAnswers = true
	code, err := t.report(argv, none, ended{Ended: <-done})
	if code == notFound || code == notExecutable {
		code = t.missing(argv[2], code)
	}
	return code, err
}

// Exit codes of a shell that cannot run a program.
const (
	notExecutable = 126
	notFound      = 127
)

// missing says that the program of a handler is not there, as those of drbd-utils where it was removed, and
// returns the exit code that follows. A sync does not fail for it: without a sync the disk is of no use at all. For the
// other handlers nothing better can be told: fence-peer has not fenced anybody.
func (t *tool) missing(command string, code int) int {
	prog := config.HandlerProgram(command)
	if prog == "" {
		return code
	}
	if _, err := t.env.LookPath(prog); err == nil {
		return code // something that it calls
	}
	text := fmt.Sprintf("the program of the handler %s does not exist: %s", t.cmd.name, prog)
	if t.cmd.name == "before-resync-target" || t.cmd.name == "before-resync-source" {
		text, code = text+"; the resync starts without it", 0
	}
	_, _ = fmt.Fprintln(t.err, text)
	if t.env.Note != nil {
		t.env.Note(text)
	}
	return code
}

// handlerEnv is the environment of a handler, besides our own.
func (t *tool) handlerEnv(x target) []string {
	var env []string
	set := func(name, value string) { env = append(env, name+"="+value) }
	set("DRBD_CONF", t.conf.File)
	set("DRBD_RESOURCE", x.res.Name)
	if p := x.res.Peer; p != nil {
		set("DRBD_PEER", p.Name())
		set("DRBD_PEERS", p.NameList())
		if a := p.Address; a != nil {
			set("DRBD_PEER_AF", a.Family)
			set("DRBD_PEER_ADDRESS", a.IP)
		}
	}
	if x.vol != nil {
		set("DRBD_MINOR", minorOf(x.vol))
		set("DRBD_VOLUME", fmt.Sprint(x.vol.Number))
		set("DRBD_LL_DISK", x.vol.Disk)
		return env
	}
	set("DRBD_MINOR", strings.Join(minors(x.res.Me.Volumes), " "))
	return env
}

func minors(vs []*config.Volume) []string {
	var out []string
	for _, v := range vs {
		out = append(out, minorOf(v))
	}
	return out
}
