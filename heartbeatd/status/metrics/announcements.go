package metrics

import "example.org/classicha.git/heartbeatd/network/announce"

func (t text) announcements() {
	for _, a := range t.v.Announcements {
		t.Is("heartbeat_announced", a.State == announce.StateAnnounced, a.Subject, a.Method, a.Group)
		read := 0.0
		if !a.LastRead.IsZero() {
			read = float64(a.LastRead.Unix())
		}
		t.Add("heartbeat_announce_read_timestamp_seconds", read, a.Subject, a.Method, a.Group)
	}
}
