package tickle

import (
	"net/netip"
	"slices"
	"testing"
	"time"
)

var virtualIPs = []netip.Addr{netip.MustParseAddr("192.0.2.10"), netip.MustParseAddr("2001:db8::10")}

func clients(from, to int) map[connection]struct{} {
	open := map[connection]struct{}{}
	for i := from; i < to; i++ {
		ip := virtualIPs[i%2]
		open[connection{endpointOf(ip, []byte{0, 80}), endpointOf(ip.Next(), []byte{byte(i >> 8), byte(i)})}] = struct{}{}
	}
	return open
}

func TestStandbyFollowsTheOwner(t *testing.T) {
	out, in := outgoing{}, &New(virtualIPs, nil, nil).incoming
	for _, step := range []struct {
		name           string
		at             time.Duration
		from, to, want int
		lost           bool
	}{
		{"the first reports are lost", 0, 0, 1000, 0, true},
		{"they are repeated", time.Second, 0, 1000, 1000, false},
		{"connections end", 2 * time.Second, 400, 1000, 600, false},
		{"the report of an end is lost", 3 * time.Second, 900, 1000, 600, true},
		{"a refresh", time.Minute, 900, 1000, 600, false},
		{"the others expire", 90 * time.Second, 900, 1000, 100, false},
		{"too many", 91 * time.Second, 0, 30000, maxConnections, false},
	} {
		for _, report := range out.update(step.at, clients(step.from, step.to)) {
			if !step.lost {
				in.receive(step.at, report)
			}
		}
		if len(in.reported) != step.want {
			t.Fatalf("%s: the standby has %d connections, want %d", step.name, len(in.reported), step.want)
		}
	}
}

func TestReportOfAnUnknownAddressIsIgnored(t *testing.T) {
	in := &New(virtualIPs[:1], nil, nil).incoming
	for _, report := range (outgoing{}).update(0, clients(0, 10)) {
		in.receive(0, report)
	}
	if len(in.reported) != 5 {
		t.Errorf("got %d connections, want the 5 of IPv4", len(in.reported))
	}
}

func FuzzReport(f *testing.F) {
	for _, report := range (outgoing{}).update(0, clients(0, 4)) {
		f.Add(report)
	}
	f.Fuzz(func(t *testing.T, report []byte) {
		list, closed := decode(report)
		for _, encoded := range encode(list, closed) {
			if again, closedAgain := decode(encoded); !slices.Equal(again, list) || closed != closedAgain {
				t.Errorf("%x became %x", report, encoded)
			}
		}
	})
}
