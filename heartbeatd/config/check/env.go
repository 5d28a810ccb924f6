package check

import (
	"net/netip"

	"example.org/classicha.git/heartbeatd/config"
)

// Env is what the checks must know about the machine beyond what the parsers ask. A nil function means "unknown" here, too.
type Env struct {
	config.Env

	// Locate is how the daemon finds what runs a resource, arguments included: a
	// template of systemd needs one, another unit takes none.
	Locate func(r config.Resource) error
	// Agent says why the OCF agent of a group's resource could not be run; "" means that it could, or that it has none.
	Agent func(g config.Group, resource int) (problem, remedy string)
	// Units finds what the settings of systemd do to the resources of a group.
	Units func(g config.Group) []UnitProblem
	// Mirrors reads drbd.conf. It is asked only if haresources names DRBD.
	Mirrors func() config.Mirrors
	// InterfaceOf finds the interface of a virtual IP for which haresources names none; "" if there is none.
	InterfaceOf func(netip.Addr) string
	// Witness asks the witness host of haext.cf.
	Witness func(c *config.Config) WitnessState
	// WatchdogInUse says which other program has the watchdog open; "" means none.
	WatchdogInUse func(device string) (problem, remedy string)
	// Bucket replaces Witness for a witness in a bucket, and reports why it cannot be used.
	Bucket func(c *config.Config) error

	// Answering finds out which addresses are in use on the network by other
	// machines, and by which of the other nodes, if by one of them. Addresses
	// that this machine has itself are left out.
	Answering func(asks []AddressAsk, nodes []string) []AddressAnswer
}

// AddressAsk is a question to Env.Answering. An empty NIC is found by the
// routing table.
type AddressAsk struct {
	Addr netip.Addr
	NIC  string
}

// AddressAnswer is an address that another machine answers for. Node is the node
// of the cluster that it is; Foreign says that it is surely none.
type AddressAnswer struct {
	Addr     netip.Addr
	NIC, MAC string
	Node     string
	Foreign  bool
}

// UnitProblem is a setting of a systemd unit that is in the way of the cluster.
type UnitProblem struct {
	Resource     int // in its group
	Text, Remedy string
}

// WitnessState is what a request to a witness host has shown.
type WitnessState struct {
	Answers        bool
	Disk           string // This is the problem of its disk, or "".
	HasClusterKeys bool   // It answers with the nodes' own keys, and not with those derived for it.
}
