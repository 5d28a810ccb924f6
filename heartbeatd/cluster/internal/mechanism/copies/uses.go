package copies

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"example.org/classicha.git/heartbeatd/cluster/arbiter"
	"example.org/classicha.git/heartbeatd/cluster/internal/mechanism/mirror"
	"example.org/classicha.git/heartbeatd/cluster/model"
)

// UseField reports the copies that a node has used without their peers. docs/specs/arbitration.md has its format.
const UseField = "hbd_alone"

// contact is what DRBD knows about the peer's copy.
type contact uint8

const (
	unread   contact = iota // DRBD does not answer, or cannot compare the copies because a disk is missing.
	apart                   // The mirror is disconnected.
	met                     // It has just connected, so a report of the peer may be from before that.
	compared                // It is connected, and the peer has reported since that it knows.
)

// standing is the position of the local copy in the contest with the peer's copy.
type standing uint8

const (
	contending   standing = iota
	gaveWay               // It has lost with the present Use, which must not grow until the group has stopped.
	stalePrimary          // It is stale, and the stop of the group has not demoted it.
	stale
)

// Used is the use of one DRBD resource on both nodes.
type Used struct {
	Name, Group string
	Own, Peer   arbiter.UseReport
	ApartAt     time.Time // The mirror was first seen disconnected at this time. It is zero otherwise.

	contact   contact
	standing  standing
	diskless  bool
	writes    bool      // It may have taken writes alone since the reading before the last one.
	wasActive bool      // It has been Primary since the connection was lost.
	clientsAt time.Time // The first client arrived at this time.
	heldAt    time.Time // A peer that sends no UseField has held the group since this time.
}

// Uses follows the mirrors of two nodes.
type Uses struct {
	Mirrors     []*Used
	PeerReports bool // The peer sends UseField.
	Observed    bool // The groups of the mirrors are known.

	sent string
	store
}

// NewUses returns the state of a daemon that has found these records on disk.
func NewUses(records model.CopyRecords) *Uses {
	u := &Uses{store: store{stored: maps.Clone(records)}}
	for _, name := range slices.Sorted(maps.Keys(records)) {
		m := u.mirror(name)
		m.Own.Use, m.wasActive = records[name].Use(), records[name] != arbiter.Current
		if records[name].Bars() {
			m.standing = stale
		}
	}
	return u
}

func (u *Uses) mirror(name string) *Used {
	if i := slices.IndexFunc(u.Mirrors, func(m *Used) bool { return m.Name == name }); i >= 0 {
		return u.Mirrors[i]
	}
	u.Mirrors = append(u.Mirrors, &Used{Name: name})
	return u.Mirrors[len(u.Mirrors)-1]
}

// Observe takes the state of DRBD. The mirrors that no group names count too, so that their records end.
func (u *Uses) Observe(now time.Time, list mirror.List) {
	u.Observed = true
	for _, v := range list {
		u.mirror(v.Resource()).Group = v.Group
	}
	for _, m := range u.Mirrors {
		m.observe(now, list.OfResource(m.Name))
	}
}

func (m *Used) observe(now time.Time, volumes mirror.List) {
	some := func(f func(v model.MirrorView) bool) bool { return slices.ContainsFunc(volumes, f) }
	if len(volumes) == 0 || some(func(v model.MirrorView) bool { return v.Problem != "" }) {
		m.contact, m.ApartAt = unread, time.Time{}
		return
	}
	wasPrimary := m.Own.Primary
	m.Own.Primary, m.diskless, m.writes = volumes.Primary(), volumes.Diskless(), false
	switch {
	case !some(model.MirrorView.Connected):
		if m.contact != apart {
			m.contact, m.ApartAt = apart, now
		}
		m.wasActive = m.wasActive || wasPrimary || m.Own.Primary
		m.writes = (wasPrimary || m.Own.Primary) && volumes.Promotable() && !some(model.MirrorView.AwaitsFencing)
	case some(func(v model.MirrorView) bool { return v.PeerDisk == "Diskless" || v.PeerDisk == "Failed" }), m.diskless && m.Own.Use > arbiter.Unused:
		m.contact, m.ApartAt = unread, time.Time{}
	case m.contact < met:
		*m = Used{Name: m.Name, Group: m.Group, Own: arbiter.UseReport{Primary: m.Own.Primary}, contact: met}
	}
	switch {
	case m.standing == gaveWay && m.Own.Primary && !wasPrimary:
		m.standing = contending
	case m.standing == stalePrimary && !m.Own.Primary:
		m.standing = stale
	case m.standing == stale && m.Own.Primary && m.contact < met: // The cluster does not promote a stale copy, so the operator has.
		m.standing, m.Own.Use, m.Peer = contending, arbiter.Served, arbiter.UseReport{}
	}
}

// Stale reports whether the peer is known to have continued without this copy.
func (m *Used) Stale() bool { return m.standing >= stalePrimary }

// Surroundings is what the rest of the node knows about a mirror's group.
type Surroundings struct {
	Now                 time.Time
	Keepalive, Deadtime time.Duration

	Runs        bool // The group runs here, or is being started or stopped.
	ClientsLost bool // This node has not reached its clients since the connection was lost.
	// HeldByOriginal is the last heartbeat of a Heartbeat 3.0.6 peer that holds the group and seems to reach the clients.
	HeldByOriginal time.Time
}

// Grow updates the own Use.
func (m *Used) Grow(s Surroundings) {
	switch {
	case m.standing == gaveWay && s.Runs, m.Stale():
	case !m.clientsAt.IsZero() && s.Runs && s.Now.Sub(m.clientsAt) >= arbiter.ServedAfter(s.Keepalive, m.Peer.Use > arbiter.Unused):
		m.Own.Use = arbiter.Served
	case !m.clientsAt.IsZero() && !s.Runs && m.Peer.Use == arbiter.Unused: // The group has stopped before any rival was heard.
		m.Own.Use = arbiter.Served
	case !m.clientsAt.IsZero():
		m.Own.Use = max(m.Own.Use, arbiter.Reached)
	case m.writes && !s.ClientsLost:
		m.Own.Use = max(m.Own.Use, arbiter.Written)
	}
	m.writes = m.writes && m.Own.Primary
}

// Judge updates Stale. It reports whether DRBD should now outdate the disk, so that it too demands --force. A copy with
// writes of its own is not outdated, because the operator may still choose it.
func (m *Used) Judge(s Surroundings) (outdate bool) {
	if m.contact != apart || s.HeldByOriginal.IsZero() {
		m.heldAt = time.Time{}
	} else if m.heldAt.IsZero() {
		m.heldAt = s.Now
	}
	superseded := m.Peer.Supersedes(m.Own.Use) || !m.heldAt.IsZero() && s.HeldByOriginal.Sub(m.heldAt) >= s.Deadtime
	switch {
	case m.contact == compared && !superseded:
		m.standing = contending
	case !superseded || s.Runs:
	case !m.Own.Primary:
		m.standing, m.Own.Use, m.clientsAt = stale, arbiter.Unused, time.Time{}
	case m.standing == gaveWay:
		m.standing, m.Own.Use, m.clientsAt = stalePrimary, arbiter.Unused, time.Time{}
	}
	outdate = m.Stale() && m.contact == apart && !m.wasActive
	m.wasActive = m.wasActive || outdate
	return outdate
}

// AwaitsClients reports whether the arrival of a client would change the Use.
func (m *Used) AwaitsClients() bool {
	return m.contact == apart && m.clientsAt.IsZero() && m.Own.Use < arbiter.Served && !m.Stale()
}

// ClientArrived notes traffic at a virtual IP of the mirror's group. Traffic during the stop does not reopen a contest that
// the peer has won by its clients.
func (m *Used) ClientArrived(now time.Time) {
	if m.AwaitsClients() && (m.standing != gaveWay || m.Peer.Use < arbiter.Reached) {
		m.clientsAt = now
	}
}

// GiveWay freezes the Use. Otherwise the winner could see it grow, and give way too.
func (m *Used) GiveWay() {
	if m.standing == contending && m.contact < met {
		m.standing = gaveWay
	}
}

// Barred reports whether the cluster must not promote this copy. That begins before a queued start has been deferred.
func (m *Used) Barred() bool {
	return m.Stale() || m.Peer.Supersedes(m.Own.Use) && !m.Own.Primary
}

// MissesNewerDisk reports whether the missing local disk has writes that the peer lacks.
func (m *Used) MissesNewerDisk() bool {
	return m.diskless && !m.Own.Primary && m.Own.Use > arbiter.Unused
}

// Report returns the value of UseField.
func (u *Uses) Report() string {
	words := []string{"1"}
	for _, m := range u.Mirrors {
		if m.Own.Use > arbiter.Unused && len(strings.Fields(m.Name)) == 1 {
			words = append(words, fmt.Sprintf("%d%d%s", m.Own.Use, bit(m.Own.Primary), m.Name))
		}
	}
	return strings.Join(words, " ")
}

// Sent notes that a status has had the present Report.
func (u *Uses) Sent() { u.sent = u.Report() }

// HasNews reports whether the peer should get a status at once.
func (u *Uses) HasNews() bool { return len(u.Mirrors) > 0 && u.sent != u.Report() }

// Receive takes UseField from the peer's newest message. It is empty if the peer does not send it.
func (u *Uses) Receive(text string) {
	words, reports := strings.Fields(text), map[string]arbiter.UseReport{}
	if u.PeerReports = len(words) > 0 && words[0] == "1"; u.PeerReports {
		for _, w := range words[1:] {
			if len(w) > 2 && w[0] > '0' && w[0] <= '0'+byte(arbiter.Served) && len(u.Mirrors) < maxMirrors {
				reports[u.mirror(w[2:]).Name] = arbiter.UseReport{Use: arbiter.Use(w[0] - '0'), Primary: w[1] == '1'}
			}
		}
	}
	for _, m := range u.Mirrors {
		switch report := reports[m.Name]; {
		case m.contact != met:
			m.Peer = report
		case report.Use == arbiter.Unused:
			m.contact = compared
		}
	}
}

// PeerGone ends the advantage that a peer has from being Primary, unless this node has already given way to it.
func (u *Uses) PeerGone() {
	for _, m := range u.Mirrors {
		m.Peer.Primary = m.Peer.Primary && m.standing == gaveWay
	}
}

// NextWrite returns the records if they must be written now. Written must follow.
func (u *Uses) NextWrite(now time.Time) (model.CopyRecords, bool) {
	records := model.CopyRecords{}
	for _, m := range u.Mirrors {
		if m.Stale() {
			records[m.Name] = arbiter.Stale
		} else if m.Own.Use > arbiter.Unused {
			records[m.Name] = m.Own.Use.Record()
		}
	}
	if u.writing != nil || now.Before(u.retryAt) || !u.Unwritten() && maps.Equal(records, u.stored) {
		return nil, false
	}
	return u.begin(records), true
}
