package metrics

import "example.org/classicha.git/heartbeatd/cluster"

func (t text) proofs(g cluster.GroupView) {
	for _, p := range g.Proofs {
		for _, fs := range p.Space {
			t.Add("heartbeat_filesystem_used_bytes", float64(fs.Used), g.Key, g.Label(), fs.Mount)
			t.Add("heartbeat_filesystem_available_bytes", float64(fs.Available), g.Key, g.Label(), fs.Mount)
		}
		if !p.CertificateUntil.IsZero() {
			t.Add("heartbeat_certificate_expiry_timestamp_seconds", float64(p.CertificateUntil.Unix()), g.Key, g.Label())
		}
	}
}
