package backend

import (
	"context"
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"time"

	"github.com/miekg/dns"

	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/heartbeatd/config/secretfile"
	"example.org/classicha.git/heartbeatd/config/tsigkey"
	"example.org/classicha.git/heartbeatd/network/announce"
)

// tsigFudge is the difference between the clocks, in seconds, that RFC 8945 recommends to accept.
const tsigFudge = 300

// DNS is the address record of a name, changed by dynamic updates (RFC 2136). Queries are signed too, so that the standby's
// read finds a key that the server no longer accepts, and is answered from the same view as an update.
type DNS struct {
	config.Announcement
	Node  string                // this node
	Peers []string              // the other nodes
	All   []config.Announcement // those of haext.cf, one of which may manage the other address family
}

func (d *DNS) String() string { return "the name server " + d.Server.Addr().String() }

// Get asks the primary server for the record. One with another TTL is wrong too, because it would delay the next failover.
func (d *DNS) Get(ctx context.Context) (announce.Reading, error) {
	own, err := d.ownAddresses()
	if err != nil {
		return announce.Reading{}, err
	}
	reply, err := d.query(ctx, d.Name, d.recordType())
	if err != nil {
		return announce.Reading{}, err
	}
	var found []netip.Addr
	ttl := d.TTL
	for _, record := range reply.Answer {
		var ip []byte
		switch record := record.(type) {
		case *dns.A:
			ip = record.A.To4()
		case *dns.AAAA:
			ip = record.AAAA
		case *dns.DNAME:
			return announce.Reading{}, fmt.Errorf("%s is below a DNAME and cannot have an address; announce a name in %s", d.Name, record.Target)
		case *dns.CNAME:
			return d.readAlias(ctx, record)
		}
		if address, ok := netip.AddrFromSlice(ip); ok {
			found, ttl = append(found, address), record.Header().Ttl
		}
	}
	slices.SortFunc(found, netip.Addr.Compare)
	switch {
	case !slices.Equal(found, own):
		return announce.Reading{Target: d.describe(found, own)}, nil
	case ttl != d.TTL:
		return announce.Reading{Target: fmt.Sprintf("%s with a TTL of %d s", d.Node, ttl)}, nil
	}
	return announce.Reading{Here: true, Warning: d.otherFamily(ctx)}, nil
}

// readAlias tells a CNAME record from an answer that the server has made from a wildcard, which does not prevent an
// update. Wildcards do not apply to the prerequisites of an update (RFC 2136, 1.1.3), and this update changes nothing.
func (d *DNS) readAlias(ctx context.Context, alias *dns.CNAME) (announce.Reading, error) {
	zone, err := d.zone(ctx)
	if err != nil {
		return announce.Reading{}, err
	}
	probe := new(dns.Msg).SetUpdate(zone)
	probe.RRsetNotUsed([]dns.RR{alias})
	if reply, err := d.exchange(ctx, probe); err == nil && reply.Rcode == dns.RcodeYXRrset {
		return announce.Reading{}, fmt.Errorf("%s is a CNAME and cannot have an address; delete that record, or announce another name", d.Name)
	}
	// If the probe has failed, Set finds the cause. A server ignores an address for a name that has a CNAME (3.4.2.2).
	return announce.Reading{Target: strings.TrimSuffix(alias.Target, ".")}, nil
}

// otherFamily returns a warning if the name has an address of the other family that no line manages.
func (d *DNS) otherFamily(ctx context.Context) string {
	if slices.ContainsFunc(d.All, func(a config.Announcement) bool {
		return a.Method == config.AnnounceDNS && dns.CanonicalName(a.Name) == dns.CanonicalName(d.Name) && a.Address.Is4() != d.Address.Is4()
	}) {
		return ""
	}
	other := dns.TypeA
	if d.Address.Is4() {
		other = dns.TypeAAAA
	}
	reply, err := d.query(ctx, d.Name, other)
	switch {
	case err != nil:
		return fmt.Sprintf("it is unknown whether the name also has an %v record: %v", dns.Type(other), err)
	case hasType(reply.Answer, other):
		return fmt.Sprintf("the name also has an %v record, which does not follow a failover; add announce lines for that address family, or delete the record", dns.Type(other))
	}
	return ""
}

func hasType(records []dns.RR, recordType uint16) bool {
	return slices.ContainsFunc(records, func(r dns.RR) bool { return r.Header().Rrtype == recordType })
}

// Set replaces all addresses of the name's family in one update, so that the name always resolves.
func (d *DNS) Set(ctx context.Context) error {
	own, err := d.ownAddresses()
	if err != nil {
		return err
	}
	zone, err := d.zone(ctx)
	if err != nil {
		return err
	}
	header := dns.RR_Header{Name: dns.Fqdn(d.Name), Rrtype: d.recordType(), Class: dns.ClassINET, Ttl: d.TTL}
	var records []dns.RR
	for _, ip := range own {
		if ip.Is4() {
			records = append(records, &dns.A{Hdr: header, A: ip.AsSlice()})
		} else {
			records = append(records, &dns.AAAA{Hdr: header, AAAA: ip.AsSlice()})
		}
	}
	update := new(dns.Msg).SetUpdate(zone)
	update.RemoveRRset(records[:1])
	update.Insert(records)
	reply, err := d.exchange(ctx, update)
	switch {
	case err != nil:
		return err
	case reply.Rcode == dns.RcodeRefused:
		// An update-policy judges each record, so it has nothing against an empty update.
		if empty, err := d.exchange(ctx, new(dns.Msg).SetUpdate(zone)); err == nil && empty.Rcode == dns.RcodeRefused {
			return fmt.Errorf("%v refuses all updates of zone %s: if the zone is frozen, run rndc thaw; otherwise allow the key to update it", d, strings.TrimSuffix(zone, "."))
		}
		return fmt.Errorf("%v refuses the update; allow the key to change %s in the zone's update-policy", d, d.Name)
	case reply.Rcode != dns.RcodeSuccess:
		return fmt.Errorf("%v answers the update of zone %s with %s", d, zone, dns.RcodeToString[reply.Rcode])
	}
	return nil
}

func (d *DNS) recordType() uint16 {
	if d.Address.Is4() {
		return dns.TypeA
	}
	return dns.TypeAAAA
}

// ownAddresses returns the sorted addresses that the name must have while this node is active.
func (d *DNS) ownAddresses() (own []netip.Addr, err error) {
	for _, t := range d.Targets {
		isOwn := t.Node == d.Node || t.Node == "" && t.VirtualIP
		if t.Node == "" && !isOwn {
			nic, err := interfaceWith(t.Address)
			if err != nil {
				return nil, err
			}
			isOwn = nic != nil
		}
		if isOwn {
			own = append(own, t.Address)
		}
	}
	if len(own) == 0 {
		return nil, fmt.Errorf("no announce line for this name has an address of %s; add one to haext.cf", d.Node)
	}
	slices.SortFunc(own, netip.Addr.Compare)
	return own, nil
}

// describe names the nodes that have the addresses, where the lines show that.
func (d *DNS) describe(found, own []netip.Addr) string {
	names := make([]string, len(found))
	for i, ip := range found {
		line := slices.IndexFunc(d.Targets, func(t config.AnnounceTarget) bool { return t.Address == ip })
		switch {
		case line < 0 || slices.Contains(own, ip):
			names[i] = ip.String()
		case d.Targets[line].Node != "":
			names[i] = d.Targets[line].Node
		case len(d.Peers) == 1:
			names[i] = d.Peers[0]
		default:
			names[i] = ip.String()
		}
	}
	return strings.Join(names, " and ")
}

// zone returns the zone of the name. Unless the name is the zone's apex, the SOA record is in the authority section.
func (d *DNS) zone(ctx context.Context) (string, error) {
	if d.Zone != "" {
		return dns.Fqdn(d.Zone), nil
	}
	for _, label := range dns.Split(d.Name) {
		reply, err := d.query(ctx, d.Name[label:], dns.TypeSOA)
		if err != nil {
			return "", err
		}
		if hasType(reply.Answer, dns.TypeCNAME) { // The rest is about the alias's target. An alias is in the zone of its parent.
			continue
		}
		for _, record := range slices.Concat(reply.Answer, reply.Ns) {
			if soa, ok := record.(*dns.SOA); ok {
				return soa.Hdr.Name, nil
			}
		}
		break
	}
	return "", fmt.Errorf("%v does not say which zone has %s; add zone= to the announce line", d, d.Name)
}

func (d *DNS) query(ctx context.Context, name string, recordType uint16) (*dns.Msg, error) {
	question := new(dns.Msg).SetQuestion(dns.Fqdn(name), recordType)
	question.RecursionDesired = false
	reply, err := d.exchange(ctx, question)
	switch {
	case err != nil:
		return nil, err
	case reply.Rcode != dns.RcodeSuccess && reply.Rcode != dns.RcodeNameError:
		return nil, fmt.Errorf("%v answers the query with %s; server= must be the primary server of the zone", d, dns.RcodeToString[reply.Rcode])
	case !reply.Authoritative:
		return nil, fmt.Errorf("%v is not authoritative for the name; server= must be the primary server of the zone", d)
	}
	return reply, nil
}

// exchange sends a signed message over TCP and returns the verified reply. It reads the key each time, so that a new key
// needs no reload.
func (d *DNS) exchange(ctx context.Context, m *dns.Msg) (*dns.Msg, error) {
	data, err := secretfile.Read(d.KeyFile)
	if err != nil {
		return nil, err
	}
	key, err := tsigkey.Parse(data)
	if err != nil {
		return nil, fmt.Errorf("the key file %s is not valid: %w", d.KeyFile, err)
	}
	client := dns.Client{Net: "tcp", Timeout: d.Timeout, TsigSecret: map[string]string{key.Name: key.Secret}}
	conn, err := client.DialContext(ctx, d.Server.String())
	if err != nil {
		return nil, fmt.Errorf("%v cannot be reached: %w", d, withoutPorts(err))
	}
	abort := func() {
		// Without this, the kernel would go on retransmitting an update, and deliver it when a partition heals.
		if tcp, ok := conn.Conn.(interface{ SetLinger(int) error }); ok {
			_ = tcp.SetLinger(0)
		}
		_ = conn.Close()
	}
	defer abort()
	defer context.AfterFunc(ctx, abort)()
	m.SetTsig(key.Name, key.Algorithm, tsigFudge, time.Now().Unix())
	reply, _, err := client.ExchangeWithConnContext(ctx, m, conn)
	var signature *dns.TSIG
	if reply != nil {
		signature = reply.IsTsig()
	}
	switch {
	case signature != nil && signature.Error == dns.RcodeBadTime, errors.Is(err, dns.ErrTime):
		return nil, fmt.Errorf("the clocks of this node and of %v differ by more than %d s", d, tsigFudge)
	case signature != nil && signature.Error != dns.RcodeSuccess:
		return nil, fmt.Errorf("%v rejects the key in %s (%s); copy the key from the server again", d, d.KeyFile, dns.RcodeToString[int(signature.Error)])
	case signature != nil && reply.Rcode == dns.RcodeNotAuth: // The library does not verify such a reply.
		return nil, fmt.Errorf("%v is not authoritative for the zone; check server= and zone=", d)
	case err != nil:
		return nil, fmt.Errorf("%v sends no valid answer: %w", d, withoutPorts(err))
	case signature == nil:
		return nil, fmt.Errorf("%v sends an answer without a signature (%s)", d, dns.RcodeToString[reply.Rcode])
	}
	return reply, nil
}
