package member

import (
	"strings"
	"testing"
	"time"
)

// everyPair has a row for each event and a column for each state. A dot means that the state stays. The last two columns
// say what becomes of a fence operation that waits, and of one whose agent runs.
const everyPair = `
                  Unknown   Up        Stopping      Stopped  Lost          LostStopping  Down    Exited   waiting  running
Heard             Up        .         .             .        .             .             .       .        kept     kept
Starting          .         .         Up            Up       .             Lost          .       Lost     kept     kept
ShutdownBegun     Stopping  Stopping  .             .        LostStopping  .             .       .        kept     kept
ShutdownDone      Stopped   Stopped   Stopped       .        Exited        Exited        Exited  .        kept     kept
DeclaredDead      Lost      Lost      LostStopping  Exited   .             .             .       .        gone     kept
Returned          .         .         .             .        Up            Stopping      Up      Stopped  kept     kept
Rejoined          .         .         .             .        Up            Stopping      Up      Stopped  gone     gone
Restarted         .         .         Up            Up       .             Lost          Lost    Lost     gone     gone
RestartedUnclean  .         .         Up            Up       .             Lost          Lost    Lost     kept     kept
OtherIncarnation  .         .         .             .        .             .             Lost    .        kept     kept
ConfirmedDown     .         .         .             .        Down          Down          .       .        gone     gone
AssumedDown       .         .         .             .        Down          Down          .       .        kept     kept
FenceEnded        .         .         .             .        .             .             .       .        gone     gone
`

func TestEveryStateAndEvent(t *testing.T) {
	lines := strings.Split(strings.TrimSpace(everyPair), "\n")
	header, rows := strings.Fields(lines[0]), lines[1:]
	if len(header) != int(numStates)+2 || len(rows) != int(numEvents) {
		t.Fatalf("the table has %d states and %d events, want %d and %d", len(header)-2, len(rows), numStates, numEvents)
	}
	for ev := range numEvents {
		row := strings.Fields(rows[ev])
		if row[0] != ev.String() {
			t.Fatalf("row %d is for %s, want %s", ev, row[0], ev)
		}
		for from := range numStates {
			want := row[1+from]
			if want == "." {
				want = header[from]
			}
			for i, wantFence := range row[1+numStates:] {
				m := Member{state: from}
				m.RequestFence(time.Time{}).Running = i == 1
				m.Apply(ev)
				if got := header[m.State()]; got != want {
					t.Errorf("%s in state %s leads to %s, want %s", ev, header[from], got, want)
				}
				if kept := m.Fence() != nil; kept != (wantFence == "kept") {
					t.Errorf("%s in state %s: the %s fence operation is kept: %v", ev, header[from], header[int(numStates)+i], kept)
				}
			}
		}
	}
}

// Single ownership depends on this: silence alone never shows that a peer runs nothing.
func TestOnlyThreeEventsShowThatAPeerRunsNothing(t *testing.T) {
	for from := range numStates {
		for ev := range numEvents {
			m := Member{state: from}
			m.Apply(ev)
			proof := ev == ShutdownDone || ev == ConfirmedDown || ev == AssumedDown
			if !from.RunsNothing() && m.State().RunsNothing() && !proof {
				t.Errorf("after %s a peer that was %s counts as running nothing", ev, from)
			}
		}
	}
}

func TestADeadPeerMayNeverHaveBeenHeard(t *testing.T) {
	var m Member
	if m.Apply(DeclaredDead); m.WasHeard() {
		t.Error("a peer counts as heard because it was declared dead")
	}
	if m.Apply(Heard); !m.WasHeard() || m.State() != Lost {
		t.Errorf("after a message that is not a heartbeat: heard %v, state %s; want true, lost", m.WasHeard(), m.State())
	}
}

func TestASecondRequestJoinsThePendingFence(t *testing.T) {
	var m Member
	first := time.Unix(100, 0)
	if f := m.RequestFence(first); m.RequestFence(first.Add(time.Second)) != f || !f.Since.Equal(first) {
		t.Error("a second request has replaced the operation, which would restart stonith_delay")
	}
}
