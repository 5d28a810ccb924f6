package synhold

import (
	"fmt"
	"net/netip"
	"os"
	"sync/atomic"
	"time"

	"github.com/google/nftables"
	"github.com/google/nftables/binaryutil"
	"github.com/google/nftables/expr"
	"github.com/mdlayher/netlink"
	"golang.org/x/sys/unix"
)

// filter selects the TCP segments that a table drops.
type filter struct {
	hook       *nftables.ChainHook
	device     expr.MetaKey // The loopback device is exempt.
	ipv4, ipv6 uint32       // The virtual IP is at this offset of the header.
	flags      byte         // Of SYN, RST and ACK, exactly these are set.
	more       []expr.Any
}

const (
	flagSYN = 0x02
	flagRST = 0x04
	flagACK = 0x10
)

var (
	attempts = filter{hook: nftables.ChainHookPrerouting, device: expr.MetaKeyIIF, ipv4: 16, ipv6: 24, flags: flagSYN}
	// A reset that answers a SYN has the sequence number 0 (RFC 9293, 3.10.7.1).
	refusals = filter{hook: nftables.ChainHookOutput, device: expr.MetaKeyOIF, ipv4: 12, ipv6: 8, flags: flagRST | flagACK,
		more: []expr.Any{load(expr.PayloadBaseTransportHeader, 4, 4), equals(0, 0, 0, 0)}}
)

func load(base expr.PayloadBase, offset, size uint32) expr.Any {
	return &expr.Payload{DestRegister: 1, Base: base, Offset: offset, Len: size}
}

func meta(key expr.MetaKey) expr.Any { return &expr.Meta{Key: key, Register: 1} }
func equals(data ...byte) expr.Any   { return &expr.Cmp{Op: expr.CmpOpEq, Register: 1, Data: data} }

var tableCount atomic.Uint64

// install drops the segments of ips until the result is closed, the process ends, or the time is over.
func (f filter) install(ips []netip.Addr, limit time.Duration) (*nftables.Conn, error) {
	table := &nftables.Table{Family: nftables.TableFamilyINet, Name: fmt.Sprintf("heartbeatd_hold_%d_%d", os.Getpid(), tableCount.Add(1))}
	var socket *netlink.Conn
	conn, err := nftables.New(nftables.AsLasting(), nftables.WithSockOptions(func(c *netlink.Conn) error { socket = c; return nil }))
	if err != nil {
		return nil, err
	}
	_ = socket.SetDeadline(time.Now().Add(limit))
	if err = createOwned(socket, table); err == nil {
		err = f.fill(conn, table, ips, limit)
	}
	if err != nil {
		_ = conn.CloseLasting()
		return nil, err
	}
	return conn, nil
}

// createOwned creates a table that "nft flush ruleset" leaves alone, and that ends with its socket. That needs Linux 5.12,
// and a flag that the library cannot set.
func createOwned(socket *netlink.Conn, table *nftables.Table) error {
	const flagOwner = 2
	attributes, err := netlink.MarshalAttributes([]netlink.Attribute{
		{Type: unix.NFTA_TABLE_NAME, Data: []byte(table.Name + "\x00")},
		{Type: unix.NFTA_TABLE_FLAGS, Data: binaryutil.BigEndian.PutUint32(flagOwner)},
	})
	if err != nil {
		return err
	}
	batch := []byte{0, 0, 0, unix.NFNL_SUBSYS_NFTABLES}
	_, err = socket.SendMessages([]netlink.Message{
		{Header: netlink.Header{Type: unix.NFNL_MSG_BATCH_BEGIN, Flags: netlink.Request}, Data: batch},
		{Header: netlink.Header{Type: unix.NFNL_SUBSYS_NFTABLES<<8 | unix.NFT_MSG_NEWTABLE, Flags: netlink.Request | netlink.Acknowledge | netlink.Create},
			Data: append([]byte{byte(table.Family), 0, 0, 0}, attributes...)},
		{Header: netlink.Header{Type: unix.NFNL_MSG_BATCH_END, Flags: netlink.Request}, Data: batch},
	})
	if err == nil {
		_, err = socket.Receive()
	}
	return err
}

// fill puts the rules before connection tracking and NAT, so that they also cover the published ports of containers.
func (f filter) fill(conn *nftables.Conn, table *nftables.Table, ips []netip.Addr, limit time.Duration) error {
	const loopback, flagsOffset = 1, 13
	chain := conn.AddChain(&nftables.Chain{Table: table, Name: "hold", Type: nftables.ChainTypeFilter, Hooknum: f.hook, Priority: nftables.ChainPriorityRaw})
	for _, family := range []struct {
		number byte
		key    nftables.SetDatatype
		offset uint32
	}{{unix.NFPROTO_IPV4, nftables.TypeIPAddr, f.ipv4}, {unix.NFPROTO_IPV6, nftables.TypeIP6Addr, f.ipv6}} {
		var elements []nftables.SetElement
		for _, ip := range ips {
			if key := ip.AsSlice(); len(key) == int(family.key.Bytes) {
				elements = append(elements, nftables.SetElement{Key: key})
			}
		}
		set := &nftables.Set{Table: table, ID: uint32(family.number), Name: "held_" + family.key.Name, KeyType: family.key, HasTimeout: true, Timeout: limit}
		if err := conn.AddSet(set, elements); err != nil {
			return err
		}
		match := append([]expr.Any{
			meta(f.device), &expr.Cmp{Op: expr.CmpOpNeq, Register: 1, Data: binaryutil.NativeEndian.PutUint32(loopback)},
			meta(expr.MetaKeyL4PROTO), equals(unix.IPPROTO_TCP),
			load(expr.PayloadBaseTransportHeader, flagsOffset, 1),
			&expr.Bitwise{SourceRegister: 1, DestRegister: 1, Len: 1, Mask: []byte{flagSYN | flagRST | flagACK}, Xor: []byte{0}}, equals(f.flags),
			meta(expr.MetaKeyNFPROTO), equals(family.number),
			load(expr.PayloadBaseNetworkHeader, family.offset, family.key.Bytes), &expr.Lookup{SourceRegister: 1, SetName: set.Name, SetID: set.ID},
		}, f.more...)
		conn.AddRule(&nftables.Rule{Table: table, Chain: chain, Exprs: append(match, &expr.Verdict{Kind: expr.VerdictDrop})})
	}
	return conn.Flush()
}
