//go:build linux

package main

import (
	"io"
	"slices"
	"strings"
	"testing"
)

func mustParse(t *testing.T, args ...string) *plan {
	t.Helper()
	p, err := parseOptions(args, io.Discard)
	if err != nil {
		t.Fatal(err)
	}
	return p
}

func TestJobsSelectTheirStages(t *testing.T) {
	var got []string
	for _, st := range mustParse(t, "-jobs", "failover,w1m,large-w4q1").stages {
		for _, j := range st.jobs {
			got = append(got, st.part+"/"+j.name)
		}
	}
	if want := []string{"io/w1m", "big/large-w4q1", "failover/failover"}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
	if p := mustParse(t); len(p.stages) != len(stages) || len(p.settings) != 0 {
		t.Errorf("the default has %d of %d stages, and %d settings for virtual machines", len(p.stages), len(stages), len(p.settings))
	}
}

func TestSubjects(t *testing.T) {
	const net = `tls yes; shared-secret "a=b";`
	got := mustParse(t, "-on", "A,raw", "-drbdd", "old=/bin/sh", "-net", net).subjects
	want := []subject{
		{name: "raw", raw: true}, {name: "A", protocol: "A"},
		{name: "old", protocol: "C", program: "/bin/sh"}, {name: "net2", protocol: "C", net: net},
	}
	if !slices.Equal(got, want) {
		t.Errorf("got %+v, want %+v", got, want)
	}
}

func TestBadOptions(t *testing.T) {
	for args, want := range map[string]string{
		"-jobs w4q2":              `no job "w4q2"`,
		"-parts io -jobs files":   `no job "files"`,
		"-parts oi":               `no part "oi"`,
		"-parts ,":                "-parts is empty",
		"-on qemu":                `"qemu" is not one of`,
		"-disk nvme":              `"nvme" is not one of`,
		"-fronts loop":            `"loop" is not one of`,
		"-rounds 0":               "at least 1",
		"-each 1ms":               "between 100ms and 20s",
		"-drbdd /no/such/program": "no such file",
		"-net raw=x":              `two subjects have the name "raw"`,
		"io":                      `unexpected argument "io"`,
	} {
		if _, err := parseOptions(strings.Fields(args), io.Discard); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want an error with %q", args, err, want)
		}
	}
}

func FuzzParseOptions(f *testing.F) {
	f.Add("-parts io,guests -jobs w1m -on A -net x=y")
	f.Fuzz(func(t *testing.T, args string) {
		p, err := parseOptions(strings.Fields(args), io.Discard)
		if err == nil && (!p.subjects[0].raw || p.fronts[0] != "kernel" || len(p.stages)+len(p.settings) == 0) {
			t.Errorf("the plan has no yardstick or no job: %+v", p)
		}
	})
}
