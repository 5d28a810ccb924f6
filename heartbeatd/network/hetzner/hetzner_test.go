package hetzner

import (
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"example.org/classicha.git/tests/kit/hetznertest"
)

const floating = "203.0.113.5"

// standIn returns a function that runs the command against the API on the loopback interface, and the token's file.
func standIn(t *testing.T, api *hetznertest.API) (run func(args ...string) (code int, output string), tokenFile string) {
	t.Helper()
	server, dir := httptest.NewServer(api), t.TempDir()
	t.Cleanup(server.Close)
	tokenFile = filepath.Join(dir, tokenName)
	if err := os.WriteFile(tokenFile, []byte(hetznertest.Token+"\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	return func(args ...string) (int, string) {
		var out strings.Builder
		code := Main(append([]string{"--endpoint", server.URL + "/v1/"}, args...), dir, &out, &out)
		if strings.Contains(out.String(), hetznertest.Token) {
			t.Errorf("the output has the token: %s", &out)
		}
		return code, out.String()
	}, tokenFile
}

func TestGetAndSet(t *testing.T) {
	t.Parallel()
	for listed, ip := range map[string]string{floating: floating, "2001:db8:1::/64": "2001:db8:1::5"} {
		run, _ := standIn(t, &hetznertest.API{IP: listed, Servers: []string{"a", "web-2", "b"}})
		for _, step := range []struct{ args, want string }{
			{"get IP a", ""},
			{"set IP a", ""},
			{"get IP a", "a\n"},
			{"--server=b=web-2 get IP b", "a\n"},
			{"--server=b=web-2 set IP b", ""},
			{"--server=b=web-2 get IP b", "b\n"},
			{"--server=b=web-2 get IP a", "b\n"},
			{"get IP a", "web-2\n"},
			{"set IP b", ""}, // This is another server, which only has the node's name.
			{"--server=b=web-2 get IP b", "server 3\n"},
		} {
			if code, got := run(strings.Fields(strings.Replace(step.args, "IP", ip, 1))...); code != 0 || got != step.want {
				t.Fatalf("%s with %s: exit code %d and %q, want %q", step.args, ip, code, got, step.want)
			}
		}
	}
}

func TestFailuresAreExplained(t *testing.T) {
	t.Parallel()
	api := &hetznertest.API{IP: floating, Servers: []string{"a"}}
	run, tokenFile := standIn(t, api)
	expect := func(wantCode int, want string, args ...string) {
		t.Helper()
		if code, got := run(args...); code != wantCode || !strings.Contains(got, want) {
			t.Errorf("%q: exit code %d and %q, want %d and %q", args, code, got, wantCode, want)
		}
	}
	for fault, want := range map[hetznertest.Fault]string{
		hetznertest.RateLimits:   "rate limit is exceeded",
		hetznertest.RevokesToken: "rejects the token in " + tokenFile,
		hetznertest.ReadOnly:     "is read-only",
		hetznertest.ActionFails:  "the assignment has failed: Action failed (action_failed)",
		hetznertest.BadGateway:   "HTTP status 502",
		hetznertest.Redirects:    "HTTP status 307",
	} {
		api.Misbehave(fault)
		expect(1, want, "set", floating, "a")
	}
	api.Misbehave(hetznertest.Healthy)
	expect(1, "has no floating IP 203.0.113.6", "set", "203.0.113.6", "a")
	expect(1, "has no server named b", "get", floating, "b")
	expect(1, "no such file", "--token-file", tokenFile+".none", "get", floating, "a")
	expect(2, "usage:", "move", floating, "a")
	expect(2, "not a valid IP address", "get", "a", floating)
	expect(2, "--server needs NODE=NAME", "--server=a", "get", floating, "a")
	if err := os.WriteFile(tokenFile, []byte("token = "+hetznertest.Token), 0o600); err != nil {
		t.Fatal(err)
	}
	expect(1, "must contain the API token and nothing else", "get", floating, "a")
	if err := os.Chmod(tokenFile, 0o640); err != nil {
		t.Fatal(err)
	}
	expect(1, "run chmod 600 "+tokenFile, "get", floating, "a")
	if holder, _ := api.State(); holder != 0 {
		t.Errorf("a call that failed has assigned the address to server %d", holder)
	}
}

// TestTokenIsNotSentInClearText checks only the text of the option, and connects to nothing.
func TestTokenIsNotSentInClearText(t *testing.T) {
	for endpoint, allowed := range map[string]bool{
		"https://api.example.org/v1": true, "http://127.0.0.1:8080": true, "http://[::1]/v1": true,
		"http://api.example.org/v1": false, "http://192.0.2.1": false, "api.example.org": false, "https://a:b@api.example.org": false,
	} {
		if err := checkEndpoint(endpoint); (err == nil) != allowed {
			t.Errorf("%s: got %v, want allowed=%t", endpoint, err, allowed)
		}
	}
}

func TestReadFailsOnlyIfTheAddressCannotMove(t *testing.T) {
	t.Parallel()
	api := &hetznertest.API{IP: floating, Servers: []string{"a", "b"}}
	api.Assign(1)
	run, _ := standIn(t, api)
	for _, step := range []struct {
		fault hetznertest.Fault
		verb  string
		code  int
		want  string
	}{
		{hetznertest.NoServerByID, "get", 0, "server 1\n"},
		{hetznertest.Blocks, "get", 0, "a (blocked)\n"},
		{hetznertest.Blocks, "set", 1, "is blocked by Hetzner"},
		{hetznertest.Blocks, "get", 0, "b (blocked)\n"},
		{hetznertest.Blocks, "set", 1, "is blocked by Hetzner"},
		{hetznertest.Healthy, "get", 0, "b\n"},
	} {
		api.Misbehave(step.fault)
		if code, got := run(step.verb, floating, "b"); code != step.code || !strings.Contains(got, step.want) {
			t.Errorf("%+v: exit code %d and %q", step, code, got)
		}
	}
	if _, assigns := api.State(); assigns != 1 {
		t.Errorf("the address was assigned %d times", assigns)
	}
}
