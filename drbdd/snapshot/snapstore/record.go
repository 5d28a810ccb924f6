package snapstore

import (
	"fmt"
	"time"
)

// record is one change of the index (snapshot-store 5).
type record interface {
	append(b []byte) []byte
	// apply reports false if the record contradicts the index.
	apply(x *index) bool
}

const (
	typeCreate = iota + 1
	typeDelete
	typeProtect
	typeData
	typeZero
	typeSeal
	typeLastID
	typeSource // This type and the following ones need format version 2.
	typeFlags
	typeMark
	typeWarning
)

// entrySize is the size of a dataRecord and of a zeroRecord.
const entrySize = 17

type (
	createRecord struct {
		id           uint64
		time         time.Time
		name, reason string
		volumes      []Volume
	}
	deleteRecord  uint64
	protectRecord struct {
		id uint64
		on bool
	}
	// dataRecord and zeroRecord add chunks to the newest snapshot.
	dataRecord struct {
		key key
		slotRef
	}
	zeroRecord struct {
		group key
		mask  uint64
	}
	sealRecord   []byte
	lastIDRecord uint64
)

func (r createRecord) append(b []byte) []byte {
	b = be.AppendUint64(append(b, typeCreate), r.id)
	b = appendTime(b, r.time)
	b = append(append(b, byte(len(r.name))), r.name...)
	b = append(append(b, byte(len(r.reason))), r.reason...)
	b = be.AppendUint16(b, uint16(len(r.volumes)))
	for _, v := range r.volumes {
		b = be.AppendUint64(be.AppendUint16(b, uint16(v.Number)), uint64(v.Size))
	}
	return b
}

func (r deleteRecord) append(b []byte) []byte {
	return be.AppendUint64(append(b, typeDelete), uint64(r))
}

func (r protectRecord) append(b []byte) []byte {
	b = be.AppendUint64(append(b, typeProtect), r.id)
	if r.on {
		return append(b, 1)
	}
	return append(b, 0)
}

func (r dataRecord) append(b []byte) []byte {
	b = be.AppendUint64(append(b, typeData), uint64(r.key))
	return be.AppendUint32(be.AppendUint32(b, r.slot), r.sum)
}

func (r zeroRecord) append(b []byte) []byte {
	return be.AppendUint64(be.AppendUint64(append(b, typeZero), uint64(r.group)), r.mask)
}

func (r sealRecord) append(b []byte) []byte {
	return append(be.AppendUint16(append(b, typeSeal), uint16(len(r))), r...)
}

func (r lastIDRecord) append(b []byte) []byte {
	return be.AppendUint64(append(b, typeLastID), uint64(r))
}

func appendTime(b []byte, t time.Time) []byte {
	return be.AppendUint32(be.AppendUint64(b, uint64(t.Unix())), uint32(t.Nanosecond()))
}

func parseRecords(b []byte) ([]record, error) {
	var records []record
	for d := (decoder{rest: b}); len(d.rest) > 0; {
		kind := d.number(1)
		r := d.record(kind)
		if r == nil || d.short {
			return nil, fmt.Errorf("%w: a record of type %d is unknown or incomplete", ErrCorrupt, kind)
		}
		records = append(records, r)
	}
	return records, nil
}

// decoder reads fields. After the end of its input it returns zeros and sets short.
type decoder struct {
	rest  []byte
	short bool
}

func (d *decoder) record(kind uint64) record {
	switch kind {
	case typeCreate:
		r := createRecord{id: d.number(8), time: d.time()}
		r.name = string(d.take(d.number(1)))
		r.reason = string(d.take(d.number(1)))
		for n := d.number(2); n > 0 && !d.short; n-- {
			r.volumes = append(r.volumes, Volume{Number: int(d.number(2)), Size: int64(d.number(8))})
		}
		return r
	case typeDelete:
		return deleteRecord(d.number(8))
	case typeProtect:
		return protectRecord{d.number(8), d.number(1) != 0}
	case typeData:
		return dataRecord{key(d.number(8)), slotRef{uint32(d.number(4)), uint32(d.number(4))}}
	case typeZero:
		return zeroRecord{key(d.number(8)), d.number(8)}
	case typeSeal:
		return sealRecord(d.take(d.number(2)))
	case typeLastID:
		return lastIDRecord(d.number(8))
	case typeSource:
		return sourceRecord{string(d.take(d.number(1))), string(d.take(d.number(1))), d.time()}
	case typeFlags:
		return flagsRecord{d.number(8), Flags(d.number(1))}
	case typeMark:
		return markRecord{d.number(8), markKind(d.number(1)), key(d.number(8)), d.number(8)}
	case typeWarning:
		return warningRecord{d.time(), string(d.take(d.number(2)))}
	}
	return nil
}

func (d *decoder) time() time.Time { return time.Unix(int64(d.number(8)), int64(d.number(4))) }

func (d *decoder) take(n uint64) []byte {
	if n > uint64(len(d.rest)) {
		d.rest, d.short = nil, true
		return nil
	}
	b := d.rest[:n]
	d.rest = d.rest[n:]
	return b
}

func (d *decoder) number(width uint64) uint64 {
	var n uint64
	for _, c := range d.take(width) {
		n = n<<8 | uint64(c)
	}
	return n
}
