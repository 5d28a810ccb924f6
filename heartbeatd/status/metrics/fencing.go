package metrics

import "slices"

// fencing has one sample for all devices of a type that reset the same node: that of the one that was proven last.
func (t text) fencing() {
	list := t.v.FenceDevices
	for i, d := range list {
		at := int64(0)
		for j, o := range list {
			if o.Type != d.Type || o.For != d.For {
				continue
			}
			if j < i {
				at = -1 // there is one already
				break
			}
			if !o.Proven.IsZero() {
				at = max(at, o.Proven.Unix())
			}
		}
		if at >= 0 && !slices.Contains(unprovable, d.Type) {
			t.Add("heartbeat_stonith_proven_timestamp_seconds", float64(at), d.Type, d.For)
		}
	}
}

// unprovable: a person.
var unprovable = []string{"meatware"}
