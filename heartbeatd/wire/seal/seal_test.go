package seal

import (
	"bytes"
	"encoding/hex"
	"testing"
	"time"

	"example.org/classicha.git/heartbeatd/wire/message"
)

// keyring signs with the first secret.
func keyring(secrets ...string) *Keyring {
	keys := &message.Keys{ByNum: map[int]message.Key{}}
	for i, s := range secrets {
		keys.ByNum[i] = message.Key{Method: message.SHA1, Secret: []byte(s)}
	}
	return NewKeyring(keys)
}

// The vector was computed with libsodium and Python's hmac, following heartbeat-wire 19.
func TestVector(t *testing.T) {
	const want = "48424531037765620100000000000000000000000000000000000000000000007280018194293add7f9c50ac3e3a7af97548de3716"
	if got := hex.EncodeToString(keyring("secret").Seal(Nonce{1}, "web", []byte("frame"))); got != want {
		t.Errorf("got %s", got)
	}
}

func TestEveryChangeIsRefused(t *testing.T) {
	k := keyring("secret")
	sealed := k.Seal(Nonce{1}, "web", []byte("frame"))
	for _, frame := range [][]byte{sealed, Line(sealed)} {
		for bit := range 8 * len(frame) {
			changed := bytes.Clone(frame)
			changed[bit/8] ^= 1 << (bit % 8)
			for _, bad := range [][]byte{changed, frame[:bit/8]} {
				if _, ok := k.Open(bad); ok {
					t.Fatalf("%q is accepted", bad)
				}
			}
		}
	}
}

func TestKeys(t *testing.T) {
	sealed := keyring("new", "old").Seal(Nonce{}, "", []byte("frame"))
	crc := NewKeyring(&message.Keys{ByNum: map[int]message.Key{0: {Method: message.CRC}}})
	for i, k := range []*Keyring{keyring("new"), keyring("old", "new"), keyring("old"), crc, NewKeyring(nil)} {
		if _, ok := k.Open(sealed); ok != (i < 2) {
			t.Errorf("keyring %d opens the frame: %v", i, ok)
		}
	}
	if crc.Seal(Nonce{}, "", []byte("frame")) != nil {
		t.Error("crc seals a frame")
	}
}

func FuzzOpen(f *testing.F) {
	k, stranger := keyring("secret"), keyring("another")
	sealed := stranger.Seal(Nonce{}, "web", []byte("frame"))
	for _, seed := range [][]byte{nil, sealed, Line(sealed), Line(nil), append([]byte(magic+"\xff"), sealed...)} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, b []byte) {
		if got, ok := k.Open(b); ok || !bytes.Equal(got, b) || Cluster(b) != "" && !IsSealed(b) {
			t.Fatalf("%q is taken for a frame", b)
		}
		if LineSize(len(b)) > message.MaxFrame {
			return
		}
		datagram := k.Seal(Nonce{}, "", b)
		lines := new(message.Framer).Push(Line(datagram))
		if len(lines) != 1 || len(lines[0]) != LineSize(len(b)) {
			t.Fatalf("a serial line delivers %q", lines)
		}
		for _, frame := range [][]byte{datagram, lines[0]} {
			if got, ok := k.Open(frame); !ok || !bytes.Equal(got, b) {
				t.Fatalf("%q comes back as %q", b, got)
			}
		}
	})
}

const deadtime = 10 * time.Second

var start = time.Unix(1000, 0)

func TestEveryModeWithEveryPeer(t *testing.T) {
	for _, c := range []struct {
		mode, peer Mode
		encrypts   bool
		announces  Mode
		problem    string
	}{
		{No, "unheard", false, "", ""}, {No, "remembered", false, "", ""}, {No, "", false, "", ""},
		{No, No, false, "", ""}, {No, Yes, false, No, ""}, {No, Require, false, No, ""},
		{Yes, "unheard", false, Yes, "warning"}, {Yes, "remembered", true, Yes, ""}, {Yes, "", false, Yes, "warning"},
		{Yes, No, true, Yes, "warning"}, {Yes, Yes, true, Yes, ""}, {Yes, Require, true, Yes, ""},
		{Require, "unheard", true, Require, ""}, {Require, "remembered", true, Require, ""}, {Require, "", false, Require, "critical"},
		{Require, No, true, Require, "warning"}, {Require, Yes, true, Require, ""}, {Require, Require, true, Require, ""},
	} {
		ps := NewPeers(start, c.mode, deadtime, []string{"b", "c"}, nil)
		ps.Receive(start, Status{"b", 1, 1, c.mode})
		if c.peer != "unheard" {
			ps.Recall([]string{"c"})
		}
		if c.peer != "unheard" && c.peer != "remembered" {
			ps.Receive(start, Status{"c", 1, 1, c.peer})
		}
		problem := ""
		for _, p := range ps.Problems(start.Add(deadtime)) {
			problem += map[bool]string{false: "warning", true: "critical"}[p.Critical]
		}
		if ps.Encrypts() != c.encrypts || ps.Announcement() != c.announces || problem != c.problem {
			t.Errorf("%+v: got %v, %q, %q", c, ps.Encrypts(), ps.Announcement(), problem)
		}
		if early := ps.Problems(start); early != nil {
			t.Errorf("%+v: reported at once: %v", c, early)
		}
	}
}

func TestReplayAndDowngrade(t *testing.T) {
	ps := NewPeers(start, Require, deadtime, []string{"b"}, map[string]uint64{"b": 5})
	for _, step := range []struct {
		what     string
		second   time.Duration
		status   Status
		encrypts bool
	}{
		{"a replay at the start", 0, Status{"b", 4, 9, ""}, true},
		{"an unknown node", 0, Status{"x", 9, 9, ""}, true},
		{"the live peer", 1, Status{"b", 5, 7, Yes}, true},
		{"a retransmission from before its announcement", 2, Status{"b", 5, 6, ""}, true},
		{"a downgrade", 3, Status{"B", 6, 1, ""}, false},
		{"a replayed announcement", 4, Status{"b", 5, 8, Yes}, false},
		{"an upgrade", 5, Status{"b", 7, 1, Yes}, true},
		{"a restored backup", 10, Status{"b", 2, 1, ""}, false},
		{"its upgrade", 11, Status{"b", 3, 1, Yes}, true},
	} {
		ps.Receive(start.Add(step.second*time.Second), step.status)
		if ps.Encrypts() != step.encrypts {
			t.Fatalf("after %s, encryption is %v", step.what, ps.Encrypts())
		}
	}
}
