package verbs

import (
	"bytes"
	"encoding/json"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"example.org/classicha.git/heartbeatd/admin/host"
	"example.org/classicha.git/heartbeatd/admin/run"
	"example.org/classicha.git/heartbeatd/cluster/problem"
	"example.org/classicha.git/heartbeatd/status/overview"
	"example.org/classicha.git/heartbeatd/status/overview/samples"
)

func TestStatusWaitsForOK(t *testing.T) {
	resync := overview.Of(samples.Resync())
	for _, c := range []struct {
		option, value string
		first         overview.Status // The cluster is healthy after a minute.
		ok            bool
		took          time.Duration
	}{
		{"verbose", "", resync, false, 0},
		{"wait", "", resync, true, time.Minute},
		{"timeout", "20", resync, false, 20 * time.Second},
		{"wait", "", overview.Unknown("a", time.Time{}, overview.NoAccess("a")), false, 0},
	} {
		synctest.Test(t, func(t *testing.T) {
			var out bytes.Buffer
			start, options := time.Now(), map[string][]string{c.option: {c.value}, "json": {""}}
			err := showStatus(t.Context(), &call{Session: run.New(host.Open(t.TempDir(), false), "", run.Options{Out: &out}), options: options, network: host.Open(t.TempDir(), false)}, func() overview.Status {
				if time.Since(start) < time.Minute {
					return c.first
				}
				return overview.Of(samples.Healthy())
			})
			var s overview.Status
			took := time.Since(start).Truncate(5 * time.Second)
			if json.Unmarshal(out.Bytes(), &s) != nil || (s.Severity == "OK") != c.ok || (err == nil) != c.ok || took != c.took {
				t.Errorf("--%s: %v after %v: %s", c.option, err, took, &out)
			}
		})
	}
}

func TestStatusDoesNotWaitForAWitness(t *testing.T) {
	v := samples.Healthy()
	v.Troubles, v.Health = []problem.Trouble{{Kind: "no_witness", Subject: "cluster", Text: "there is no witness"}}, nil
	for option, succeeds := range map[string]bool{"wait": true, "verbose": false} {
		synctest.Test(t, func(t *testing.T) {
			var out bytes.Buffer
			network := host.Open(t.TempDir(), false)
			c := &call{Session: run.New(network, "", run.Options{Out: &out}), options: map[string][]string{option: {""}}, network: network}
			if err := showStatus(t.Context(), c, func() overview.Status { return overview.Of(v) }); (err == nil) != succeeds || !strings.Contains(out.String(), "hb witness HOST") {
				t.Errorf("--%s: %v: %s", option, err, &out)
			}
		})
	}
}
