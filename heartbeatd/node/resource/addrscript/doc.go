// Package addrscript does the work of our address scripts (IPaddr, IPaddr2, IPv6addr) without a
// process: from the death of a node to the first answer of its address, shells and forks would
// take most of the time.
//
//	Run: are the files on the disk ours, byte for byte? no -> the script runs
//	     heartbeatd/catalog/ipaddr reads the word             odd -> the script runs
//	     netlink does it, netaddr announces it      error -> what was begun is undone, the script runs
//
// So a changed script counts, and a failure has the script's words and exit status. What is
// printed and logged is what the script prints and logs.
package addrscript
