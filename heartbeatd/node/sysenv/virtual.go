package sysenv

import (
	"context"
	"os/exec"
	"sync"
	"time"
)

// virtual does not count a container, whatever its host is.
var virtual = sync.OnceValue(func() bool {
	ctx, cancel := context.WithTimeout(context.Background(), 10*time.Second)
	defer cancel()
	return exec.CommandContext(ctx, "systemd-detect-virt", "--quiet", "--container").Run() != nil &&
		exec.CommandContext(ctx, "systemd-detect-virt", "--quiet", "--vm").Run() == nil
})
