package wire

import (
	"cmp"
	"encoding/binary"
	"fmt"
	"strings"
)

// Versions that we speak, and the one assumed before the feature handshake.
const (
	MinVersion   = 86
	MaxVersion   = 101
	FirstVersion = 80
	SocketBuffer = 4096 // a packet without data fits, header included
	maxDigest    = 64   // bytes of the longest digest
	maxSector    = 1 << 51
	maxAlgName   = 64 // bytes of an algorithm's name, NUL included
	maxChallenge = 128
)

// Feature is a set of the flags of the feature handshake (section 4).
type Feature uint32

// Features.
const (
	FeatTrim       Feature = 1
	FeatThinResync Feature = 2
	FeatWSame      Feature = 4
	FeatWZeroes    Feature = 8
	AllFeatures            = FeatTrim | FeatThinResync | FeatWSame | FeatWZeroes
)

// String is the end of the kernel's line: "0xf TRIM THIN_RESYNC WRITE_SAME WRITE_ZEROES".
func (f Feature) String() string {
	var b strings.Builder
	fmt.Fprintf(&b, "0x%x", uint32(f))
	for i, n := range []string{" TRIM", " THIN_RESYNC", " WRITE_SAME", " WRITE_ZEROES"} {
		if f&(1<<i) != 0 {
			b.WriteString(n)
		}
	}
	if f&AllFeatures == 0 {
		b.WriteString(" none")
	}
	return b.String()
}

// Dialect is what two nodes agreed on, as far as it decides what packets look like.
type Dialect struct {
	Version  int
	Features Feature
	// Nine tells that the peer is a DRBD 9 that speaks an older version with us: see
	// StateReq.ToNine.
	Nine bool
	// Ordered tells that both sides have announced Features.Ordered.
	Ordered bool
	// Confirms says that both sides have announced Features.Confirms.
	Confirms bool
	// Wide says that both sides have announced Features.Wide.
	Wide bool
	// Digest is the number of bytes of the data-integrity digest in this direction,
	// 0 = none.
	Digest int
}

// Initial is the dialect before the feature handshake.
var Initial = Dialect{Version: FirstVersion}

// Agree computes the dialect from our own and the peer's announcement. The error
// has the text that the kernel logs before it gives up. It also refuses a drbdd that lacks one of our extensions.
func Agree(own, peer Features) (Dialect, error) {
	peer.Max = cmp.Or(peer.Max, peer.Min)
	if own.Max < peer.Min || own.Min > peer.Max {
		return Dialect{}, errorf(Incompatible, CmdFeatures,
			"incompatible DRBD dialects: I support %d-%d, peer supports %d-%d", own.Min, own.Max, peer.Min, peer.Max)
	}
	if peer.Ordered && (!peer.Confirms || !peer.Images) {
		return Dialect{}, errorf(Incompatible, CmdFeatures, "the peer's drbdd is too old; upgrade it to 0.6.0 first")
	}
	return Dialect{
		Version: int(min(own.Max, peer.Max)), Features: own.Flags & peer.Flags,
		Nine: peer.Max > MaxVersion, Ordered: own.Ordered && peer.Ordered, Confirms: own.Confirms && peer.Confirms,
		Wide: own.Wide && peer.Wide,
	}, nil
}

// AcksBeforeFlush reports whether the peer may send P_BARRIER_ACK before it has flushed its disk. The DRBD of mainline
// Linux does, and the handshake does not distinguish it from LINBIT's 8.4, which flushes first as DRBD 9 and drbdd do.
func (d Dialect) AcksBeforeFlush() bool { return !d.Ordered && !d.Nine }

// HeaderSize is the number of bytes of an ordinary header.
func (d Dialect) HeaderSize() int {
	if d.Version >= 100 {
		return header100
	}
	return header80
}

// MaxData is the largest payload of P_DATA in bytes.
func (d Dialect) MaxData() int {
	switch {
	case d.Version <= 94:
		return 32 << 10
	case d.Version < 100:
		return 128 << 10
	}
	return 1 << 20
}

// MaxAffected is the largest range of P_TRIM, P_ZEROES and P_WSAME in bytes.
func (d Dialect) MaxAffected() int {
	if d.Features&FeatWSame != 0 {
		return 128 << 20
	}
	return 4 << 20
}

// BitmapRoom is the number of bytes of bitmap in one packet.
func (d Dialect) BitmapRoom() int { return SocketBuffer - d.HeaderSize() }

const featuresSize = 72

// orderedMark ends the packet of a node that announces Features.Ordered.
// DRBD reserves these bytes; 8.4 sends zeroes there and takes the mark.
const orderedMark = "drbdd:o1"

// confirmsMark precedes orderedMark in the packet of a node that announces Features.Confirms.
const (
	confirmsMark   = "drbdd:c1"
	confirmsOffset = featuresSize - len(orderedMark) - len(confirmsMark)
)

// imagesMark precedes confirmsMark in the packet of a node that announces Features.Images.
const (
	imagesMark   = "drbdd:i1"
	imagesOffset = confirmsOffset - len(imagesMark)
)

// tlsMark precedes imagesMark in the packet of a node that announces Features.TLS.
const (
	tlsMark   = "drbdd:t1"
	tlsOffset = imagesOffset - len(tlsMark)
)

// wideMark precedes tlsMark in the packet of a node that announces Features.Wide.
const (
	wideMark   = "drbdd:w1"
	wideOffset = tlsOffset - len(wideMark)
)

// Features is P_CONNECTION_FEATURES. Its reserved fields are zero when sent and
// ignored when received, but for the marks.
type Features struct {
	Min, Max uint32 // protocol versions
	Flags    Feature
	// Ordered: the node writes what overlaps in the order in which it came, also within an epoch.
	Ordered bool
	// Confirms says that the node understands CmdConfirm.
	Confirms bool
	// Images says that the node recognizes an image of the other node's disk, or of a replaced disk.
	Images bool
	// TLS says that the node starts TLS after this packet if its peer offers that too.
	TLS bool
	// Wide says that the node verifies many blocks with one request, and scrubs many chunks at the same time.
	Wide bool
}

// OwnFeatures is our announcement with those flags.
func OwnFeatures(f Feature) Features {
	return Features{Min: MinVersion, Max: MaxVersion, Flags: f, Ordered: true, Confirms: true, Images: true, Wide: true}
}

// Append appends the 72 bytes.
func (f Features) Append(b []byte) []byte {
	be := binary.BigEndian
	b = be.AppendUint32(b, f.Min)
	b = be.AppendUint32(b, uint32(f.Flags))
	b = be.AppendUint32(b, f.Max)
	b = append(b, make([]byte, featuresSize-12)...)
	if f.Ordered {
		copy(b[len(b)-len(orderedMark):], orderedMark)
	}
	if f.Confirms {
		copy(b[len(b)-featuresSize+confirmsOffset:], confirmsMark)
	}
	if f.Images {
		copy(b[len(b)-featuresSize+imagesOffset:], imagesMark)
	}
	if f.TLS {
		copy(b[len(b)-featuresSize+tlsOffset:], tlsMark)
	}
	if f.Wide {
		copy(b[len(b)-featuresSize+wideOffset:], wideMark)
	}
	return b
}

// ParseFeatures reads the 72 bytes.
func ParseFeatures(_ Dialect, b []byte) (Features, error) {
	if len(b) != featuresSize {
		return Features{}, wrongSize(CmdFeatures, featuresSize, len(b))
	}
	be := binary.BigEndian
	ordered := string(b[featuresSize-len(orderedMark):]) == orderedMark
	confirms := string(b[confirmsOffset:][:len(confirmsMark)]) == confirmsMark
	images := string(b[imagesOffset:][:len(imagesMark)]) == imagesMark
	return Features{Min: be.Uint32(b), Flags: Feature(be.Uint32(b[4:])), Max: be.Uint32(b[8:]), Ordered: ordered, Confirms: confirms, Images: images,
		TLS: string(b[tlsOffset:][:len(tlsMark)]) == tlsMark, Wide: string(b[wideOffset:][:len(wideMark)]) == wideMark}, nil
}

func (f Features) String() string {
	return fmt.Sprintf("min=%d max=%d features=0x%x", f.Min, f.Max, uint32(f.Flags))
}

// digests has the size in bytes of the digests that data-integrity-alg, csums-alg
// and verify-alg may name.
var digests = map[string]int{
	"crc32c": 4, "md5": 16, "sha1": 20, "sha224": 28, "sha256": 32, "sha384": 48, "sha512": 64,
}

// DigestSize returns the bytes of a digest by the kernel's name of the algorithm;
// the empty name has none. ok is false for a name that is not known.
func DigestSize(alg string) (size int, ok bool) {
	if alg == "" {
		return 0, true
	}
	size, ok = digests[alg]
	return size, ok
}
