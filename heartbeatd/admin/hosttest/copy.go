package hosttest

import (
	"fmt"
	"hash/maphash"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"example.org/classicha.git/heartbeatd/config"
)

// This file copies and compares worlds. It uses reflection, so that it cannot miss a new field of the model.

// Copy returns an independent world in the same state. The functions in Commands must use only the node that they get.
func (w *World) Copy(t testing.TB) *World {
	if w.After != nil {
		t.Fatal("a world with After cannot be copied, because that function refers to the original")
	}
	c := *w
	c.t, c.order = t, nil
	unshare(reflect.ValueOf(&c).Elem(), map[any]reflect.Value{})
	return &c
}

var (
	configType = reflect.TypeFor[*config.Config]() // Each comes from parseOnce, so its address stands for its content.
	dataType   = reflect.TypeFor[Data]()
)

// unshare replaces all that an addressable value refers to with copies. The twin never changes a struct of another
// package in place.
func unshare(v reflect.Value, copies map[any]reflect.Value) {
	switch t := v.Type(); {
	case t.Kind() == reflect.Struct && t.PkgPath() == dataType.PkgPath():
		for i := range v.NumField() {
			field := v.Field(i)
			unshare(reflect.NewAt(field.Type(), field.Addr().UnsafePointer()).Elem(), copies) // This reaches unexported fields.
		}
	case t.Kind() == reflect.Pointer && !v.IsNil() && t != configType:
		next, known := copies[v.Interface()]
		if !known {
			next = reflect.New(t.Elem())
			copies[v.Interface()] = next
			next.Elem().Set(v.Elem())
			unshare(next.Elem(), copies)
		}
		v.Set(next)
	case t.Kind() == reflect.Slice && !v.IsNil():
		v.Set(reflect.AppendSlice(reflect.MakeSlice(t, 0, v.Len()), v))
		for i := range v.Len() {
			unshare(v.Index(i), copies)
		}
	case t.Kind() == reflect.Map && !v.IsNil():
		next, key, value := reflect.MakeMapWithSize(t, v.Len()), reflect.New(t.Key()).Elem(), reflect.New(t.Elem()).Elem()
		for entry := v.MapRange(); entry.Next(); {
			key.SetIterKey(entry)
			value.SetIterValue(entry)
			unshare(value, copies)
			next.SetMapIndex(key, value)
		}
		v.Set(next)
	}
}

// Digest is equal for two worlds only if no verb can tell them apart. Unlike State, it covers the clock, the records and
// every other field, except for Trace and the functions.
//
// The number of a service's writes grows with each request, and is only ever compared for equality. The digest therefore
// has its rank among the copies, and whether a record has it as a fingerprint.
func (w *World) Digest() uint64 {
	d := digester{counts: map[string][]int{}}
	for unit, count := range w.acknowledged {
		d.counts[unit] = []int{count}
	}
	for _, n := range w.Nodes {
		for data := range n.copies {
			for unit, count := range data.Writes {
				d.counts[unit] = append(d.counts[unit], count)
			}
		}
		for _, text := range n.Files {
			if strings.Contains(text, "map[") {
				d.fingerprints += text
			}
		}
	}
	for unit, counts := range d.counts {
		slices.Sort(counts)
		d.counts[unit] = slices.Compact(counts)
	}
	rest := *w
	rest.t, rest.Trace, rest.order, rest.acknowledged = nil, nil, nil, d.ranks(w.acknowledged)
	return mix(d.of(reflect.ValueOf(rest)), uint64(time.Now().UnixNano()))
}

type digester struct {
	counts       map[string][]int // These are the different numbers of writes in the copies of each unit's data.
	fingerprints string
}

func mix(a, b uint64) uint64 { return maphash.Comparable(seed, [2]uint64{a, b}) }

func (d *digester) ranks(writes map[string]int) map[string]int {
	ranks := map[string]int{}
	for unit, count := range writes {
		ranks[unit] = slices.Index(d.counts[unit], count)
	}
	return ranks
}

func (d *digester) ofWrites(v reflect.Value) uint64 {
	writes := map[string]int{}
	for entry := v.MapRange(); entry.Next(); {
		writes[entry.Key().String()] = int(entry.Value().Int())
	}
	recorded := d.fingerprints != "" && strings.Contains(d.fingerprints, fmt.Sprint(writes))
	return mix(d.of(reflect.ValueOf(d.ranks(writes))), maphash.Comparable(seed, recorded))
}

var writesField, _ = dataType.FieldByName("Writes")

func (d *digester) of(v reflect.Value) (sum uint64) {
	switch kind := v.Kind(); {
	case kind == reflect.String:
		return maphash.String(seed, v.String())
	case kind == reflect.Bool:
		return maphash.Comparable(seed, v.Bool())
	case v.CanInt():
		return uint64(v.Int())
	case v.CanUint():
		return v.Uint()
	case v.CanFloat():
		return maphash.Comparable(seed, v.Float())
	case kind == reflect.Struct:
		for i := range v.NumField() {
			if i == writesField.Index[0] && v.Type() == dataType {
				sum = mix(sum, d.ofWrites(v.Field(i)))
			} else {
				sum = mix(sum, d.of(v.Field(i)))
			}
		}
		return sum
	case kind == reflect.Func, kind != reflect.Array && v.IsNil():
		return 0
	case v.Type() == configType:
		return uint64(v.Pointer())
	case kind == reflect.Map:
		for entry := v.MapRange(); entry.Next(); {
			sum += mix(d.of(entry.Key()), d.of(entry.Value()))
		}
	case kind == reflect.Slice, kind == reflect.Array:
		for i := range v.Len() {
			sum = mix(sum, d.of(v.Index(i)))
		}
	default:
		sum = d.of(v.Elem())
	}
	return mix(sum, 1)
}
