package sysenv

import (
	"context"
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"time"

	"example.org/classicha.git/heartbeatd/daemon/rt"
	"example.org/classicha.git/heartbeatd/fence"
	"example.org/classicha.git/internal/proc"
)

// askLimit is for programs that only tell about themselves. Agents are written in Python, and
// a machine that boots is busy.
const askLimit = 20 * time.Second

// stonithNames asks cluster-glue's program, or an external plugin where that is not installed.
func stonithNames(typ string) []string {
	if out, err := ask(systemDirs, "stonith", "", "-t", typ, "-n"); err == nil {
		return strings.Fields(out)
	}
	if name, external := strings.CutPrefix(typ, "external/"); external && !strings.Contains(name, "/") {
		for _, d := range stonithDirs {
			if out, err := ask([]string{filepath.Join(d, "external")}, name, "", "getconfignames"); err == nil {
				return strings.Fields(out)
			}
		}
	}
	return nil
}

// fenceAbility asks an agent for its metadata. One that does not answer has no abilities.
func fenceAbility(name string) fence.Ability {
	out, _ := ask(systemDirs, name, "action=metadata\n")
	return fence.Metadata(out)
}

// systemDirs is where fenceAgent looks, and stonith is.
var systemDirs = []string{"/usr/sbin", "/sbin", "/usr/local/sbin"}

// ask runs a program that has no effects and returns what it prints.
func ask(dirs []string, name, input string, args ...string) (string, error) {
	err := error(os.ErrNotExist)
	for _, d := range dirs {
		path := filepath.Join(d, name)
		if !stat(path).Executable() {
			continue
		}
		ctx, stop := context.WithTimeout(context.Background(), askLimit)
		defer stop()
		cmd := exec.CommandContext(ctx, path, args...)
		var out strings.Builder
		cmd.Stdin, cmd.Stdout = strings.NewReader(input), &out
		cmd.WaitDelay = time.Second
		if err = (rt.Starter{}).Start(cmd); err == nil { // the daemon reads its configuration again, too
			err = proc.Wait(ctx, cmd)
		}
		if errors.Is(err, proc.ErrUnkillable) {
			return "", err
		}
		return out.String(), err
	}
	return "", err
}
