package arbiter

import (
	"strings"
	"testing"
	"time"

	"example.org/classicha.git/heartbeatd/cluster/quorum"
)

func TestMirrorDecide(t *testing.T) {
	now := time.Unix(1000, 0)
	ago := func(seconds time.Duration) time.Time { return now.Add(-seconds * time.Second) }
	primary := Copy{Primary: true, Disk: PeerUnknown, Record: Current, Lead: Ahead, AheadAt: ago(2), GrantedAt: ago(21)}
	answered := func(lead Lead, echoOf time.Time) *Tracking {
		c := primary
		c.Peer, c.EchoOf = Report{Lead: lead, Barred: true}, echoOf
		return &Tracking{Copy: c}
	}
	leased := func(since time.Time) *Tracking {
		return &Tracking{Copy: Copy{Disk: PeerUnknown, Record: Current, LeasedAt: since, FencedAt: now}, Lease: 20 * time.Second}
	}
	successor := func(lead Lead) *Tracking {
		s := answered(lead, ago(1))
		s.Primary, s.Succeeds, s.PeerLease = false, true, 15*time.Second
		return s
	}
	booted := Copy{Disk: NeverMet, Record: Current}
	fenced, elected, outvoted := Mirror{Dead: true, FenceDevice: true, Fenced: true}, Mirror{Dead: true, Right: quorum.Inherits}, Local{Outvoted: true}
	for _, c := range []struct {
		name     string
		evidence Mirror
		tracking *Tracking
		want     MirrorVerdict
		reason   string
	}{
		{"live peer", Mirror{}, nil, AskPeer, ""},
		{"no quorum", Mirror{Dead: true, Right: quorum.Nothing}, nil, Refuse, "no quorum"},
		{"no fence device", Mirror{Dead: true}, nil, Unreachable, "status: dead"},
		{"not fenced yet", Mirror{Dead: true, FenceDevice: true}, nil, AwaitFence, ""},
		{"fenced", fenced, nil, PeerFenced, "was fenced"},
		{"outvoted", Mirror{Dead: true, FenceDevice: true, Local: outvoted}, nil, Unreachable, "has quorum"},
		{"stop time over", Mirror{Dead: true, FenceDevice: true, Right: quorum.Inherits}, nil, Unreachable, "cannot be outdated"},
		{"the standby has left", Mirror{Left: true, FenceDevice: true}, nil, Refuse, "may still run"},
		{"the active node has left", Mirror{Left: true, FenceDevice: true, Promotes: true}, nil, Unreachable, "status: active"},
		{"connected again", fenced, &Tracking{Copy: Copy{Disk: PeerUpToDate}}, Refuse, "connected again"},
		{"reverted", Mirror{}, &Tracking{Copy: Copy{Record: Reverted}}, Refuse, "back in time"},
		{"stale standby", Mirror{}, &Tracking{Copy: Copy{Record: Stale}}, Refuse, "out of date"},
		{"stale Primary alone", fenced, &Tracking{Copy: Copy{Primary: true, Record: Stale}}, Refuse, "out of date"},
		{"stale Primary with a peer", Mirror{}, &Tracking{Copy: Copy{Primary: true, Record: Stale}}, AskPeer, ""},
		{"demoted meanwhile", Mirror{}, &Tracking{Copy: Copy{Disk: PeerUnknown}, Released: true}, Refuse, "does not run"},
		{"no clients", Mirror{}, &Tracking{Copy: primary, Yields: true}, Refuse, "clients"},
		{"claim answered", Mirror{}, answered(Level, ago(1)), PeerBarred, "has recorded"},
		{"answer older than the claim", Mirror{}, answered(Level, ago(3)), AskPeer, ""},
		{"successor", Mirror{}, successor(Level), PeerBarred, "has recorded"},
		{"successor of a peer that may have written alone", Mirror{}, successor(LeadUnknown), AskPeer, ""},
		{"both claim", Mirror{}, answered(Ahead, ago(1)), AskPeer, ""},
		{"claim with the vote", Mirror{Local: outvoted}, &Tracking{Copy: primary}, PeerBarred, "vote"},
		{"peer's lease over", Mirror{}, &Tracking{Copy: primary, PeerLease: 15 * time.Second}, PeerBarred, "expired"},
		{"peer's lease within the margin", Mirror{}, &Tracking{Copy: primary, PeerLease: 20 * time.Second}, AskPeer, ""},
		{"late peer", Mirror{}, &Tracking{Copy: primary, PeerLate: true}, Refuse, "late"},
		{"fenced within the lease", fenced, leased(ago(19)), PeerFenced, "was fenced"},
		{"fenced too late", fenced, leased(ago(21)), Refuse, "not fenced in time"},
		{"no disk", fenced, &Tracking{Copy: Copy{Disk: Unusable}, NoCopy: true}, Refuse, "no usable copy"},
		{"booted with the vote", elected, &Tracking{Copy: booted, Electable: true}, PeerBarred, "is current"},
		{"booted without the vote", elected, &Tracking{Copy: booted}, Refuse, "may have written"},
	} {
		if c.tracking != nil {
			c.tracking.Now = now
		}
		c.evidence.Tracking = c.tracking
		if d := c.evidence.Decide(); d.Verdict != c.want || !strings.Contains(string(d.Reason), c.reason) {
			t.Errorf("%s: got %+v, want verdict %d because of %q", c.name, d, c.want, c.reason)
		}
	}
}
