// Package metastore owns the metadata of one attached disk: the superblock, the out-of-sync bitmap and the activity log.
// It keeps them in memory, and is the only code that writes them.
//
// # What a power cut must leave
//
// After a restart, a resync copies only the blocks that the metadata names. So at every moment, each block in which the
// two disks may differ must be covered by one of these, on the disk of either node:
//
//   - its bit in the bitmap;
//   - its extent in the activity log, which a restart adds to the bitmap only if the superblock has PRIMARY_IND;
//   - FULL_SYNC in the superblock, which stands for all bits.
//
// The bitmap on disk is therefore allowed to be out of date. Setting or clearing a bit changes only memory. The Primary's
// log also covers the writes that are on their way to the Secondary.
//
// # The order of writes
//
// A disk can lose any write that no flush has covered. So one cover is given up only when the next is stable, in this order:
//
//  1. Data. The data is flushed before a bitmap block is written (bitmapWriter), and before an extent with cached writes
//     leaves the log (transaction). Otherwise the cleared bit or the eviction could survive and the data not: the block
//     would differ, and nothing would name it.
//  2. Bitmap. The bits of an extent are written before it leaves the log (transaction). Otherwise a write that the peer
//     has missed would be in neither.
//  3. Activity log. An application's write starts only when its extent is in the log on disk (Store.Hold). Otherwise it
//     could reach just one disk, and leave no trace.
//  4. Superblock. PRIMARY_IND is removed only after the bitmap is written (superJob), and so is FULL_SYNC (Store.SetAll).
//     Otherwise a restart would trust an old bitmap. A caller that announces something about the bitmap, such as the
//     end of a resync, calls SyncBitmap before SyncSuper.
//
// One queue enforces the order: it starts the next write only when the last is stable. Jobs interleave only between
// the pieces of a large bitmap. During a Move, FULL_SYNC replaces both the bitmap and the log.
//
// Two duties are left to the caller. It starts no application's write before the SyncSuper that has PRIMARY_IND is done.
// And if it sets a bit that the log does not cover, with MarkFound or on a Secondary, it waits for SyncBitmap before it
// lets the peer forget that block.
//
// A bitmap block has no checksum and needs none. If the power fails while it is written, each bit has its old or its new
// value, and both are safe. A bit that is being set has not replaced its earlier cover yet. A bit that is being
// cleared belongs to data that is already stable, and if it stays set, a block is copied once more. A torn transaction
// fails its checksum and is ignored; the writes that waited for it have not started.
//
// For a disk whose cache survives a power cut, md-flushes no leaves out the flushes of metadata, and together with
// disk-flushes no also those of data. With al-updates no, there is no log, and a crashed Primary resyncs everything.
//
// TestPowerCut cuts the power after each write, and checks the rule above with the code that a restart runs.
// TestResizePowerCut in package replica does so for the move of internal metadata.
package metastore
