package tools

import (
	"context"
	"encoding/json"
	"path/filepath"
	"strings"
	"testing"

	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/heartbeatd/node/ctl"
)

func TestCheckAsksForThePresentedCertificates(t *testing.T) {
	const presented = `[{"Group": "web", "List": [
		{"Port": 443, "Name": "old.example", "From": "2024-01-01T00:00:00Z", "Until": "2025-01-01T00:00:00Z"},
		{"Port": 443, "Name": "new.example", "From": "2024-01-01T00:00:00Z", "Until": "2999-01-01T00:00:00Z"},
		{"Port": 443, "Name": "new.example", "From": "2024-01-01T00:00:00Z", "Until": "2025-01-01T00:00:00Z", "File": "/etc/new.pem"}]}]`
	socket := filepath.Join(t.TempDir(), "ctl")
	srv, err := ctl.Listen(ctl.Options{Path: socket,
		View: func(context.Context) (cluster.View, error) { return cluster.View{}, nil },
		Handle: func(context.Context, ctl.Peer, string, []string) (any, error) {
			return json.RawMessage(strings.Join(strings.Fields(presented), "")), nil
		}})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = srv.Close() })
	const want = "the TLS certificate for old.example that group web presents on port 443 of serv-a has expired on 2025-01-01"
	if found := daemonFindings("serv-a", socket, nil); len(found) != 1 || found[0].Level != config.Warn || found[0].Text != want {
		t.Errorf("got %+v, want the warning %q", found, want)
	}
}
