// Package fencer uses the STONITH devices of ha.cf: it asks them whom they reset and whether they work, resets nodes,
// and keeps on the disk what is known of each device. Which device is for which node, and in which order they are tried,
// are rules of package fence.
package fencer
