package tools

import (
	"context"
	"errors"
	"io"
	"os"
	"slices"
	"strings"
	"time"

	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/heartbeatd/node/ctl"
	"example.org/classicha.git/heartbeatd/status/overview"
)

// namesGroup reports whether the arguments of hb_standby or hb_takeover are meant as the name of a group.
func namesGroup(args []string) bool {
	return len(args) == 1 && !slices.Contains(holdClasses, args[0]) && !strings.HasPrefix(args[0], "-")
}

// moveGroup is hb_standby GROUP and hb_takeover GROUP. A word that is not a group gets Heartbeat's usage message.
func moveGroup(request switchover, word string, stdout, stderr io.Writer) int {
	command := request.verb()
	ctx, cancel := context.WithTimeout(context.Background(), 10*time.Second)
	defer cancel()
	v, err := ctl.View(ctx, config.ControlSocket)
	if errors.Is(err, context.DeadlineExceeded) || errors.Is(err, os.ErrDeadlineExceeded) {
		return fail(stderr, command, errors.New("heartbeat does not answer on this node; it may be hung, see hb mon on the peer"))
	}
	if err == nil {
		_, err = overview.FindGroup(v.Groups, publicName(word))
	}
	if err != nil {
		classArgument(request.command, []string{publicName(word)}, stdout, stderr)
		return fail(stderr, command, err)
	}
	if err := request.check(publicName(word), stderr); err != nil {
		return fail(stderr, command, err)
	}
	ctx, cancel = context.WithTimeout(context.Background(), 10*time.Second) // The operator may have been asked meanwhile.
	defer cancel()
	if err := requestMove(ctx, config.ControlSocket, word, request.toThisNode); err != nil {
		return fail(stderr, command, err)
	}
	return 0
}

// requestMove asks the daemon to switch one group over to this node, or away from it.
func requestMove(ctx context.Context, socket, group string, here bool) error {
	direction := "away"
	if here {
		direction = "here"
	}
	return ctl.Do(ctx, socket, nil, "move", direction, group)
}

func groupLabels(v *cluster.View) string {
	var labels []string
	for _, g := range v.Groups {
		labels = append(labels, g.Label())
	}
	return strings.Join(labels, ", ")
}
