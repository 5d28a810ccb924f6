//go:build linux

package main

import (
	"cmp"
	"os"
	"runtime"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/sys/unix"

	"example.org/classicha.git/tests/drbd/rig"
)

// This file joins the nodes with two TUN devices and delays their packets, because not every kernel has netem.

// openTUN moves the calling thread into the node's network namespace, and creates the replication link there.
func openTUN(n *rig.Node) (int32, error) {
	ns, err := os.Open(namespace(n))
	if err != nil {
		return -1, err
	}
	defer func() { _ = ns.Close() }()
	if err := unix.Setns(int(ns.Fd()), unix.CLONE_NEWNET); err != nil {
		return -1, err
	}
	fd, err := unix.Open("/dev/net/tun", unix.O_RDWR|unix.O_NONBLOCK|unix.O_CLOEXEC, 0)
	request, _ := unix.NewIfreq(link) // The name is short enough.
	request.SetUint16(unix.IFF_TUN | unix.IFF_NO_PI | unix.IFF_VNET_HDR)
	// With these offloads, packets of 64 KiB pass whole, as on a veth.
	return int32(fd), cmp.Or(err, unix.IoctlIfreq(fd, unix.TUNSETIFF, request), unix.IoctlSetInt(fd, unix.TUNSETOFFLOAD, unix.TUN_F_CSUM|unix.TUN_F_TSO4))
}

func (p *pair) startDelayLine() {
	var running sync.WaitGroup
	var stop atomic.Bool
	p.script.Cleanup(func() { stop.Store(true); running.Wait() })
	opened := make(chan error)
	running.Go(func() {
		runtime.LockOSThread() // The thread ends with the goroutine.
		a, errA := openTUN(p.A)
		b, errB := openTUN(p.B)
		defer func() { _, _ = unix.Close(int(a)), unix.Close(int(b)) }()
		err := cmp.Or(errA, errB, unix.Prctl(unix.PR_SET_TIMERSLACK, 1, 0, 0, 0))
		if opened <- err; err == nil {
			forward([]unix.PollFd{{Fd: a, Events: unix.POLLIN}, {Fd: b, Events: unix.POLLIN}}, p.stage.delay/2, &stop)
		}
	})
	p.Must(<-opened)
}

// forward treats an error as a lost packet.
func forward(ends []unix.PollFd, delay time.Duration, stop *atomic.Bool) {
	type packet struct {
		due      time.Time
		to, size int
		data     [66000]byte
	}
	var queue []*packet
	free := sync.Pool{New: func() any { return new(packet) }}
	for !stop.Load() {
		wait := unix.Timespec{Nsec: 1e8}
		if len(queue) > 0 {
			wait = unix.NsecToTimespec(max(0, time.Until(queue[0].due).Nanoseconds()))
		}
		_, _ = unix.Ppoll(ends, &wait, nil)
		for i, end := range ends {
			if end.Revents&unix.POLLIN == 0 {
				continue
			}
			next, _ := free.Get().(*packet)
			if next.size, _ = unix.Read(int(end.Fd), next.data[:]); next.size > 0 {
				next.due, next.to = time.Now().Add(delay), int(ends[1-i].Fd)
				queue = append(queue, next)
			}
		}
		for ; len(queue) > 0 && !queue[0].due.After(time.Now()); queue = queue[1:] {
			_, _ = unix.Write(queue[0].to, queue[0].data[:queue[0].size])
			free.Put(queue[0])
		}
	}
}
