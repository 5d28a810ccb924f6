package fence_test

import (
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"example.org/classicha.git/heartbeatd/catalog/fence"
)

// shipped lists the agents of Debian's fence-agents by the way in which heartbeatd uses them. The expectations come from
// the agents' manual pages and sources.
var shipped = map[string]string{
	"one machine, reboot": `alom amt drac dummy idrac ilo ilo2 ilo3 ilo3_ssh ilo4 ilo4_ssh ilo5 ilo5_ssh ilo_mp ilo_ssh imm
		ipmilan ipmilanplus powerman redfish rsa rsb vmware`,
	"one machine, reboot, no off": "rcd_serial",
	"listed plugs, reboot, plug checked": `aliyun apc apc_snmp aws azure_arm bladecenter cdu cisco_ucs crosslink cyberpower_ssh
		docker drac5 eaton_snmp ecloud emerson eps gce hds_cb hpblade ibm_powervs ibm_vpc ibmblade ibmz ilo_moonshot
		intelmodular ipdu ironic kubevirt ldom lindypdu lpar netio openstack pve raritan raritan_px3 rhevm sbd skalar
		tripplite_snmp vbox virsh vmware_rest vmware_soap vmware_vcloud wti xenapi zvmip`,
	"listed plugs, reboot":  "ovh",
	"only with action=off":  "brocade cisco_mds ifmib sanbox2",
	"confirms a crash, off": "kdump",
	"never used":            "compute evacuate heuristics_ping mpath scsi",
	"no metadata":           "ack_manual",
}

// classify describes how node a would fence node b with the agent.
func classify(typ, metadata string) string {
	if !strings.Contains(metadata, "<resource-agent") {
		return "no metadata"
	}
	c := fence.Cluster{Self: "a", Nodes: []string{"a", "b"}}
	device := func(params ...fence.Param) fence.Device {
		return fence.New(typ, "a", params, nil, func() fence.Ability { return fence.Metadata(metadata) })
	}
	fences := func(d fence.Device) bool {
		_, doubt := c.Targets(d)
		return doubt == fence.None || doubt == fence.Ask
	}
	d, off := device(), device(fence.Param{Name: "action", Value: "off"})
	switch {
	case !fences(d) && !fences(off):
		return "never used"
	case !fences(d):
		return "only with action=off"
	}
	var facts []string
	for _, fact := range []struct {
		text  string
		holds bool
	}{
		{"confirms a crash", d.Passive()}, {"one machine", d.Deaf && !d.Passive()}, {"listed plugs", d.Asks},
		{"reboot", !d.StaysOff()}, {"off", d.StaysOff()}, {"no off", !fences(off)}, {"plug checked", d.ChecksPlug()},
	} {
		if fact.holds {
			facts = append(facts, fact.text)
		}
	}
	return strings.Join(facts, ", ")
}

// Each installed agent is run with the metadata action only, which contacts no device.
func TestEveryShippedAgentIsClassified(t *testing.T) {
	paths, _ := filepath.Glob("/usr/sbin/fence_*")
	if !slices.Contains(paths, "/usr/sbin/fence_ipmilan") {
		t.Skip("fence-agents is not installed")
	}
	want := map[string]string{}
	for class, names := range shipped {
		for name := range strings.FieldsSeq(names) {
			want["fence_"+name] = class
		}
	}
	for _, path := range paths {
		typ := filepath.Base(path)
		t.Run(typ, func(t *testing.T) {
			t.Parallel()
			cmd := exec.CommandContext(t.Context(), path)
			cmd.Stdin = strings.NewReader("action=metadata\n")
			out, _ := cmd.Output() // A failure shows as "no metadata".
			got := classify(typ, string(out))
			// An agent of a newer package must at least fall into a known class.
			if class, listed := want[typ]; listed && got != class || shipped[got] == "" {
				t.Errorf("classified as %q, want %q", got, class)
			}
		})
	}
}
