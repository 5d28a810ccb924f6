// Package fence knows which STONITH device may reset which node.
//
// Most devices are the management board of one machine. They reset that machine whatever name
// they are told, so the wrong device resets a node that lives, or the one that asks. A device is
// therefore used for a node only if it is known to be that node's. Who says so, in this order:
//
//   - its parameters: hostname, hostlist, pcmk_host_list, a plug that has the name of a node, ...
//   - the device itself, when it is asked (gethosts of cluster-glue's plugins, list of fence agents)
//   - in a cluster of two, the first word of its stonith_host line: who may use a device is not whom
//     it resets, so it is the other one
//
// An agent's metadata decides which action fences a node, and whether the agent is usable at all (problems.go).
//
// What nobody knows is never guessed: such a device is not used.
package fence
