package status

import (
	"strconv"

	"example.org/classicha.git/drbdd/control"
)

// snapshots shows the store, if there is one, in continuation lines of the resource.
func (p *statusPrinter) snapshots() {
	s := p.r.Snapshots
	if s == nil {
		return
	}
	p.field(4, "snapshot-store", string(s.State))
	p.field(4, "snapshots", strconv.Itoa(s.Count))
	p.field(4, "store-used", strconv.FormatInt(s.Used*100/max(s.Size, 1), 10)+"%")
	p.newline()
	if s.Problem != "" {
		p.field(4, "snapshot-problem", strconv.Quote(s.Problem))
		p.newline()
	}
}

func (j *jsonWriter) snapshots(s *control.SnapshotStore) {
	if s == nil {
		return
	}
	j.open("snapshot-store", '{')
	j.str("state", string(s.State))
	j.count("snapshots", s.Count)
	j.count("size", s.Size>>10)
	j.count("used", s.Used>>10)
	if s.Problem != "" {
		j.str("problem", s.Problem)
	}
	j.close('}')
}

func (m metricsWriter) snapshots(resource string, s *control.SnapshotStore) {
	if s == nil {
		return
	}
	m.Is("drbd_snapshot_store_problem", s.Problem != "", resource)
	m.Add("drbd_snapshot_store_size_bytes", float64(s.Size), resource)
	m.Add("drbd_snapshot_store_used_bytes", float64(s.Used), resource)
	m.Add("drbd_snapshots", float64(s.Count), resource)
	m.Add("drbd_snapshots_dropped_total", float64(s.Dropped), resource)
	if s.Count > 0 {
		m.Add("drbd_snapshot_newest_timestamp_seconds", float64(s.Newest.Unix()), resource)
	}
}
