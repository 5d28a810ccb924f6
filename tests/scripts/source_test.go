package scripts

import (
	"strings"
	"testing"
)

// TestAddressesWithoutScript shows that the daemon adds the same address as the script.
func TestIPv6VirtualIPIsTheSourceOnlyOnRequest(t *testing.T) {
	expect := func(to, source string) {
		t.Helper()
		if route := command(t, "ip", "route", "get", to); !strings.Contains(route, " src "+source+" ") {
			t.Errorf("got %swant the source %s", route, source)
		}
	}
	command(t, "ip", "-6", "route", "add", "default", "via", "fd88::fe")
	defer command(t, "ip", "-6", "route", "del", "default")
	for _, vip := range []string{"fd88::50", "fd88::51"} {
		run(t, "IPaddr2", vip, "start").ok(t)
		defer run(t, "IPaddr2", vip, "stop")
	}
	expect("fd88::52", "fd88::1")
	run(t, "IPsrcaddr", "fd88::50", "start").ok(t)
	expect("fd99::1", "fd88::50")
	run(t, "IPsrcaddr", "fd88::50", "stop").ok(t)
	expect("fd99::1", "fd88::1")
}
