// Package netaddr knows which service addresses are on interfaces, and tells the
// neighbours about them.
//
// Four mechanisms, none of which knows the rules of the cluster:
//   - List, Held: addresses on interfaces, over netlink.
//   - Find: which interface an address belongs on, by the routing table, as the
//     tool findif of the resource agents does.
//   - Changes and Service: that the system has changed its addresses, and what is
//     left of one that shall be here.
//   - Announce and the Announcer: gratuitous ARP and unsolicited
//     neighbour advertisements, so that the neighbours' caches point at this
//     node at once when an address has moved here.
//
// Every function works in the network namespace of the calling thread. The
// Announcer and Changes have a goroutine each.
package netaddr
