package netaddr

import (
	"context"
	"errors"
	"fmt"
	"os"

	"golang.org/x/sys/unix"
)

// Changes calls changed each time when the kernel tells that an interface or an address has
// changed, until ctx ends. What exactly has changed is not looked at: List knows. The error is
// that of the beginning; the network namespace is that of the caller.
func Changes(ctx context.Context, changed func()) error {
	return subscribe(ctx, addressGroups, changed)
}

// RouteChanges is Changes that also reports changes of routes.
func RouteChanges(ctx context.Context, changed func()) error {
	return subscribe(ctx, addressGroups|unix.RTMGRP_IPV4_ROUTE|unix.RTMGRP_IPV6_ROUTE, changed)
}

const addressGroups = unix.RTMGRP_LINK | unix.RTMGRP_IPV4_IFADDR | unix.RTMGRP_IPV6_IFADDR

func subscribe(ctx context.Context, groups uint32, changed func()) error {
	fd, err := unix.Socket(unix.AF_NETLINK, unix.SOCK_RAW|unix.SOCK_CLOEXEC|unix.SOCK_NONBLOCK, unix.NETLINK_ROUTE)
	if err != nil {
		return fmt.Errorf("watch addresses: %w", err)
	}
	if err := unix.Bind(fd, &unix.SockaddrNetlink{Family: unix.AF_NETLINK, Groups: groups}); err != nil {
		_ = unix.Close(fd)
		return fmt.Errorf("watch addresses: %w", err)
	}
	f := os.NewFile(uintptr(fd), "netlink")
	stop := context.AfterFunc(ctx, func() { _ = f.Close() })
	go func() {
		defer stop()
		defer func() { _ = f.Close() }()
		buf := make([]byte, 64<<10)
		for {
			_, err := f.Read(buf)
			if err != nil && !errors.Is(err, unix.ENOBUFS) { // that is: more than could be kept has changed
				return
			}
			changed()
		}
	}()
	return nil
}
