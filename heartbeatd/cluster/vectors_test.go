package cluster_test

import (
	"encoding/json"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/wire/message"
)

// The frames that were fed to a real 3.0.6 node, with its verdicts. Ours must agree,
// but for those in differs.
func TestRealVerdicts(t *testing.T) {
	differs := map[string]string{
		"077-peer-x08-ns-md5-own-key.bin": "accept: we check with the key of the number, so that keys can be changed one node after the other",
		"107-peer-x38-newgen.bin":         "reject: a new run is believed only from a status",
	}
	dir := filepath.Join("../wire/message/testdata/vectors")
	raw, err := os.ReadFile(filepath.Join(dir, "index.json"))
	if err != nil {
		t.Fatal(err)
	}
	var index struct {
		Authkeys map[string]struct {
			Current int
			Keys    map[string][2]string
		}
		Vectors []struct{ File, Authkeys, Verdict string }
	}
	if err := json.Unmarshal(raw, &index); err != nil {
		t.Fatal(err)
	}
	// One node hears all frames in order, as the real one did.
	h := newHarness(t).run("cluster node1 node2:heartbeat; boot; node2 generation 6b00e7d5; node2 sequence 14; node2 sends status dt=ffff")
	node1, seen := h.machine("node1"), 0
	for _, v := range index.Vectors {
		if !strings.Contains(v.File, "-peer-") {
			continue
		}
		seen++
		keys := &message.Keys{Current: index.Authkeys[v.Authkeys].Current, ByNum: map[int]message.Key{}}
		for num, k := range index.Authkeys[v.Authkeys].Keys {
			m, _ := message.ParseMethod(k[0])
			keys.ByNum[int(num[0]-'0')] = message.Key{Method: m, Secret: []byte(k[1])}
		}
		frame, err := os.ReadFile(filepath.Join(dir, v.File))
		if err != nil {
			t.Fatal(err)
		}
		at := h.now.Add(time.Duration(seen) * time.Millisecond)
		node1.daemon().Step(at, cluster.NewKeys{Keys: keys})
		got := "reject"
		for _, a := range node1.daemon().Step(at, cluster.Packet{Link: "eth0", Frame: frame}) {
			if r, ok := a.(cluster.RunRC); ok && r.Type == "labtest" {
				got = "accept"
			}
		}
		want := v.Verdict
		if d, ok := differs[v.File]; ok {
			want, _, _ = strings.Cut(d, ":")
		}
		if got != want {
			t.Errorf("%s: got %s, want %s (the real node: %s)", v.File, got, want, v.Verdict)
		}
	}
	if seen < 70 {
		t.Errorf("only %d frames of a peer found", seen)
	}
}
