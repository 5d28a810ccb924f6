// Package nic finds network interfaces by the names that the configuration uses, and
// reports whether they have carrier.
//
// A configured name may be an alternative name of an interface (altname), and an interface may
// be renamed, or deleted and created again, while the daemon runs. An interface that has the
// name now always wins. Otherwise the name means the interface that last had it.
package nic

import (
	"errors"
	"fmt"
	"maps"
	"net"
	"os"
	"slices"
	"strconv"
	"strings"
	"sync"

	"github.com/vishvananda/netlink"
)

// ErrNotFound has the text that package net uses for a missing interface.
var ErrNotFound = errors.New("no such network interface")

// ByName is net.InterfaceByName that also accepts alternative names.
func ByName(name string) (*net.Interface, error) {
	link, err := linkByName(name)
	if err != nil {
		return nil, err
	}
	return net.InterfaceByIndex(link.Attrs().Index)
}

func linkByName(name string) (netlink.Link, error) {
	// The kernel would drop a label (eth0:0), and refuses a name beyond 127 bytes as malformed.
	if name == "" || len(name) > 127 || strings.Contains(name, ":") {
		return nil, ErrNotFound
	}
	link, err := netlink.LinkByName(name)
	if _, missing := errors.AsType[netlink.LinkNotFoundError](err); missing {
		return nil, ErrNotFound
	}
	return link, err
}

// Tracker remembers which interface each name last stood for. It belongs to one network
// namespace. The zero value is ready, and its methods may be called from any goroutine.
type Tracker struct {
	mu      sync.Mutex
	indexes map[string]int
	export  bool // the environment is kept up to date
}

// Default is the tracker of this process.
var Default = &Tracker{}

// Find returns the interface that a name without a label stands for.
func (t *Tracker) Find(name string) (netlink.Link, error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	link, err := linkByName(name)
	index, known := t.indexes[name]
	switch {
	case err == nil && index != link.Attrs().Index:
		t.remember(name, link.Attrs().Index)
	case errors.Is(err, ErrNotFound) && known:
		if renamed, err := netlink.LinkByIndex(index); err == nil {
			return renamed, nil
		}
	}
	return link, err
}

// Name translates a configured name, with or without a label, into the one that the kernel
// uses now: eth0:1 becomes lan0:1. A name that stands for no interface is returned unchanged.
func (t *Tracker) Name(name string) string {
	base, _, _ := strings.Cut(name, ":")
	link, err := t.Find(base)
	if err != nil {
		return name
	}
	return link.Attrs().Name + name[len(base):]
}

// envName holds "NAME INDEX" pairs, separated by spaces.
const envName = "HEARTBEATD_INTERFACES"

// KeepAcrossExec loads what this process knew before it executed itself again. From then on
// it keeps the environment up to date, so that any exec with os.Environ passes the names on.
func (t *Tracker) KeepAcrossExec() {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.indexes, t.export = decode(os.Getenv(envName)), true
}

func (t *Tracker) remember(name string, index int) {
	if t.indexes == nil {
		t.indexes = map[string]int{}
	}
	t.indexes[name] = index
	if t.export {
		_ = os.Setenv(envName, encode(t.indexes)) // fails only for a NUL, which no interface has in its name
	}
}

func encode(indexes map[string]int) string {
	var pairs []string
	for _, name := range slices.Sorted(maps.Keys(indexes)) {
		pairs = append(pairs, fmt.Sprint(name, " ", indexes[name]))
	}
	return strings.Join(pairs, " ")
}

// decode skips pairs that it cannot read.
func decode(text string) map[string]int {
	indexes := map[string]int{}
	for words := strings.Fields(text); len(words) >= 2; words = words[2:] {
		if index, err := strconv.Atoi(words[1]); err == nil && index > 0 {
			indexes[words[0]] = index
		}
	}
	return indexes
}
