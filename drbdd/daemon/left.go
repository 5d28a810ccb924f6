package daemon

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"

	"example.org/classicha.git/drbdd/blockdev"
	"example.org/classicha.git/drbdd/blockdev/fuse"
	"example.org/classicha.git/drbdd/blockdev/fuse/keeper"
	"example.org/classicha.git/drbdd/blockdev/ublk"
	"example.org/classicha.git/drbdd/replica"
)

// left is the kind of device that a predecessor left by that name, empty if there is none: with the keeper, or in
// the kernel.
func (s *Server) left(name string) string {
	switch {
	case s.kept()[name]:
		return frontFuse
	case ublk.Left(filepath.Join(s.set.RunDir, name)):
		return frontUblk
	}
	return ""
}

// goesOnWith is the device that a predecessor left; nil if there is none, or none that can be saved.
func (s *Server) goesOnWith(ctx context.Context, v *volume) (blockdev.FrontEnd, error) {
	var f blockdev.FrontEnd
	var kernels string // the device below the node
	var err error
	switch s.left(v.name()) {
	case frontFuse:
		opt := s.fuseOptions(v)
		if opt.Keeper == nil {
			return nil, nil
		}
		st, files, e := opt.Keeper.(*keeper.Client).Take(ctx, opt.Name)
		if errors.Is(e, keeper.ErrNone) {
			return nil, nil
		}
		if e != nil {
			return nil, e
		}
		var d *fuse.Device
		if d, err = fuse.Resume(v, opt, st, files); err == nil {
			f, kernels = d, d.Loop()
		}
	case frontUblk:
		var d *ublk.Device
		if d, err = ublk.Resume(ctx, v, s.ublkOptions(v)); err == nil {
			f, kernels = d, d.Kernel()
		}
	default:
		return nil, nil
	}
	if err != nil {
		s.logf(replica.Error, "block "+v.name(), "cannot resume the device of the previous drbdd: %v", err)
		return nil, nil
	}
	s.logf(replica.Info, "block "+v.name(), "resuming the device of the previous drbdd")
	v.sectors.shown.Store(sectorOf(kernels))
	return f, nil
}

// keeperClient connects to the keeper, and starts it if it is not there.
func (s *Server) keeperClient() (*keeper.Client, error) {
	s.keeperMu.Lock()
	defer s.keeperMu.Unlock()
	if s.keeper != nil {
		if _, err := s.keeper.List(); err == nil {
			return s.keeper, nil
		}
		_ = s.keeper.Close() // it does not answer
		s.keeper = nil
	}
	k, err := keeper.Connect(filepath.Join(s.set.RunDir, "keeper"), keeper.Start("drbdd", "keeper"))
	if err != nil {
		return nil, err
	}
	s.keeper = k
	s.keeperWatch.Do(func() { go s.watchKeeper() })
	return k, nil
}

// kept lists the devices that the keeper holds from a predecessor.
func (s *Server) kept() map[string]bool {
	m := map[string]bool{}
	if _, err := os.Stat(filepath.Join(s.set.RunDir, "keeper")); err != nil {
		return m
	}
	if k, err := s.keeperClient(); err == nil {
		names, _ := k.List()
		for _, n := range names {
			m[n] = true
		}
	}
	return m
}

// giveUp removes a ublk device that nobody serves, whoever has it open. The name is drbdN, or the kernel's
// ublkbN, which also finds a device whose run-dir is gone.
func giveUp(set Settings, name string) error {
	var refusal string
	file := filepath.Join(set.RunDir, name)
	digits, kernels := strings.CutPrefix(name, "ublkb")
	switch n, err := strconv.ParseUint(digits, 10, 31); {
	case kernels && err == nil:
		if err := ublk.GiveUp(uint32(n), set.RunDir, set.DevDir); !errors.Is(err, os.ErrNotExist) {
			return err
		}
		refusal = "there is no ublk device " + name
	case ublk.Left(file):
		return ublk.Forget(ublk.Options{Name: name, File: file, Node: filepath.Join(set.DevDir, name)})
	default:
		refusal = "drbdd has not left behind a ublk device named " + name
	}
	if orphans := ublk.Orphans(); len(orphans) > 0 {
		return fmt.Errorf("%s; these ublk devices have no server: %s (for example, run drbdd --give-up=%s)", refusal, strings.Join(orphans, ", "), orphans[0])
	}
	return fmt.Errorf("%s; to fail the waiting I/O of a loop device, run echo 1 >/sys/fs/fuse/connections/N/abort", refusal)
}

// forget removes the device that a predecessor left of a volume. While it is open, the error is a
// *blockdev.BusyError.
func (s *Server) forget(ctx context.Context, v *volume) error {
	if err := s.waitedFor(v); err != nil {
		return err
	}
	if s.left(v.name()) != frontFuse {
		return ublk.ForgetUnused(ctx, s.ublkOptions(v))
	}
	k, err := s.keeperClient()
	if err != nil {
		return err
	}
	st, files, err := k.Take(ctx, v.name())
	if errors.Is(err, keeper.ErrNone) {
		return nil
	}
	if err != nil {
		return err
	}
	return fuse.Forget(fuse.Options{Name: v.name(), Keeper: k, Log: s.warn(v)}, st, files)
}

// waitedFor is a *blockdev.BusyError if applications have the device of a volume open that a
// predecessor left: they wait for this node to be Primary again, and go on with what
// they remember of the data.
func (s *Server) waitedFor(v *volume) error {
	var h []blockdev.Holder
	var err error
	node := s.node(v)
	switch s.left(v.name()) {
	case frontFuse:
		k, e := s.keeperClient()
		if e != nil {
			return e
		}
		h, err = fuse.Users(node, os.Getpid(), k.PID())
	case frontUblk:
		h, err = ublk.Users(s.ublkOptions(v).File)
	}
	if err != nil || len(h) == 0 {
		return err
	}
	return &blockdev.BusyError{Device: node, Holders: h}
}
