// Package tracehash shows that a change to a core leaves its behaviour alone. A test hashes all
// actions of a simulated run, and compares the result with the hash that is committed for the seed.
//
// Each run has two hashes. One covers what the core does. The other covers the texts that it writes
// for people, so that a reworded message is visibly no change of behaviour.
package tracehash

import (
	"bytes"
	"crypto/sha256"
	"encoding/binary"
	"encoding/hex"
	"hash"
	"math"
	"reflect"
	"slices"
	"time"
)

// Hash is the hash of a sequence of values. The zero value is the hash of no values.
type Hash struct {
	sum hash.Hash
	buf []byte
}

// Add appends values to the sequence. It follows pointers and interfaces, and includes unexported
// fields. It leaves out fields that are zero or empty, so that a new field changes only the hashes
// of runs that use it. The order of a map and the zone of a time do not count.
// It panics on a function or a channel, which have no stable encoding.
func (h *Hash) Add(values ...any) {
	if h.sum == nil {
		h.sum = sha256.New()
	}
	h.buf = h.buf[:0]
	for i := range values {
		h.buf = appendValue(h.buf, reflect.ValueOf(&values[i]).Elem())
	}
	h.sum.Write(h.buf)
}

// String returns the first 48 bits of the hash in hexadecimal.
func (h *Hash) String() string {
	h.Add()
	return hex.EncodeToString(h.sum.Sum(nil)[:6])
}

func appendValue(b []byte, v reflect.Value) []byte {
	switch v.Kind() {
	case reflect.Bool:
		if v.Bool() {
			return append(b, 1)
		}
		return append(b, 0)
	case reflect.String:
		return appendString(b, v.String())
	case reflect.Interface, reflect.Pointer:
		if v.IsNil() {
			return append(b, 0)
		}
		return appendValue(appendString(append(b, 1), v.Elem().Type().Name()), v.Elem())
	case reflect.Slice, reflect.Array:
		return appendElements(b, v)
	case reflect.Map:
		return appendEntries(b, v)
	case reflect.Struct:
		return appendFields(b, v)
	}
	switch {
	case v.CanInt():
		return binary.AppendVarint(b, v.Int())
	case v.CanFloat():
		return binary.AppendUvarint(b, math.Float64bits(v.Float()))
	case v.CanUint():
		return binary.AppendUvarint(b, v.Uint())
	}
	panic("tracehash: cannot hash a value of type " + v.Type().String())
}

func appendElements(b []byte, v reflect.Value) []byte {
	b = binary.AppendUvarint(b, uint64(v.Len()))
	if v.Kind() == reflect.Slice && v.Type().Elem().Kind() == reflect.Uint8 {
		return append(b, v.Bytes()...)
	}
	for i := range v.Len() {
		b = appendValue(b, v.Index(i))
	}
	return b
}

func appendEntries(b []byte, v reflect.Value) []byte {
	entries := make([][]byte, 0, v.Len())
	for key, value := range v.Seq2() {
		entries = append(entries, appendValue(appendValue(nil, key), value))
	}
	slices.SortFunc(entries, bytes.Compare)
	return append(binary.AppendUvarint(b, uint64(len(entries))), bytes.Join(entries, nil)...)
}

// appendFields identifies a field by its position, so a field can be renamed, or added at the end.
func appendFields(b []byte, v reflect.Value) []byte {
	for i := range v.NumField() {
		f := v.Field(i)
		if isEmpty(f) || f.Type() == reflect.TypeFor[*time.Location]() {
			continue
		}
		b = appendValue(binary.AppendUvarint(b, uint64(i)+1), f)
	}
	return append(b, 0)
}

func isEmpty(v reflect.Value) bool {
	if v.Kind() == reflect.Slice || v.Kind() == reflect.Map {
		return v.Len() == 0
	}
	return v.IsZero()
}

func appendString(b []byte, s string) []byte {
	return append(binary.AppendUvarint(b, uint64(len(s))), s...)
}
