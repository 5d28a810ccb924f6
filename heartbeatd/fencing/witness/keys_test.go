package witness

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"example.org/classicha.git/heartbeatd/cluster/quorum"
	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/heartbeatd/wire/message"
	"example.org/classicha.git/heartbeatd/wire/seal"
)

func TestTheWitnessKeyNeitherReadsNorForgesAHeartbeat(t *testing.T) {
	cluster := keysOf("the-cluster-secret")
	cluster.ByNum[2] = message.Key{Method: message.MD5, Secret: []byte("the-next-secret")}
	file := KeyFile(cluster)
	theirs, found := config.ParseAuthkeys("authkeys", []byte(file), 0o600)
	if len(found) > 0 || strings.Contains(file, "-secret") {
		t.Fatalf("the witness gets %q: %v", file, found)
	}
	heartbeat := message.New("t", "status", "src", "serv-a", "st", "active")
	recorded := encrypt(seal.NewKeyring(cluster), "", heartbeat.AppendNetstring(nil, cluster, false))
	if _, opened := seal.NewKeyring(cluster).Open(recorded); !opened {
		t.Fatal("a node cannot read the heartbeat")
	}
	if _, opened := seal.NewKeyring(theirs).Open(recorded); opened {
		t.Error("the witness can read a heartbeat")
	}
	for theirs.Current = range theirs.ByNum {
		forged := heartbeat.AppendNetstring(nil, theirs, false)
		if _, _, err := message.Parse(forged, cluster); err == nil {
			t.Errorf("a node accepts a heartbeat that is signed with key %d of the witness", theirs.Current)
		}
		if _, opened := seal.NewKeyring(cluster).Open(encrypt(seal.NewKeyring(theirs), "", forged)); opened {
			t.Errorf("a node decrypts what key %d of the witness has encrypted", theirs.Current)
		}
	}
}

// A node repeats that field in a request, which it may sign with the cluster's key.
func TestAWitnessCannotChooseTextForANodeToSign(t *testing.T) {
	keys := keysOf("one")
	if _, _, err := parseSay(appendSay("", quorum.Answer{Witness: "1\nt=ask_resources\n"}, keys), keys); err == nil {
		t.Error("the answer is accepted")
	}
}

func TestANodeFollowsTheKeysThatTheWitnessHas(t *testing.T) {
	l := &lab{t: t, dir: t.TempDir(), identifies: true}
	l.cluster("web", "one")
	l.start()
	defer l.stop()
	node, path := l.node("web", "serv-a", "one", 1), filepath.Join(l.dir, "conf/web/authkeys")
	for i, file := range []string{"auth 1\n1 sha1 one\n", KeyFile(keysOf("one")), "auth 1\n1 sha1 one\n"} {
		if err := os.WriteFile(path, []byte(file), 0o600); err != nil {
			t.Fatal(err)
		}
		if err := os.Chtimes(path, time.Time{}, time.Unix(int64(i+1), 0)); err != nil {
			t.Fatal(err)
		}
		node(quorum.Look)
		for _, mode := range []seal.Mode{seal.No, seal.Yes} {
			if state := look(l.addr, "web", "serv-b", keysOf("one"), mode, 30*time.Second); !state.Answers || state.HasClusterKeys != (i != 1) {
				t.Errorf("with %q and encrypt %v, the check finds %+v", file, mode, state)
			}
		}
	}
}
