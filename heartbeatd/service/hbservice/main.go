// Package hbservice is the command hb_service, which checks a stock service and prepares it for a mirror.
//
// A check takes the addresses from the sockets of the running process. It therefore follows any change of the
// configuration, and is not misled by an edit that the service has not loaded yet.
package hbservice

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"slices"
	"time"

	"example.org/classicha.git/heartbeatd/cluster/monitor"
	"example.org/classicha.git/heartbeatd/service/audit"
)

const usage = `usage: hb_service check|layout|prepare RESOURCE
       hb_service stamp TIMER MOUNT-POINT
  check    ask the running service in its own protocol; the exit codes are those of a Nagios plugin
  layout   print its data directories, configuration and monitor line as JSON
  prepare  change its settings so that it can run on a mirror
  stamp    make the last run of a persistent timer the same on this node and on a file system of its group
`

// The results of a check. The first four are the exit codes of a Nagios plugin.
const (
	healthy = iota
	degraded
	failed
	unknown
	recovering // The exit code is that of degraded, and a line of the output tells them apart.
)

// report prints the result of a check, and returns the exit code.
func report(stdout io.Writer, word string, result int, text string) int {
	_, _ = fmt.Fprintln(stdout, word, text)
	if result != recovering {
		return result
	}
	_, _ = fmt.Fprintln(stdout, monitor.NotReadyLine)
	return degraded
}

// checkTimeout is longer than the timeout of the monitor, which can tell a stalled machine from a hung service.
const checkTimeout = time.Minute

// Main is hb_service.
func Main(args []string, confDir, runDir string, stdout, stderr io.Writer) int {
	if len(args) == 1 && (args[0] == "-h" || args[0] == "--help") {
		_, _ = fmt.Fprint(stdout, usage)
		return 0
	}
	if len(args) == 3 && args[0] == "stamp" {
		return finish(stderr, shareStamp(args[1], args[2]))
	}
	if len(args) != 2 || args[1] == "" || !slices.Contains([]string{"check", "layout", "prepare"}, args[0]) {
		_, _ = fmt.Fprint(stderr, usage)
		return unknown
	}
	host, word := audit.System("", confDir, nil), args[1]
	var err error
	switch args[0] {
	case "check":
		ctx, cancel := context.WithTimeout(context.Background(), checkTimeout)
		defer cancel()
		result, text := check(ctx, host, word, runDir, busyTime)
		return report(stdout, word, result, text)
	case "layout":
		err = json.NewEncoder(stdout).Encode(host.Layout(word))
	default:
		err = prepare(context.Background(), host, word)
	}
	return finish(stderr, err)
}

func finish(stderr io.Writer, err error) int {
	if err != nil {
		_, _ = fmt.Fprintf(stderr, "hb_service: %v\n", err)
		return 1
	}
	return 0
}
