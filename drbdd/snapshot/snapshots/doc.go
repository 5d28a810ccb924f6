// Package snapshots connects the disks of a resource to its snapshot store (package snapstore).
//
//	replica ── write ─► gate ─► old data saved? ── yes ─────────────────────► disk
//	                     ▲             ├─ no ───► Store.Preserve ───────────► disk
//	           cuts ─────┘             └─ store failed ─► erase the seal ───► disk
//
// The replication core knows nothing of snapshots. It already orders its writes so that the disks of a resource are
// crash-consistent at every instant, in both roles and beside any peer, except on a sync target. So a cut only has to
// wait for the writes in flight on all volumes, and hold back later ones.
//
// A store that fails or hangs never fails a write: see session.go and seal.go.
package snapshots
