package proofs

import (
	"context"
	"sync"
	"time"

	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/daemon/internal/evidence"
	"example.org/classicha.git/heartbeatd/daemon/internal/loop"
	"example.org/classicha.git/heartbeatd/node/ctl"
)

// certificatesLimit leaves time for the reply within the limit of the control socket.
const certificatesLimit = 8 * time.Second

// Certificates asks the ports of the groups that run on this node now. It must be called outside the loop.
func (s *Prober) Certificates(ctx context.Context, v cluster.View) []*ctl.GroupCertificates {
	ctx, cancel := context.WithTimeout(ctx, certificatesLimit)
	defer cancel()
	host := loop.Query(ctx, s.Loop, func() *evidence.Host { return s.host })
	list := []*ctl.GroupCertificates{}
	var probes sync.WaitGroup
	for i, g := range v.Groups {
		if host != nil && g.Owner == v.Node && g.State == "running" {
			found := &ctl.GroupCertificates{Group: g.Label()}
			list = append(list, found)
			probes.Go(func() { found.Certificates = host.CertificatesNow(ctx, i) })
		}
	}
	probes.Wait()
	return list
}
