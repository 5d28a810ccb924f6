package audit

import (
	"net/netip"
	"testing"
)

func TestReplicationLinkThatDelaysTheBoot(t *testing.T) {
	const own, netplan, address = "/etc/systemd/network/eth1.network", "/run/systemd/network/10-netplan-eth1.network", "Address=198.51.100.11/24\n"
	for _, c := range []struct {
		file, required, settings string
		want                     []string
	}{
		{own, "yes", address, []string{"INFO RequiredForOnline=no"}},
		{netplan, "yes", address, []string{"INFO optional: true"}},
		{own, "no", address, nil},
		{own, "yes", address + "Gateway=198.51.100.1\n", nil},
		{own, "yes", "Address=192.0.2.11/24\n", nil},
	} {
		h, conf := scenario{haresources: onMirror, units: map[string]Unit{"systemd-networkd-wait-online.service": {"UnitFileState": "enabled"}},
			files: tree{"/run/systemd/netif/links/3": "REQUIRED_FOR_ONLINE=" + c.required + "\nNETWORK_FILE=" + c.file + "\n", c.file: c.settings}}.host(t)
		a := h.newAudit(conf)
		a.mirrors[0].Local = netip.MustParseAddr("198.51.100.11")
		a.checkCables()
		expect(t, a.found, c.want...)
	}
}
