package metrics_test

import (
	"testing"

	"example.org/classicha.git/internal/metrics"
)

func TestAddress(t *testing.T) {
	for _, c := range []struct{ value, address, wrong, write string }{
		{"127.0.0.1:9664", "127.0.0.1:9664", "", ""},
		{"[::1]:9664", "[::1]:9664", "", ""},
		{"serv-a.example.org:9664", "serv-a.example.org:9664", "", ""},
		{":9664", ":9664", "", ""},
		{"*:9664", ":9664", "", ""},
		{"127.0.0.1", "", `"127.0.0.1" has no port`, "127.0.0.1:9664"},
		{"localhost", "", `"localhost" has no port`, "localhost:9664"},
		{"::1", "", `"::1" has no port`, "[::1]:9664"},
		{"[::1]", "", `"[::1]" has no port`, "[::1]:9664"},
		{"9665", "", `"9665" has no address`, "127.0.0.1:9665"},
		{"127.0.0.1:", "", `"" is not a port from 1 to 65535`, "127.0.0.1:9664"},
		{"127.0.0.1:0", "", `"0" is not a port from 1 to 65535`, "127.0.0.1:9664"},
		{"127.0.0.1:http", "", `"http" is not a port from 1 to 65535`, "127.0.0.1:9664"},
		{"127.0.0.1:96640", "", `"96640" is not a port from 1 to 65535`, "127.0.0.1:9664"},
		{"300.1.1.1:9664", "", `"300.1.1.1" is not a valid address`, "127.0.0.1:9664"},
		{"a b:9664", "", `"a b" is not a valid address`, "127.0.0.1:9664"},
		{"http://127.0.0.1:9664/metrics", "", `"http://127.0.0.1:9664/metrics" is more than an address and a port`, "127.0.0.1:9664"},
		{"http://localhost", "", `"http://localhost" is more than an address and a port`, "localhost:9664"},
	} {
		address, wrong, write := metrics.Address(c.value, 9664)
		if address != c.address || wrong != c.wrong || write != c.write {
			t.Errorf("%s: %q %q %q, want %q %q %q", c.value, address, wrong, write, c.address, c.wrong, c.write)
		}
	}
}

// FuzzAddress: what is to be written instead is right.
func FuzzAddress(f *testing.F) {
	for _, s := range []string{"127.0.0.1:9664", "::1:9664", "[fe80::1%eth0]:1", "http://x", ":", "", "a://b://c:d"} {
		f.Add(s)
	}
	f.Fuzz(func(t *testing.T, value string) {
		address, wrong, write := metrics.Address(value, 9664)
		if (address == "") != (wrong != "") {
			t.Errorf("%q: %q %q", value, address, wrong)
		}
		if wrong == "" {
			return
		}
		if _, again, _ := metrics.Address(write, 9664); again != "" {
			t.Errorf("%q: %q is to be written, which is wrong too: %s", value, write, again)
		}
	})
}
