package replica_test

import (
	"testing"
	"time"

	"example.org/classicha.git/drbdd/replica"
	"example.org/classicha.git/drbdd/wire"
)

const (
	kib = 1 << 10

	gigabit = 125e6 // bytes per second
)

// lan is a pair with the default options, SSDs and a link of 10 Gbit/s.
func lan() timedSetup {
	return timedSetup{
		disk: channel{bytesPerSecond: 400e6, latency: 100 * time.Microsecond},
		link: channel{bytesPerSecond: 10 * gigabit, latency: 50 * time.Microsecond},
		size: 4096 * mib, net: replica.DefaultNetOptions(), options: replica.DefaultDiskOptions(),
	}
}

// wan is a pair whose link has that speed and a round trip of 80 ms.
func wan(bytesPerSecond float64) timedSetup {
	s := lan()
	s.link = channel{bytesPerSecond: bytesPerSecond, latency: 40 * time.Millisecond}
	return s
}

func with(s timedSetup, change func(*replica.DiskOptions)) timedSetup {
	change(&s.options)
	return s
}

func expectRate(t *testing.T, got, want float64) {
	t.Helper()
	t.Logf("the resync moves %.0f KiB/s", got/kib)
	if got < 0.9*want || got > 1.15*want {
		t.Errorf("want about %.0f KiB/s", want/kib)
	}
}

// mostInFlight runs for a time, and returns the most bytes that the source had to send or had on the link.
func mostInFlight(p *timedPair, d time.Duration) (most float64) {
	for range d / time.Millisecond {
		p.run(time.Millisecond)
		most = max(most, (p.source.link.free-p.Now()).Seconds()*p.link.bytesPerSecond)
	}
	return most
}

func TestResyncRateInTheFirstTenSeconds(t *testing.T) {
	withChecksums := lan()
	withChecksums.net.CsumsAlg = "crc32c"
	for name, c := range map[string]struct {
		setup timedSetup
		want  float64
	}{
		"defaults":               {lan(), 100 * mib},
		"c-max-rate":             {with(lan(), func(o *replica.DiskOptions) { o.MaxRate = 300 * kib }), 300 * mib},
		"c-max-rate is too high": {with(lan(), func(o *replica.DiskOptions) { o.MaxRate = 4 * mib }), 400e6},
		"c-fill-target 0":        {with(lan(), func(o *replica.DiskOptions) { o.FillTarget = 0 }), 100 * mib},
		"fixed rate":             {with(lan(), func(o *replica.DiskOptions) { o.PlanAhead, o.ResyncRate = 0, 10*kib }), 10 * mib},
		"above c-max-rate":       {with(lan(), func(o *replica.DiskOptions) { o.PlanAhead, o.ResyncRate = 0, 200*kib }), 200 * mib},
		"equal checksums":        {withChecksums, 100 * mib},
		"long round trip":        {wan(gigabit / 5), gigabit / 5},
	} {
		t.Run(name, func(t *testing.T) {
			expectRate(t, startTimedResync(t, c.setup).resyncRate(10*time.Second), c.want)
		})
	}
}

// The resync keeps its rate, and the slowest writes take at most five times as long as the usual ones.
func TestResyncBesideAWriter(t *testing.T) {
	minRate := func(kiBs uint32) func(*replica.DiskOptions) {
		return func(o *replica.DiskOptions) { o.MinRate = kiBs }
	}
	slowLAN := lan()
	slowLAN.link.bytesPerSecond = gigabit
	for name, c := range map[string]struct {
		setup timedSetup
		pause time.Duration
		want  float64
	}{
		"c-min-rate":                {with(lan(), minRate(240)), 0, 240 * kib},
		"100 writes per second":     {lan(), 10 * time.Millisecond, 100 * mib},
		"c-min-rate 0":              {with(lan(), minRate(0)), 0, 100 * mib},
		"1 Gbit/s":                  {with(slowLAN, minRate(50*kib)), 0, 50 * mib},
		"fixed rate":                {with(lan(), func(o *replica.DiskOptions) { o.PlanAhead, o.ResyncRate, o.MinRate = 0, 100*kib, 0 }), 0, 100 * mib},
		"rs-discard-granularity":    {with(lan(), func(o *replica.DiskOptions) { o.RSDiscard, o.MinRate = mib, 4*kib }), time.Millisecond, 4 * mib},
		"long round trip":           {with(wan(gigabit/5), minRate(0)), 0, gigabit / 5},
		"long round trip, min rate": {with(wan(gigabit/5), minRate(10*kib)), 0, 10 * mib},
		"two writes per second":     {lan(), 511 * time.Millisecond, 100 * mib},
	} {
		t.Run(name, func(t *testing.T) {
			p := startTimedResync(t, c.setup)
			p.run(2 * time.Second)                                                     // What the resync has gained without the writer must not count against it later.
			w := p.startWriter(1+uint64(p.link.latency/(5*time.Millisecond)), c.pause) // A long link needs depth to be busy.
			p.run(2 * time.Second)
			w.latencies = nil
			expectRate(t, p.resyncRate(3*time.Second), c.want)
			usual, slowest := 2*p.link.latency+2*p.disk.latency, w.percentile(99)
			t.Logf("writes take %s (p50) and %s (p99)", w.percentile(50), slowest)
			if slowest > 5*w.percentile(50) || w.percentile(50) > 2*usual {
				t.Errorf("want a ratio of at most 5, and a p50 of at most %s", 2*usual)
			}
		})
	}
}

// Without c-min-rate, the resync and an application that never pauses both get a good part of the disks.
func TestResyncSharesTheTime(t *testing.T) {
	slow := lan()
	slow.disk = channel{bytesPerSecond: 100e6, latency: 4 * time.Millisecond}
	for name, c := range map[string]struct {
		setup timedSetup
		depth uint64
		least float64 // bytes per second
	}{
		"one writer":      {lan(), 1, 60e6},
		"eight writers":   {lan(), 8, 60e6},
		"slow disks":      {slow, 1, 5e6},
		"long round trip": {wan(gigabit / 5), 8, 2e6},
	} {
		t.Run(name, func(t *testing.T) {
			p := startTimedResync(t, with(c.setup, func(o *replica.DiskOptions) { o.MaxRate = 300 * kib }))
			w := p.startWriter(c.depth, 0)
			p.run(3 * time.Second)
			w.latencies = nil
			rate := p.resyncRate(2 * time.Second)
			beside := len(w.latencies)
			p.target.command(replica.PauseSync{On: true})
			p.run(time.Second)
			w.latencies = nil
			p.run(2 * time.Second)
			kept := float64(beside) / float64(len(w.latencies))
			t.Logf("the resync moves %.0f MB/s, and the writer keeps %.2f of its rate", rate/1e6, kept)
			if rate < c.least || kept < 0.6 {
				t.Errorf("want at least %.0f MB/s and 0.6", c.least/1e6)
			}
		})
	}
}

func TestZeroesDoNotCountAgainstTheRate(t *testing.T) {
	for name, c := range map[string]struct {
		change func(*replica.DiskOptions)
		want   float64
	}{
		"defaults":   {func(*replica.DiskOptions) {}, 400e6},
		"c-min-rate": {func(o *replica.DiskOptions) { o.MinRate = 10 * kib }, 100 * mib},
		"fixed rate": {func(o *replica.DiskOptions) { o.PlanAhead, o.ResyncRate = 0, 10*kib }, 10 * mib},
	} {
		t.Run(name, func(t *testing.T) {
			s := with(lan(), c.change)
			s.empty = s.size
			expectRate(t, startTimedResync(t, s).resyncRate(5*time.Second), c.want)
		})
	}
}

// The queue of this application makes every answer late. A small window would then fall short of c-min-rate.
func TestResyncIsNotStarved(t *testing.T) {
	s := with(lan(), func(o *replica.DiskOptions) { o.MinRate = 20 * kib })
	s.disk.bytesPerSecond = 40e6
	p := startTimedResync(t, s)
	p.startWriter(128, 0)
	p.run(2 * time.Second)
	expectRate(t, p.resyncRate(2*time.Second), 20*mib)
}

func TestResyncSpeedsUpWhenTheWriterStops(t *testing.T) {
	p := startTimedResync(t, lan())
	w := p.startWriter(1, 0)
	expectRate(t, p.resyncRate(time.Second), 100*mib) // A short resync would be over by now.
	p.run(time.Second)
	w.stopped = true
	p.run(200 * time.Millisecond)
	expectRate(t, p.resyncRate(time.Second), 100*mib)
}

// Whatever is queued for a slow link delays every state change, and the next write of an application.
func TestResyncQueueOnASlowLink(t *testing.T) {
	const speed = 1e6
	for name, c := range map[string]struct {
		fillTarget, delayTarget uint32
		least, most             float64
	}{
		"defaults":            {100, 10, 100 * kib, 512 * kib},
		"small c-fill-target": {64, 10, 32 * kib, 512 * kib},
		"c-fill-target":       {4096, 10, 1536 * kib, 2048 * kib},
		"c-delay-target":      {0, 20, 1.5 * speed, 3 * speed},
	} {
		t.Run(name, func(t *testing.T) {
			p := startTimedResync(t, with(wan(speed), func(o *replica.DiskOptions) { o.FillTarget, o.DelayTarget = c.fillTarget, c.delayTarget }))
			p.run(10 * time.Second)
			if got := mostInFlight(p, 10*time.Second); got < c.least || got > c.most {
				t.Errorf("up to %.0f KiB are queued, want %.0f to %.0f", got/kib, c.least/kib, c.most/kib)
			}
			expectRate(t, p.resyncRate(20*time.Second), speed)
		})
	}
}

func TestResyncDoesNotSendZeroes(t *testing.T) {
	s := with(lan(), func(o *replica.DiskOptions) { o.MaxRate = 4 * mib })
	s.disk.bytesPerSecond, s.link.bytesPerSecond = 2e9, gigabit
	s.size, s.empty = 1000*mib, 900*mib
	p := startTimedResync(t, s)
	took := p.runUntil("the resync has ended", func(v replica.VolumeView) bool { return v.Disk == wire.UpToDate })
	sent, speed := p.source.sentBytes+p.target.sentBytes, float64(s.size)/took.Seconds()/gigabit
	t.Logf("%d KiB were sent, and the resync was %.1f times as fast as the link", sent/kib, speed)
	if sent < 100*mib || sent > 102*mib || speed < 5 {
		t.Error("want the 100 MiB of data on the link, and at least 5 times its speed")
	}
}

// A verify and a scrub read both disks at the same time. Beside 0.6.0, they send the small requests that it accepts.
func TestComparisonsOfAnIdleMirror(t *testing.T) {
	for name, c := range map[string]struct {
		verb   replica.Verb
		narrow bool
		least  float64
	}{
		"verify":              {replica.Verify{}, false, 340e6},
		"scrub":               {replica.ScrubCmd{}, false, 340e6},
		"verify beside 0.6.0": {replica.Verify{}, true, 90e6},
		"scrub beside 0.6.0":  {replica.ScrubCmd{}, true, 90e6},
	} {
		t.Run(name, func(t *testing.T) {
			s := lan()
			s.size, s.empty, s.narrow, s.net.VerifyAlg = 256*mib, 250*mib, c.narrow, "crc32c"
			p := startTimedResync(t, s)
			p.runUntil("the resync has ended", func(v replica.VolumeView) bool { return v.Conn == wire.Connected })
			p.run(5 * time.Second)
			compares := func(v replica.VolumeView) bool { return v.Conn == wire.VerifyT || v.Scrub.Running }
			p.source.command(c.verb)
			p.runUntil("it has begun", compares)
			rate := float64(s.size) / p.runUntil("it has ended", func(v replica.VolumeView) bool { return !compares(v) }).Seconds()
			if t.Logf("%.0f MB/s", rate/1e6); rate < c.least {
				t.Errorf("want at least %.0f MB/s", c.least/1e6)
			}
		})
	}
}
