package model

// Place is the state of the interface that had a missing address.
type Place uint8

func (p Place) String() string {
	return [...]string{"the interface is up", "the interface has lost its own address too", "the interface is down"}[p]
}

// The states, from the best to the worst.
const (
	PlaceReady Place = iota // up, with the machine's own address, if it had one
	PlaceBare               // up, but its own address is missing too: the network is being started
	PlaceDown               // down or gone: a start script might bring it up against the operator's will
)

// LostCarrier is a virtual IP or an announced address whose interface has no carrier, is down or does not exist.
type LostCarrier struct {
	Group, Resource int // indices in the groups and in the resources of that group; -1 if it is not a resource
	Address         string
	Interface       string // "" if no interface has a network for the address
}
