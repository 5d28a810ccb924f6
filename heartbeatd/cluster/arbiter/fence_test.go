package arbiter

import (
	"testing"
	"time"

	"example.org/classicha.git/heartbeatd/cluster/quorum"
)

// sinceHeartbeat returns the time that many seconds after the peer's last heartbeat.
func sinceHeartbeat(seconds float64) time.Time {
	return time.Unix(1000, 0).Add(time.Duration(seconds * float64(time.Second)))
}

func withWitness(word quorum.Word) Quorum {
	return Quorum{Enforced: true, Witness: true, State: quorum.Mind{Word: word}}
}

func foundOff(began float64) PowerStatus {
	return PowerStatus{Began: sinceHeartbeat(began), Ended: sinceHeartbeat(began + 0.5), Answered: true, Off: true}
}

// waitingStandby has reached the device of a dead peer, and its turn has not come.
func waitingStandby() Fence {
	return Fence{
		Loss: Loss{Now: sinceHeartbeat(5), FenceDevice: true}, Dead: true, Rank: 1, Probes: true,
		Requested: sinceHeartbeat(3), SilentAt: sinceHeartbeat(3), Reached: sinceHeartbeat(4),
		Delay: 5 * time.Second, Keepalive: time.Second / 2, Deadtime: 3 * time.Second,
	}
}

func TestFenceDecide(t *testing.T) {
	suspended := func(f *Fence) { f.Mode, f.Suspended, f.Rank = Maintenance, true, 0 }
	earlyAnswer := func(f *Fence) {
		f.Reached, f.PeerServes, f.Status = time.Time{}, true, PowerStatus{Ended: sinceHeartbeat(2), Answered: true}
	}
	hung := func(f *Fence) {
		f.Futile, f.PeerServes, f.PeerWouldFence, f.Now = "stale", true, true, sinceHeartbeat(45)
		f.Status = PowerStatus{Began: sinceHeartbeat(44), OnSince: sinceHeartbeat(2)}
	}
	for name, c := range map[string]struct {
		change func(*Fence)
		want   FenceVerdict
	}{
		"before its turn":               {func(*Fence) {}, FenceLater},
		"at its turn":                   {func(f *Fence) { f.Now = sinceHeartbeat(10) }, FenceNow},
		"active, without clients":       {func(f *Fence) { f.Rank, f.Unreachable = 0, true }, FenceLater},
		"no delay":                      {func(f *Fence) { f.Delay = 0 }, FenceNow},
		"alive again":                   {func(f *Fence) { f.Dead = false }, CancelFence},
		"unclean restart":               {func(f *Fence) { f.Dead, f.Unclean = false, true }, FenceNow},
		"unclean restart, report due":   {func(f *Fence) { f.Dead, f.Unclean, f.MayExplain = false, true, true }, FenceLater},
		"exempt":                        {func(f *Fence) { f.Exempt = true }, CancelFence},
		"stopping":                      {func(f *Fence) { f.Mode = Stopping }, CancelFence},
		"maintenance":                   {func(f *Fence) { f.Mode = Maintenance }, CancelFence},
		"maintenance, writes wait":      {suspended, FenceNow},
		"maintenance, with the vote":    {func(f *Fence) { suspended(f); f.Quorum = withWitness(quorum.Alone) }, CancelFence},
		"maintenance, peer serves":      {func(f *Fence) { suspended(f); f.PeerServes = true }, CancelFence},
		"maintenance, that peer is off": {func(f *Fence) { suspended(f); f.PeerServes, f.Status = true, foundOff(1.5) }, FenceNow},
		"no vote":                       {func(f *Fence) { f.Rank, f.Quorum = 0, withWitness(quorum.Both) }, FenceLater},
		"returning":                     {func(f *Fence) { f.Rank, f.Returning = 0, true }, FenceLater},
		"futile":                        {func(f *Fence) { f.Futile = "stale" }, SpareFutile},
		"futile, connected, no delay":   {func(f *Fence) { f.Futile, f.Connected, f.Delay = "no disk", true, 0 }, SpareConnected},
		"futile, peer hangs":            {hung, FenceNow},
		"futile, standby hangs":         {func(f *Fence) { hung(f); f.PeerServes, f.Replaceable = false, true }, FenceNow},
		"futile, peer cannot fence":     {func(f *Fence) { hung(f); f.PeerWouldFence = false }, SpareFutile},
		"futile, network was down":      {func(f *Fence) { hung(f); f.Status.OnSince = sinceHeartbeat(20) }, SpareFutile},
		"connected":                     {func(f *Fence) { f.Rank, f.Connected = 0, true }, SpareConnected},
		"off":                           {func(f *Fence) { f.Status = foundOff(1.5) }, FenceNow},
		"off, but connected":            {func(f *Fence) { f.Status, f.Connected = foundOff(1.5), true }, FenceLater},
		"off too long ago":              {func(f *Fence) { f.Status, f.Now = foundOff(1.5), sinceHeartbeat(9.5) }, FenceLater},
		"peer gives way":                {func(f *Fence) { f.PeerGivesWay, f.Reached = true, time.Time{} }, FenceNow},
		"peer gave way too long ago":    {func(f *Fence) { f.PeerGivesWay, f.Now = true, sinceHeartbeat(8) }, FenceLater},
		"early answer":                  {earlyAnswer, ProbeDevice},
		"early answer, with the vote":   {func(f *Fence) { earlyAnswer(f); f.Quorum = withWitness(quorum.Alone) }, FenceNow},
	} {
		f := waitingStandby()
		c.change(&f)
		waits := c.want == FenceLater || c.want == SpareConnected || c.want == SpareFutile
		if d := f.Decide(); d.Verdict != c.want || d.Until.After(f.Now) != waits {
			t.Errorf("%s: got %+v, want verdict %d", name, d, c.want)
		}
	}
}

func TestFenceTurn(t *testing.T) {
	for name, c := range map[string]struct {
		change func(*Fence)
		want   float64
	}{
		"standby":               {func(*Fence) {}, 10},
		"no status call":        {func(f *Fence) { f.Probes = false }, 8},
		"fast device":           {func(f *Fence) { f.DeviceTime = time.Second }, 10},
		"slow device":           {func(f *Fence) { f.DeviceTime = 8 * time.Second }, 14},
		"with the vote":         {func(f *Fence) { f.Quorum = withWitness(quorum.Alone) }, 5},
		"peer concedes":         {func(f *Fence) { f.PeerConceded = true }, 5},
		"active node concedes":  {func(f *Fence) { f.Rank, f.Conceded = 0, true }, 15},
		"both concede":          {func(f *Fence) { f.Conceded, f.PeerConceded = true, true }, 20},
		"cut off":               {func(f *Fence) { f.CutOff, f.PeerConceded = true, true }, 30},
		"a link is still alive": {func(f *Fence) { f.SilentAt = sinceHeartbeat(12) }, 12},
	} {
		f := waitingStandby()
		c.change(&f)
		if got := f.Turn().Sub(sinceHeartbeat(0)).Seconds(); got != c.want {
			t.Errorf("%s: the turn comes after %g s, want %g s", name, got, c.want)
		}
	}
}

func TestRanks(t *testing.T) {
	for _, c := range []struct {
		sides         Sides
		first, second Rank
	}{
		{Sides{}, 2, 3},
		{Sides{Serves: true}, 0, 0},
		{Sides{Serves: true, PeerServes: true}, 0, 1},
		{Sides{PeerServes: true}, 1, 1},
		{Sides{PeerServes: true, Changed: true}, 2, 1},
		{Sides{Serves: true, Rebooted: true}, 2, 3},
		{Sides{Begun: true, Rebooted: true}, 0, 0},
	} {
		second := c.sides
		second.Second = true
		if c.sides.Rank() != c.first || second.Rank() != c.second {
			t.Errorf("%+v: got %d and %d", c, c.sides.Rank(), second.Rank())
		}
	}
	for _, c := range []struct {
		classes       Classes
		first, second Rank
	}{
		{Classes{}, 2, 3},
		{Classes{Serves: true, ServesAll: true}, 0, 0},
		{Classes{Serves: true}, 0, 1},
		{Classes{PeerServesAll: true}, 1, 1},
	} {
		second := c.classes
		second.Second = true
		if c.classes.Rank() != c.first || second.Rank() != c.second {
			t.Errorf("%+v: got %d and %d", c, c.classes.Rank(), second.Rank())
		}
	}
}

func TestPowerDecide(t *testing.T) {
	stale := func(p *Power) { p.Quorum, p.NeedsPeer = Quorum{}, true }
	alive := func(p *Power) { p.DeadAt, p.ProbeAt = time.Time{}, p.Now }
	for name, c := range map[string]struct {
		change func(*Power)
		want   PowerVerdict
	}{
		"off, the vote may come":   {func(*Power) {}, LeavePower},
		"off, no vote in deadtime": {func(p *Power) { p.Now = sinceHeartbeat(6) }, PowerPeerOn},
		"stale, connected":         {func(p *Power) { stale(p); p.Connected = true }, LeavePower},
		"stale":                    {stale, PowerPeerOn},
		"stale, power unknown":     {func(p *Power) { stale(p); p.Status = PowerStatus{} }, AskPower},
		"stale, second time":       {func(p *Power) { stale(p); p.Stage = PoweredOn }, LeavePower},
		"stale, off on purpose":    {func(p *Power) { stale(p); p.OnPurpose = true }, LeavePower},
		"stale, fencing":           {func(p *Power) { stale(p); p.Fencing = true }, LeavePower},
		"stale, maintenance mode":  {func(p *Power) { stale(p); p.Mode = Maintenance }, LeavePower},
		"stale, stopping":          {func(p *Power) { stale(p); p.Mode = Stopping }, LeavePower},
		"late peer":                {func(p *Power) { alive(p); p.Status = PowerStatus{} }, AskPower},
		"late peer, already asked": {alive, LeavePower},
	} {
		p := Power{
			Loss: Loss{Quorum: withWitness(quorum.Both), Now: sinceHeartbeat(4), Joined: true}, Status: foundOff(3.5),
			DeadAt: sinceHeartbeat(3), Deadtime: 3 * time.Second,
		}
		c.change(&p)
		if d := p.Decide(); d.Verdict != c.want {
			t.Errorf("%s: got %+v, want verdict %d", name, d, c.want)
		}
	}
}

// A node announces a longer deadtime in its first seconds, so its peer fences it later.
func TestAStandbyThatHasJustStartedWaitsLongerForASlowDevice(t *testing.T) {
	f := Fence{Delay: 5 * time.Second, Keepalive: time.Second / 2, DeviceTime: 8 * time.Second, PeerLag: 2 * time.Second}
	if got := f.RaceDelay(); got != 11*time.Second {
		t.Errorf("it waits %s", got)
	}
	if f.Keepalive /= 4; f.RaceDelay() != 11*time.Second {
		t.Errorf("with the fast timings, it waits only %s", f.RaceDelay())
	}
	if f.DeviceTime = time.Second; f.RaceDelay() != f.Delay {
		t.Errorf("with a fast device, it waits %s", f.RaceDelay())
	}
}
