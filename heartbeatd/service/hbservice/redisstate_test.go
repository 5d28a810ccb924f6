package hbservice

import (
	"fmt"
	"io"
	"net"
	"strings"
	"testing"
	"testing/iotest"
)

func TestRedisThatRefusesWritesWarnsWithoutFailedLogins(t *testing.T) {
	bulk := func(text string) string { return fmt.Sprintf("$%d\r\n%s\r\n", len(text), text) }
	const noAuth, full = "-NOAUTH\r\n", "used_memory:1000\r\nmaxmemory:1000\r\nmaxmemory_policy:"
	memo := t.TempDir() + "/memo"
	for i, c := range []struct {
		password      string
		replies       []string
		logsIn, warns bool
	}{
		{"a", []string{bulk(full + "allkeys-lru"), ":0\r\n"}, false, false},
		{"a", []string{bulk(""), "-NOREPLICAS\r\n"}, false, true},
		{"a", []string{bulk("")}, false, true}, // Writes are paused.
		{"a", []string{noAuth}, true, true},    // All commands are paused.
		{"a", []string{bulk(""), "-NOPERM\r\n"}, false, false},
		{"a", []string{bulk("")}, false, false},
		{"a", []string{bulk(full + "noeviction")}, false, true},
		{"a", []string{noAuth, "+OK\r\n", bulk("slave_read_only:1")}, true, true},
		{"", []string{noAuth}, false, false},
		{"edited", []string{noAuth}, false, true},
		{"a", []string{noAuth, "-WRONGPASS\r\n"}, true, true},
		{"a", []string{noAuth}, false, true},
	} {
		var replies []io.Reader
		for _, r := range c.replies {
			replies = append(replies, strings.NewReader(r))
		}
		replies = append(replies, iotest.ErrReader(net.ErrClosed))
		var sent strings.Builder
		err := askRedisState(7, c.password, memo)(struct {
			io.Reader
			io.Writer
		}{io.MultiReader(replies...), &sent})
		if (err != nil) != c.warns || strings.Contains(sent.String(), "AUTH") != c.logsIn {
			t.Errorf("check %d sent %q, and ended with %v", i, &sent, err)
		}
	}
}

func FuzzRedisInfo(f *testing.F) {
	f.Add("used_memory:9\r\nmaxmemory:1\r\nmaxmemory_policy:noeviction")
	f.Fuzz(func(t *testing.T, info string) {
		if err := judgeRedisInfo(info); err != nil && exitCode(err) != degraded {
			t.Errorf("%v would cause a restart", err)
		}
	})
}
