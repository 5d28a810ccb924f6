package cluster

import "example.org/classicha.git/heartbeatd/cluster/internal/lostaddr"

// Place is the state of the interface that had a missing address.
type Place lostaddr.Place

// The states, from the best to the worst.
const (
	PlaceReady = Place(lostaddr.PlaceReady) // up, with the machine's own address, if it had one
	PlaceBare  = Place(lostaddr.PlaceBare)  // up, but its own address is missing too: the network is being started
	PlaceDown  = Place(lostaddr.PlaceDown)  // down or gone
)

// Addresses tells which service addresses of a running group are on no interface any more. The
// daemon says it when that changes, and again when the network has changed.
type Addresses struct {
	Group   int
	Missing []string // none: all are there again
	Place   Place
	Routes  []string // words of IPsrcaddr and Route resources that have stopped
}

func (Addresses) event() {}
