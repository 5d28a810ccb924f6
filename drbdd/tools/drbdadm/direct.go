package drbdadm

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"

	"example.org/classicha.git/drbdd/control"
	"example.org/classicha.git/drbdd/wire"
	"example.org/classicha.git/internal/getopt"
)

// This file supports the commands of drbdd that send their request to the daemon without drbdsetup.

// ownLong returns the options of drbdd's own commands that are written out in args. They cannot be abbreviated, so
// that --f still means --force.
func ownLong(args []string) (long []getopt.Long) {
	for _, c := range commands {
		if c.group != ours || !slices.Contains(args, c.name) {
			continue
		}
		for _, o := range c.options {
			if !slices.ContainsFunc(args, func(a string) bool { return a == "--"+o.name || strings.HasPrefix(a, "--"+o.name+"=") }) {
				continue
			}
			arg := getopt.Required
			if o.flag {
				arg = getopt.None
			}
			long = append(long, getopt.Long{Name: o.name, Arg: arg, Short: ownLetter})
		}
	}
	return long
}

// ownOption returns the last value of an option of the command, and whether it was given.
func (t *tool) ownOption(name string) (value string, ok bool) {
	for _, o := range t.given {
		if o.Long == name {
			value, ok = o.Arg, true
		}
	}
	return value, ok
}

// splitOperands separates the resource from the words that follow it.
func (t *tool) splitOperands() error {
	if t.cmd.operands == 0 || len(t.names) == 0 {
		return nil
	}
	t.names, t.operands = t.names[:1], t.names[1:]
	if len(t.operands) > t.cmd.operands {
		_, _ = fmt.Fprintf(t.err, "%s: %s: unexpected argument %q\ntry '%[1]s help %[2]s'\n", t.prog, t.cmd.name, t.operands[t.cmd.operands])
		return exitUsage
	}
	return nil
}

// request sends a request about the target's resource, and decodes the answer's data into result unless that is nil.
// It prints any error and returns the exit code. The caller handles --dry-run.
func (t *tool) request(x target, q control.Request, result any) int {
	if err := t.callDaemon(x, q, result); err != nil {
		return t.commandFailed(x, err)
	}
	return 0
}

// callDaemon is request without the output.
func (t *tool) callDaemon(x target, q control.Request, result any) error {
	q.Resource, q.Minor = x.res.Name, -1
	a, err := control.Call(context.Background(), t.env.Socket, q)
	if err != nil {
		return err
	}
	return decodeAnswer(a, result)
}

// decodeAnswer returns the error that an answer reports, or decodes its data into result unless that is nil.
func decodeAnswer(a control.Answer, result any) (err error) {
	switch {
	case a.Error == control.ErrMinorUnknown:
		err = errors.New("the running drbdd is too old for this command; restart drbdd")
	case a.Error != 0:
		err = errors.New(control.ErrorText(a.Error))
	case a.State != 0:
		err = errors.New(wire.Result(a.State).Text())
	case a.Usage != "":
		err = errors.New(a.Usage)
	case result != nil:
		err = json.Unmarshal(a.Data, result)
	}
	return err
}

// commandFailed prints why the command failed for a target, and returns the exit code.
func (t *tool) commandFailed(x target, err error) int {
	_, _ = fmt.Fprintf(t.err, "%s: %s %s: %v\n", t.prog, t.cmd.name, x.res.Name, err)
	return int(exitExec)
}
