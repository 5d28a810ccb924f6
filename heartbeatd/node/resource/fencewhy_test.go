package resource

import (
	"errors"
	"testing"

	"example.org/classicha.git/heartbeatd/catalog/fence"
)

// Lines as the programs print them.
func TestFenceReason(t *testing.T) {
	for _, c := range []struct {
		typ  string
		res  Result
		want string
	}{
		{"fence_ipmilan", Result{Exit: 1, Output: "2026-12-18 14:55:02,123 ERROR: Failed: Unable to obtain correct plug status or plug is not available\n\n\n"}, "Unable to obtain correct plug status or plug is not available"},
		{"fence_apc", Result{Exit: 1, Output: "2026-12-18 14:55:02,123 ERROR: Unable to connect/login to fencing device\n"}, "Unable to connect/login to fencing device"},
		{"fence_redfish", Result{Exit: 1, Output: "2026-01-01 12:00:00,000 ERROR: Login refused\n\n2026-01-01 12:00:00,001 ERROR: Please use '-h' for usage\n\n"}, "Login refused"},
		{"fence_apc", Result{Exit: 1, Output: "2026-01-01 12:00:00,000 ERROR: Connection lost\n2026-01-01 12:00:00,001 DEBUG: Sent: exit\n"}, "Connection lost"},
		{"fence_aws", Result{Exit: 1, Output: "Traceback (most recent call last):\n  File \"x\", line 8\nModuleNotFoundError: No module named 'boto3'\n"}, "ModuleNotFoundError: No module named 'boto3'"},
		{"apcmaster", Result{Exit: 2, Output: "ERROR: apcmaster device not accessible.\n"}, "login refused"},
		{"external/ipmi", Result{Exit: 1, Output: "logd is not runninglogd is not running"}, "exit code 1; see the system log for details"},
		{"external/ipmi", Result{Exit: 124, TimedOut: true, Err: errors.New("killed")}, "no answer in time"},
		{"fence_x", Result{Exit: 127, Err: errors.New("fence_x: not found")}, "fence_x: not found"},
	} {
		if got := FenceReason(fence.Device{Type: c.typ}, c.res); got != c.want {
			t.Errorf("%s %+v: %q, want %q", c.typ, c.res, got, c.want)
		}
	}
}
