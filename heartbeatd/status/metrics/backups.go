package metrics

func (t text) backups() {
	for _, b := range t.v.Backups {
		t.Is("heartbeat_backup_running", b.Running, b.Group, b.Home)
		t.Add("heartbeat_backup_last_success_timestamp_seconds", float64(max(b.LastGood.Unix(), 0)), b.Group, b.Home)
		if !b.LastGood.IsZero() {
			t.Add("heartbeat_backup_duration_seconds", float64(b.TookMS)/1000, b.Group, b.Home)
		}
	}
}
