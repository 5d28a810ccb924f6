package drbdmeta

import (
	"fmt"

	"example.org/classicha.git/drbdd/metadata"
	"example.org/classicha.git/drbdd/metadata/mdio"
	"example.org/classicha.git/drbdd/metadata/v09"
)

// takePeers reads the argument of create-md for v09.
func (t *tool) takePeers() int {
	if !t.hasArg {
		return t.fail(20, fmt.Sprintf("USAGE: %s MINOR v09 ... create-md MAX_PEERS\n\n  MAX_PEERS argument missing", progName))
	}
	peers, code := t.number(t.arg, 1)
	if code != 0 {
		return code
	}
	t.shape = v09.Shape{Peers: uint32(min(peers, v09.MaxPeers+1)), BytesPerBit: metadata.BlockSize}
	if t.shape.Check() != nil {
		return t.fail(20, fmt.Sprintf("MAX_PEERS argument not in allowed range 1 .. %d.", v09.MaxPeers))
	}
	return 0
}

// createNine makes metadata of format v09, or converts that of v08.
func (t *tool) createNine() int {
	shape := t.shape
	l, err := shape.Layout(t.index, t.dev.size, t.opt.ring)
	if code := t.misplaced(err); code != 0 {
		return code
	}
	found, code := t.findFlavour(l)
	if code != 0 {
		return code
	}
	convert, code := t.askExisting(found)
	if code != 0 {
		return code
	}
	if convert {
		if shape.Peers != 1 {
			_, _ = fmt.Fprintf(t.out, "Warning: setting max_peers to 1 instead of %d\n\n", shape.Peers)
		}
		return t.toNine(found.v08)
	}
	t.sayLayout(l)
	if code := t.checkData(l); code != 0 {
		return code
	}
	t.store = found.v08
	if code := t.withdraw(); code != 0 {
		return code
	}
	t.store = nil
	if code := t.initialize(&mdio.Store{Dev: t.dev, Layout: l}, shape.Bytes(uint64(t.dev.size/metadata.SectorSize))); code != 0 {
		return code
	}
	t.nine = mdio.NewNine(t.dev, l)
	return t.writeNine(v09.Create(l, shape, t.maxBio(0)))
}

// maxBio is the option --peer-max-bio-size, or else what was there.
func (t *tool) maxBio(was uint32) uint32 {
	if t.opt.maxBio != nil {
		return uint32(*t.opt.maxBio)
	}
	return was
}

func (t *tool) writeNine(sb v09.Superblock) int {
	_, _ = fmt.Fprintln(t.out, "Writing meta data...")
	t.dev.where = inSuperWrite
	if err := t.nine.WriteSuper(sb); err != nil {
		return t.fail(10, errText(err))
	}
	return t.created()
}

// mayConvert tells why metadata cannot change its format now.
func (t *tool) mayConvert(ring metadata.Ring) int {
	switch {
	case t.dev.shared:
		return t.fail(20, t.device+" was not changed: another program has it open.")
	case t.opt.ringGiven && t.opt.ring != ring:
		return t.fail(30, t.device+" was not changed: a conversion cannot change the stripes of the activity log; remove the --al-stripe* options.")
	}
	return 0
}

// fromNine converts metadata of DRBD 9. The original takes the bitmap of node-id 0 for that of the peer, leaves the
// bitmaps of several peers as they are, and forgets most flags of the peer.
func (t *tool) fromNine(n *mdio.Nine) int {
	if code := t.mayConvert(n.Super.Ring()); code != 0 {
		return code
	}
	to, err := n.AsV08(t.dev.size)
	if err != nil {
		return t.fail(10, fmt.Sprintf("%s was not changed: %v.", t.device, err))
	}
	t.sayLayout(to.Layout)
	if to.Layout.BM < n.Layout().BM {
		if code := t.checkData(to.Layout); code != 0 {
			return code
		}
	}
	if code := t.applyLog(n.ApplyAL, false); code != 0 {
		return code
	}
	to.Super.LaPeerMaxBioSize = t.maxBio(to.Super.LaPeerMaxBioSize)
	_, _ = fmt.Fprintln(t.out, "Writing meta data...")
	t.dev.where = inConvert
	if err := n.Become(to); err != nil {
		return t.fail(10, errText(err))
	}
	t.store = to
	return t.created()
}

// toNine converts metadata to that of DRBD 9.
func (t *tool) toNine(s *mdio.Store) int {
	if code := t.mayConvert(s.Layout.Ring); code != 0 {
		return code
	}
	if t.opt.nodeID == nil {
		return t.fail(20, t.device+" was not changed: the peer's node-id is needed. Look it up in drbd.conf and add --node-id NUMBER.")
	}
	if code := t.applyLog(s.ApplyAL, s.Super.Magic == metadata.MagicClean); code != 0 {
		return code
	}
	t.nine = s.AsNine(int(*t.opt.nodeID))
	sb := t.nine.Super
	sb.LaPeerMaxBioSize = t.maxBio(sb.LaPeerMaxBioSize)
	return t.writeNine(sb)
}
