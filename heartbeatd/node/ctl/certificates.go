package ctl

import (
	"context"

	"example.org/classicha.git/heartbeatd/status/proof"
)

// GroupCertificates is what the TLS ports of a group present.
type GroupCertificates struct {
	Group string // This is its label.
	proof.Certificates
}

// Certificates has the daemon ask the ports of the groups that run on its node.
func Certificates(ctx context.Context, socket string) (list []GroupCertificates, err error) {
	err = Do(ctx, socket, &list, "certificates")
	return list, err
}
