package ctl

import (
	"bufio"
	"io"
	"net"
	"os"
	"strings"
	"testing"
)

func TestOtherUsersLeaveRoomForRoot(t *testing.T) {
	var s slots
	for uid := 1000; uid < 1010; uid++ {
		if !s.take(slot{uid: uid}) && uid == 1001 {
			t.Error("one user has taken all slots from another")
		}
		for range maxOthers {
			s.take(slot{uid: uid})
		}
	}
	if s.others != maxOthers || !s.take(slot{}) || !s.take(slot{watcher: true}) {
		t.Errorf("other users have %d slots, want %d and room for root", s.others, maxOthers)
	}
}

func TestRootsWatchersLeaveRoomForACommand(t *testing.T) {
	if os.Geteuid() != 0 {
		t.Skip("needs root")
	}
	s := serve(t, Options{View: new(fake).view})
	for i := range maxWatchers + 1 {
		c, err := net.Dial("unix", s.o.Path)
		if err != nil {
			t.Fatal(err)
		}
		defer func() { _ = c.Close() }()
		_, _ = io.WriteString(c, "watch\n")
		line, err := bufio.NewReader(c).ReadString('\n')
		if refused := strings.Contains(line, errTooMany.Error()); err != nil || refused != (i == maxWatchers) {
			t.Fatalf("watcher %d: %q, %v", i+1, line, err)
		}
	}
	if _, err := View(within(t), s.o.Path); err != nil {
		t.Errorf("a command beside %d watchers: %v", maxWatchers, err)
	}
}
