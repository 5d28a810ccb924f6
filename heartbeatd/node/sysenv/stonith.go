package sysenv

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"time"

	"golang.org/x/sys/unix"

	"example.org/classicha.git/heartbeatd/catalog/fence"
	"example.org/classicha.git/heartbeatd/node/rt"
	"example.org/classicha.git/internal/durable"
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

// metadataDir exists as soon as a verb has changed this node. Only root can enter it.
var metadataDir = "/run/hb"

// fenceAbility asks an agent for its metadata. One that does not answer has no abilities. A verb reads the configuration
// in dozens of processes, and each answer costs the start of Python, so it is saved until the agent's file changes.
func fenceAbility(name string) fence.Ability {
	saved := filepath.Join(metadataDir, "metadata")
	for _, dir := range systemDirs {
		var st unix.Stat_t
		if unix.Stat(filepath.Join(dir, name), &st) == nil {
			saved += fmt.Sprintf("-%d.%d.%d", st.Dev, st.Ino, st.Ctim.Nano())
		}
	}
	if text, err := os.ReadFile(saved); err == nil { //nolint:gosec // The name has only numbers.
		return fence.Metadata(string(text))
	}
	out, err := ask(systemDirs, name, "action=metadata\n")
	if err == nil {
		if tmp, err := os.CreateTemp(metadataDir, ".metadata"); err == nil {
			_ = durable.Replace(saved, tmp, []byte(out)) // Otherwise the next process asks again.
		}
	}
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
		start := func(cmd *exec.Cmd) error {
			cmd.Stdin = strings.NewReader(input)
			return rt.Starter{}.Start(cmd) // The daemon calls this too, and its children must not inherit its priority.
		}
		res := proc.Run(context.Background(), proc.Command{Path: path, Args: args, Timeout: askLimit, MaxOutput: 1 << 20, Start: start})
		return res.Stdout, res.Failure()
	}
	return "", err
}
