package drbdadm

import (
	"bufio"
	"errors"
	"fmt"
	"strings"

	"example.org/classicha.git/drbdd/control"
)

var rollbackCommand = &command{
	name: "rollback", group: ours, scope: whole, operands: 1, usage: "NAME", run: (*tool).rollback,
	options: []setupOption{
		{"yes", true}, {control.RollbackWithoutPeer, true}, {control.RollbackNoUndo, true}, {control.RollbackAbandon, true},
		{control.AllowStale, true}, {control.AllowDamaged, true},
	},
}

// rollback shows what the daemon would do, asks for a confirmation, and waits for the result.
func (t *tool) rollback(x target) (int, error) {
	q := control.Request{Cmd: "rollback-plan", Args: t.operands, Options: map[string]string{}}
	for _, name := range []string{control.RollbackWithoutPeer, control.RollbackNoUndo, control.RollbackAbandon, control.AllowStale, control.AllowDamaged} {
		if _, ok := t.ownOption(name); ok {
			q.Options[name] = "yes"
		}
	}
	_, abandon := q.Options[control.RollbackAbandon]
	if x.all || abandon == (len(t.operands) > 0) {
		return 0, t.help(t.cmd, exitUsage, "Name one resource, and either a snapshot or --abandon")
	}
	if t.dry {
		return 0, nil
	}
	var plan, result control.Rollback
	if code := t.request(x, q, &plan); code != 0 {
		return code, nil
	}
	intent := "This gives up the rollback. The data stays partly rolled back, and must be restored from a backup."
	outcome := "the rollback is abandoned"
	if !abandon {
		intent = fmt.Sprintf("This returns %s on both nodes to snapshot %s of %s, and discards all later changes (up to %s).",
			x.res.Name, t.operands[0], stamp(plan.Created), binarySize(plan.Changed))
		outcome = "rolled back to " + t.operands[0]
	}
	t.printNotices(append([]string{intent}, plan.Warnings...))
	if err := t.confirmRollback(); err != nil {
		return t.commandFailed(x, err), nil
	}
	q.Cmd = "rollback"
	if code := t.request(x, q, &result); code != 0 {
		return code, nil
	}
	_, _ = fmt.Fprintf(t.out, "%s: %s\n", x.res.Name, outcome)
	if result.Safety != "" {
		_, _ = fmt.Fprintf(t.out, "To undo this, run: drbdadm rollback %s %s\n", x.res.Name, result.Safety)
	}
	t.printNotices(result.Warnings)
	return 0, nil
}

func (t *tool) printNotices(lines []string) {
	for _, line := range lines {
		_, _ = fmt.Fprintln(t.err, line)
	}
}

func (t *tool) confirmRollback() error {
	if _, ok := t.ownOption("yes"); ok {
		return nil
	}
	if !t.env.IsTerminal(t.in) {
		return errors.New("nothing was changed, because there is no terminal to ask for a confirmation; add --yes")
	}
	_, _ = fmt.Fprint(t.err, "Type yes to continue: ")
	if line, _ := bufio.NewReader(t.in).ReadString('\n'); strings.TrimSpace(line) != "yes" {
		return errors.New("not confirmed, so nothing was changed")
	}
	return nil
}
