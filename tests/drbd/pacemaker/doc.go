// Package pacemaker has the Pacemaker of the distribution run a resource of drbdd: make pacemaker.
//
//	serv-a ── eth0, the mirror ── serv-b
//	       ── eth1, Corosync ────
//
// Its packages are unpacked, and laid over /usr of the two machines only. Installed, they would change what
// Heartbeat and the handlers find in other tests.
package pacemaker
