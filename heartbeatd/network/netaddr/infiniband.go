package netaddr

import (
	"context"
	"fmt"
	"net/netip"
	"os/exec"
	"time"
)

const (
	infinibandAddressSize = 20
	arpingLimit           = 5 * time.Second
)

// announceInfiniBand sends one gratuitous ARP request over IPoIB. Like the IPaddr2 agent of
// resource-agents it leaves that to ipoibarping, or else to arping of iputils. Both linger
// for a second, so it does not wait for them.
func announceInfiniBand(iface string, ip netip.Addr) error {
	for _, program := range []string{"ipoibarping", "arping"} {
		path, err := exec.LookPath(program)
		if err != nil {
			continue
		}
		ctx, cancel := context.WithTimeout(context.Background(), arpingLimit)
		cmd := exec.CommandContext(ctx, path, "-q", "-c", "1", "-U", "-I", iface, ip.String())
		if err := cmd.Start(); err != nil {
			cancel()
			return fmt.Errorf("announce %s on %s: %w", ip, iface, err)
		}
		go func() {
			defer cancel()
			_ = cmd.Wait() // Nothing answers a gratuitous request, so the exit status says nothing.
		}()
		return nil
	}
	return fmt.Errorf("announce %s: %s is an InfiniBand interface: install ipoibarping or iputils' arping, or clients notice a failover late", ip, iface)
}
