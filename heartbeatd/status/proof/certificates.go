package proof

import (
	"fmt"
	"time"

	"example.org/classicha.git/heartbeatd/catalog/services"
)

// This file judges the TLS certificates that the ports of a group present. They belong to no proof, because a client
// need not verify them.

const (
	certificatesEvery = time.Hour
	renewalLook       = time.Minute // This is the pause while one is a problem.
)

// Certificate is one that a port has presented, or would present after the next start.
type Certificate struct {
	Port        uint16
	Name        string
	From, Until time.Time
	File        string // This is set for the second kind.
}

// Certificates is the Result for the TLS ports of a group.
type Certificates struct {
	List   []Certificate
	Partly bool // A port has not answered.
}

func (c Certificates) judge(t *Tracker, p *Probe) (f finding) {
	var first time.Time
	if !c.Partly {
		p.until = time.Time{}
	}
	for _, cert := range c.List {
		if p.until.IsZero() || cert.Until.Before(p.until) {
			p.until = cert.Until
		}
		kind, when, at := KindExpiring, "expires on", cert.Until
		switch {
		case t.now.Before(cert.From):
			kind, when, at = KindExpired, "is valid only from", cert.From
		case t.now.After(cert.Until):
			kind, when = KindExpired, "has expired on"
		case t.now.Before(services.RenewalDue(cert.From, cert.Until)):
			continue
		}
		presents, names := fmt.Sprint("presents on port ", cert.Port), "it is issued to "+cert.Name
		switch {
		case cert.File != "" && cert.Port == 0:
			kind, presents, names = KindExpiring, "is configured with", "it is in "+cert.File+", and clients may get it"
		case cert.File != "": // Clients are still served.
			kind, presents, names = KindExpiring, fmt.Sprint("would present after a restart on port ", cert.Port), "it is in "+cert.File+", but a newer one is loaded"
		}
		if f.kind == "" || kind == KindExpired && f.kind != kind || kind == f.kind && at.Before(first) {
			first, f = at, finding{kind: kind, names: names, text: fmt.Sprintf("the TLS certificate that group %s %s %s %s UTC",
				t.groups[p.Group].Label(), presents, when, at.UTC().Format("2006-01-02 15:04"))}
		}
	}
	if f.kind == "" && c.Partly { // Nothing shows that it has been renewed.
		return p.finding
	}
	return f
}

func (c Certificates) pause(now time.Time, p *Probe) time.Duration {
	pause := certificatesEvery
	if p.finding.kind != "" {
		pause = renewalLook
	}
	for _, cert := range c.List {
		for _, at := range []time.Time{services.RenewalDue(cert.From, cert.Until), cert.Until} {
			if at.After(now) {
				pause = min(pause, at.Sub(now)+time.Second)
			}
		}
	}
	return pause
}
