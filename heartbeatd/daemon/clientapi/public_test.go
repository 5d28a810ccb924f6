package clientapi

import (
	"errors"
	"strings"
	"testing"
	"time"

	"example.org/classicha.git/heartbeatd/daemon/clientapi/apitest"
	"example.org/classicha.git/heartbeatd/wire/message"
)

const publicGID = 54321

func publicWorld(t *testing.T, rules ...Rule) *world {
	t.Helper()
	path := t.TempDir() + "/register"
	w := &world{t: t, b: apitest.New("node1"), path: publicPath(path)}
	w.s = NewServer(Options{Path: path, Rules: rules, LogFacility: 128, PublicGID: publicGID}, w.b)
	if err := w.s.Listen(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = w.s.Close() })
	return w
}

func TestPublicSocketOnlyAnswers(t *testing.T) {
	w := publicWorld(t, Rule{Client: "default", GIDs: []int{publicGID}})
	r := w.signon(me())
	w.s.Deliver(message.New("t", "private"))
	r.request(me(), "nodestatus", "node", "node1")
	r.request(me(), "setsignal", "signal", "10")
	for _, want := range []string{"st=active", "result=badreq"} {
		if got := r.next(); !strings.Contains(got, want) {
			t.Errorf("got %s, want %s", got, want)
		}
	}
	r.send("t", "ask_resources")
	r.wantEOF("a cluster message")
}

func TestPublicSocketRefuses(t *testing.T) {
	for name, rule := range map[string]Rule{"": {Client: "anon"}, "anon": everybody("anon")[0], "ping": {Client: "ping", GIDs: []int{publicGID}}} {
		var refused *Refused
		if _, err := Dial(publicWorld(t, rule).path, name, time.Now().Add(waitTime)); !errors.As(err, &refused) {
			t.Errorf("the client %q got %v", name, err)
		}
	}
}

func TestPublicSocketHasItsOwnLimit(t *testing.T) {
	w := publicWorld(t, everybody("anon")...)
	for range publicUserConns {
		w.dial()
	}
	w.dial().wantEOF("one connection too many")
	w.path = w.s.opt.Path
	w.signon(me())
}
