package fencer

import (
	"context"
	"slices"
	"time"

	"example.org/classicha.git/heartbeatd/catalog/fence"
)

// This file keeps a suspended virtual machine from being resumed with its virtual IPs, services and Primary role. If an
// agent cannot distinguish suspended from off, it may power on only a node that it has itself powered off.

// NodeLeftOff is the kind of the trouble about a node that may be suspended. Returned ends it.
const NodeLeftOff = "node_left_off"

// suspendedIsOff lists the agents that report a suspended or saved machine as off. Their "on" and "reboot" resume it.
var suspendedIsOff = []string{
	"fence_nutanix_ahv", "fence_ovm", "fence_pve", "fence_skalar", "fence_vbox", "fence_virsh", "fence_virt", "fence_xvm",
	"fence_vmware", "fence_vmware_rest", "fence_vmware_soap", "fence_vmware_vcloud",
}

// suspendedKey names the proof that exists while a node is left off.
func suspendedKey(node string) string { return "suspended " + node }

// mayResume reports whether a power-on with the device could resume the node.
func (f *Fencer) mayResume(d fence.Device, node string) bool {
	f.mu.Lock()
	defer f.mu.Unlock()
	return slices.Contains(suspendedIsOff, d.Type) && !f.poweredOff[powerKey(d, node)]
}

func (f *Fencer) setPoweredOff(node string, off bool, devices ...fence.Device) {
	f.mu.Lock()
	defer f.mu.Unlock()
	for _, d := range devices {
		f.poweredOff[powerKey(d, node)] = off
	}
}

// askSuspended reports whether the device must leave the node off. It does not rely on a Probe that has found the node
// on, because a machine is silent but still on while its memory is being saved.
func (a *attempt) askSuspended(ctx context.Context, d fence.Device) bool {
	if !switchable(d) || !a.f.mayResume(d, a.node) {
		return false
	}
	if a.wasOff {
		return true
	}
	d.Able.Status = true // These agents have that action, even if their metadata could not be read.
	res, _ := a.f.askStatus(ctx, d, a.node)
	return !res.OK()
}

func (f *Fencer) isLeftSuspended(node string) bool {
	f.mu.Lock()
	defer f.mu.Unlock()
	return !f.proofs[suspendedKey(node)].Off.IsZero()
}

func (f *Fencer) noteSuspended(node string) {
	if !f.isLeftSuspended(node) {
		f.log.Warnf("%s; power it off in the hypervisor, and then start it", suspendedText(node))
		f.change(func(proofs map[string]proof) { proofs[suspendedKey(node)] = proof{Off: time.Now()} })
	}
}

func suspendedText(node string) string {
	return node + " is left off: it may be a suspended virtual machine, which a power-on would resume with its services"
}
