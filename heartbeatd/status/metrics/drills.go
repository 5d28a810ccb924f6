package metrics

func (t text) drills() {
	for _, d := range t.v.Drills {
		for _, result := range []string{"passed", "incomplete", "failed", "none"} {
			t.Is("heartbeat_drill_result", d.Result == result, d.Group, d.Home, result)
		}
		if !d.Ended.IsZero() {
			t.Add("heartbeat_drill_timestamp_seconds", float64(d.Ended.Unix()), d.Group, d.Home)
			t.Add("heartbeat_drill_duration_seconds", float64(d.TookMS)/1000, d.Group, d.Home)
		}
	}
}
