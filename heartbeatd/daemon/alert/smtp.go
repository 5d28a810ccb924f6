package alert

import (
	"cmp"
	"context"
	"crypto/tls"
	"fmt"
	"io"
	"net"
	"net/smtp"
	"slices"
	"strings"
	"time"

	"example.org/classicha.git/heartbeatd/catalog/services"
	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/internal/pace"
)

// This file sends mail without sendmail. On a node that does not run the mail server, sendmail writes into a queue
// that nothing reads and that the next mount hides, and still exits with 0.

const (
	dialLimit  = 3 * time.Second
	ownerEvery = 200 * time.Millisecond
)

// MailGroup is the group that contains the mail server behind sendmail, or its queue.
type MailGroup struct {
	group config.Group
	view  func() *cluster.View
	addrs []string // These are its virtual IPs, and then the addresses of the heartbeat links.
	nodes []string
	port  string
}

// FindMailGroup returns nil if each node has a mail server of its own. view returns nil while the status is unknown.
func FindMailGroup(c *config.Config, view func() *cluster.View) *MailGroup {
	if c.HA == nil || c.Resources == nil {
		return nil
	}
	i := slices.IndexFunc(c.Resources.Groups, func(g config.Group) bool { return slices.ContainsFunc(g.Resources, servesSendmail) })
	if i < 0 {
		return nil
	}
	m := &MailGroup{group: c.Resources.Groups[i], view: view, nodes: c.HA.Nodes, port: config.SMTPPort}
	for _, s := range m.group.Specs() {
		if s.VIP.IP.IsValid() {
			m.addrs = append(m.addrs, s.VIP.IP.String())
		}
	}
	for _, link := range c.HA.Media {
		if strings.HasPrefix(link.Kind, "ucast") && link.Addr.IsValid() {
			m.addrs = append(m.addrs, link.Addr.String())
		}
	}
	return m
}

func servesSendmail(r config.Resource) bool {
	s := r.Spec()
	return services.IsMailServer(r.Raw) || services.IsMailServer(s.AgentName()) || services.HoldsMailQueue(s.FS.Dir)
}

// owners returns the live node that runs the group, or all nodes if the status is unknown.
func (m *MailGroup) owners() []string {
	v := m.view()
	if v == nil {
		return m.nodes
	}
	i := slices.IndexFunc(v.Groups, func(g cluster.GroupView) bool { return g.Key == m.group.Key && strings.EqualFold(g.Home, m.group.Home) })
	if i < 0 {
		return m.nodes
	}
	g := v.Groups[i]
	dead := slices.ContainsFunc(v.Nodes, func(n cluster.NodeView) bool { return n.Name == g.Owner && n.Status == "dead" })
	if g.State != "running" || g.Owner == "" || dead {
		return nil
	}
	return []string{g.Owner}
}

// servers returns the addresses at which a node may reach the mail server, or none if sendmail works on that node.
// It waits for the group to run, so that a failover is no failed delivery.
func (m *MailGroup) servers(ctx context.Context, node string, limit time.Duration) (list []string, err error) {
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	owners := m.owners()
	for ; len(owners) == 0; owners = m.owners() {
		if !pace.Sleep(ctx, ownerEvery) {
			return nil, fmt.Errorf("group %s has the mail server, and runs on no node; start it, or add smtp=HOST to the alert line", m.group.Label())
		}
	}
	if slices.Equal(owners, []string{node}) {
		return nil, nil
	}
	for _, host := range slices.Concat(m.addrs, owners) {
		list = append(list, net.JoinHostPort(host, m.port))
	}
	return list, nil
}

// mailBySMTP delivers an alert for a mail address, and reports whether it has tried. If not, sendmail has to.
func (r *receiver) mailBySMTP(a told) (tried bool, err error) {
	o, l := r.q.o, r.line
	if l.SMTP != "" {
		return true, r.submit([]string{l.SMTP}, a)
	}
	if o.MailGroup == nil {
		return false, nil
	}
	servers, err := o.MailGroup.servers(r.q.ctx, o.Node, o.limit)
	if len(servers) == 0 {
		return err != nil, err
	}
	if err := r.submit(servers, a); err != nil {
		return true, fmt.Errorf("let the mail server of group %s accept mail from this node, or add smtp=HOST to the alert line: %w", o.MailGroup.group.Label(), err)
	}
	return true, nil
}

// submit talks only to the first server that accepts the connection. The others are the same one, and would log the
// same refusal.
func (r *receiver) submit(servers []string, a told) (first error) {
	ctx, cancel := context.WithTimeout(r.q.ctx, r.q.o.limit)
	defer cancel()
	for _, server := range servers {
		conn, err := (&net.Dialer{Timeout: dialLimit}).DialContext(ctx, "tcp", server)
		if err != nil {
			first = cmp.Or(first, err)
			continue
		}
		if err := sendMail(ctx, conn, r.q.o.Node, r.line.Address, a); err != nil {
			return fmt.Errorf("SMTP with %s: %w", server, err)
		}
		return nil
	}
	return first
}

// sendMail closes the connection. The recipient is also the sender, because many servers refuse a bare node name as a domain.
func sendMail(ctx context.Context, conn net.Conn, node, address string, a told) error {
	defer func() { _ = conn.Close() }()
	stop := context.AfterFunc(ctx, func() { _ = conn.SetDeadline(time.Now()) })
	defer stop()
	c, err := smtp.NewClient(conn, "")
	if err != nil {
		return err
	}
	if err := c.Hello(node); err != nil {
		return err
	}
	if offered, _ := c.Extension("STARTTLS"); offered {
		// Like one mail server with another, it does not verify the certificate. That may be what the alert is about.
		if err := c.StartTLS(&tls.Config{InsecureSkipVerify: true}); err != nil { //nolint:gosec // The alternative is clear text.
			return err
		}
	}
	if err := c.Mail(address); err != nil {
		return err
	}
	if err := c.Rcpt(address); err != nil {
		return err
	}
	w, err := c.Data()
	if err != nil {
		return err
	}
	if _, err := io.WriteString(w, smtpLetter(address, node, a)); err != nil {
		return err
	}
	if err := w.Close(); err != nil {
		return err
	}
	_ = c.Quit() // The server has accepted the mail.
	return nil
}
