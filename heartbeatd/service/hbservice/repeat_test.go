package hbservice

import (
	"context"
	"flag"
	"fmt"
	"os"
	"testing"

	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/heartbeatd/service/audit"
)

// TestMain lets "make harmless" repeat a check on a machine, without the cost of a new process for each.
func TestMain(m *testing.M) {
	repeat := flag.Int("repeat", 0, "check the resource in the argument so often, and print the verdicts")
	busyAfter := flag.Duration("busy-after", busyTime, "how long each of these checks waits for a full server")
	if flag.Parse(); *repeat == 0 {
		os.Exit(m.Run())
	}
	host := audit.System("", config.HADir, nil)
	for range *repeat {
		ctx, cancel := context.WithTimeout(context.Background(), 2*busyTime)
		fmt.Println(check(ctx, host, flag.Arg(0), "/run/heartbeat", *busyAfter))
		cancel()
	}
}
