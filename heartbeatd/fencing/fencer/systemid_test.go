package fencer

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"example.org/classicha.git/heartbeatd/catalog/fence"
)

const server = "00112233-4455-6677-8899-aabbccddeef0"

func TestByteOrdersAndPlaceholders(t *testing.T) {
	for _, c := range []struct {
		text           string
		valid, matches bool
	}{
		{strings.ToUpper(server), true, true},
		{" 33 22 11 00 55 44 77 66 88 99 aa bb cc dd ee f0\n", true, true},
		{" f0 ee dd cc bb aa 99 88 77 66 55 44 33 22 11 00\n", true, true},
		{"00112233-4455-6677-8899-aabbccddf0ee", true, false},
		{strings.Repeat("00", 16), false, false},
		{strings.Repeat("ff", 16), false, false},
		{"00020003-0004-0005-0006-000700080009", false, false},
		{server + "00", false, false},
		{"Not Settable", false, false},
	} {
		if id, valid := ParseSystemID(c.text); valid != c.valid || id.Matches(decodeSystemID(server)) != c.matches {
			t.Errorf("%+v: got %s, %t", c, id, valid)
		}
	}
}

func TestRead(t *testing.T) {
	bmc := httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if user, password, _ := r.BasicAuth(); user+password != "us" || r.Method != http.MethodGet {
			w.WriteHeader(http.StatusUnauthorized)
		}
		pages := map[string]string{
			"/redfish/v1": `{"UUID": "99112233-4455-6677-8899-aabbccddeef0", "Systems": {"@odata.id": "/s"}}`,
			"/s":          `{"Members": [{"@odata.id": "/s/1"}, {"@odata.id": "/s/2"}]}`,
			"/s/1":        `{"UUID": null}`,
			"/s/2":        `{"UUID": "` + server + `"}`,
		}
		_, _ = fmt.Fprint(w, pages[r.URL.Path])
	}))
	defer bmc.Close()
	tool := filepath.Join(t.TempDir(), "ipmitool") // TestFenceDrill in tests/install runs the real one.
	if err := os.WriteFile(tool, []byte("#!/bin/sh\necho \"$IPMITOOL_PASSWORD $*\" >&2; exit 1\n"), 0o700); err != nil {
		t.Fatal(err)
	}
	redfish := "fence_redfish login=u passwd=s ip=" + bmc.Listener.Addr().String()
	for _, c := range [][2]string{
		{redfish + " ssl_insecure=1", server},
		{redfish, "certificate"},
		{redfish + " ssl_insecure=1 password=wrong", "401"},
		{redfish + " ssl_insecure=1 systems-uri=/s/1", "no system ID"},
		{redfish + " password_script=/bin/true", "not among its parameters"},
		{"fence_apc", "only IPMI and Redfish"},
		{"fence_ilo4 ipaddr=bmc login=u passwd=s cipher=17 ipmitool_path=" + tool, "s -I lanplus -E -H bmc -U u -C 17 raw 0x06 0x37"},
		{"fence_ipmilan port_as_ip=1 pcmk_host_map=a:bmc-a;b:bmc-b ipmitool_path=" + tool, "-I lan -E -H bmc-b raw"},
	} {
		typ, line, _ := strings.Cut(c[0], " ")
		params, _ := fence.Read(typ, nil, line)
		if got := fmt.Sprint(ReadSystemID(t.Context(), fence.New(typ, "a", params, nil, nil), "b")); !strings.Contains(got, c[1]) {
			t.Errorf("%s: got %s, want %s", c[0], got, c[1])
		}
	}
}

func FuzzParse(f *testing.F) {
	f.Add(server)
	f.Fuzz(func(t *testing.T, text string) {
		id, ok := ParseSystemID(text)
		if again, _ := ParseSystemID(id.String()); again != id || id.Matches(id) != ok {
			t.Errorf("%q gives %s, and that gives %s", text, id, again)
		}
	})
}
