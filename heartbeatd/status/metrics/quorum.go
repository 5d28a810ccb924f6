package metrics

// quorum has samples where a node may have to stop without the others. The types of votes are those of corosync-quorumtool.
func (t text) quorum() {
	q := t.v.Quorum
	if q == nil {
		return
	}
	t.Is("ha_cluster_corosync_quorate", q.Have)
	for _, x := range []struct {
		kind  string
		votes int
	}{{"expected_votes", q.Expected}, {"highest_expected", q.Expected}, {"total_votes", q.Votes}, {"quorum", q.Expected/2 + 1}} {
		t.Add("ha_cluster_corosync_quorum_votes", float64(x.votes), x.kind)
	}
	if q.Witness != nil {
		t.Is("heartbeat_witness_up", q.Witness.Status == "up")
	}
}
