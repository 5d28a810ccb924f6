package resource

import (
	"context"
	"os/exec"
	"strings"
	"testing"
)

func TestHungPreparationEndsWithItsContext(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	var commands []string
	e := withSystemd(t, Options{Start: func(cmd *exec.Cmd) error {
		if strings.HasSuffix(cmd.Path, "setpriv") {
			commands = append(commands, strings.Join(cmd.Args, " "))
			cmd.Path, cmd.Args = "/bin/sh", []string{"sh", "-c", "sleep 3600"}
			defer cancel()
		}
		return cmd.Start()
	}})
	const parts = "postgresql@14-old.service postgresql@15-main.service\n"
	e.unit("postgresql.service", "LoadState=loaded\nActiveState=active\nSubState=exited\nWants="+parts+"ConsistsOf="+parts)
	e.unit("postgresql@14-old.service", "LoadState=loaded\nActiveState=inactive\n")
	e.unit("postgresql@15-main.service", "LoadState=loaded\nActiveState=active\nSubState=running\n")
	e.r.PrepareStop(ctx, group("node1", "web", "postgresql"))
	if len(commands) != 1 || !strings.HasSuffix(commands[0], "CHECKPOINT --cluster 15/main") {
		t.Errorf("the preparation has run %q", commands)
	}
	e.wantLog("ResourceManager WARN: postgresql@15-main.service is stopped without preparation: context canceled")
}

func TestPreparationFlushesTheFileSystems(t *testing.T) {
	var commands []string
	e := withSystemd(t, Options{Start: func(cmd *exec.Cmd) error {
		commands = append(commands, strings.Join(cmd.Args, " "))
		return cmd.Start()
	}})
	dir := t.TempDir()
	e.r.PrepareStop(t.Context(), group("node1", "drbddisk::r0", "Filesystem::/dev/drbd0::"+dir+"::ext4"))
	if len(commands) != 1 || commands[0] != "sync -f "+dir {
		t.Errorf("the preparation has run %q", commands)
	}
}
