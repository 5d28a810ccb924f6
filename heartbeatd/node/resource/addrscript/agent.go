package addrscript

import (
	"bytes"
	"fmt"
	"math"
	"net"
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"syscall"

	"example.org/classicha.git/heartbeatd/catalog/ipaddr"
	"example.org/classicha.git/heartbeatd/network/netaddr"
	"example.org/classicha.git/heartbeatd/network/nic"

	"github.com/vishvananda/netlink"
	"golang.org/x/sys/unix"
)

// Agent does what the scripts do. Its methods may be called from any goroutine.
type Agent struct {
	Announcer *netaddr.Announcer
	// Log writes a line in the name of a script and its instance: IPaddr2, IPaddr2_10.0.0.1.
	Log func(script, instance, text string)

	mu      sync.Mutex // one change at a time: of labels, and of the switch that a stop may turn
	contest contest
}

// Answer is what a run of the script would have come to.
type Answer struct {
	Exit   int
	Output string // on standard output
}

// What the scripts print (resource.d/hafuncs).
var (
	success = Answer{0, "INFO:  Success\n"}
	running = Answer{0, "INFO:  Running OK\n"}
	stopped = Answer{7, "INFO:  Resource is stopped\n"}
)

// Run does what a script would do with these arguments, the operation last. It is false when
// the script itself has to run; then nothing has changed.
func (a *Agent) Run(script string, args []string, env func(string) string) (Answer, bool) {
	name := filepath.Base(script)
	kind, known := ipaddr.Scripts[name]
	if !known || len(args) < 2 || !ours(script, env) {
		return Answer{}, false
	}
	word, ok := ipaddr.Parse(name, args[:len(args)-1])
	if !ok {
		return Answer{}, false
	}
	c := &call{Agent: a, kind: kind, env: env, word: currentNames(word)}
	instance := name + "_" + word.Text
	var answer Answer
	var err error
	switch args[len(args)-1] {
	case "status":
		answer, err = c.status()
	case "start":
		answer, err = c.start(func(text string) { a.Log(name, instance, text) })
	case "stop":
		answer, err = c.stop(func(text string) { a.Log(name, instance, text) })
	default:
		err = errOdd
	}
	return answer, err == nil
}

// Close ends the questions that are still asked.
func (a *Agent) Close() { a.contest.close() }

// call is one run.
type call struct {
	*Agent
	kind ipaddr.Script
	env  environment
	word ipaddr.Word
}

// currentNames replaces an alternative or former name of the word's interface.
func currentNames(w ipaddr.Word) ipaddr.Word {
	if now := nic.Default.Name(w.Interface); now != w.Interface {
		if w.Label != "" {
			w.Label = now + strings.TrimPrefix(w.Label, w.Interface)
		}
		if len(w.Label) >= unix.IFNAMSIZ {
			w.Label = ""
		}
		w.Interface = now
	}
	return w
}

// where finds the address on this machine. Other interfaces than the named one count for a
// stop, and if the named one has become a port of a bridge or bond, which takes its addresses.
func (c *call) where(forStop bool) (ipaddr.Address, bool, error) {
	find := c.word.Anywhere
	if name := c.word.Interface; name != "" {
		link, err := netlink.LinkByName(name)
		if err != nil {
			return ipaddr.Address{}, false, errOdd // The script deals with an interface that is gone.
		}
		if !forStop && link.Attrs().MasterIndex == 0 {
			find = c.word.Where
		}
	}
	have, err := held(c.word.IP)
	at, here := find(have)
	return at, here, err
}

func (c *call) status() (Answer, error) {
	_, here, err := c.where(false)
	if here {
		return running, err
	}
	return stopped, err
}

func (c *call) start(log func(string)) (Answer, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	_, here, err := c.where(false)
	if err != nil {
		return Answer{}, err
	}
	if here {
		log("INFO:  Success")
		return success, nil
	}
	w, link, err := c.place()
	if err != nil {
		return Answer{}, err
	}
	if err := os.MkdirAll(c.env.tmp(), 0o755); err != nil {
		return Answer{}, err
	}
	if err := add(w, link); err != nil {
		return Answer{}, err
	}
	c.quiet()
	c.Announcer.Arrived(w.IP, announcedOn(link))
	for _, line := range w.Lines(c.env.bin(), c.env.tmp()) {
		log(line)
	}
	log("INFO:  Success")
	c.contest.ask(w, log)
	return success, nil
}

// announcedOn is the interface as net has it: the loopback one has no hardware address.
func announcedOn(link netlink.Link) *net.Interface {
	at := link.Attrs()
	on := &net.Interface{Index: at.Index, Name: at.Name, Flags: at.Flags}
	if at.Flags&net.FlagLoopback == 0 {
		on.HardwareAddr = at.HardwareAddr
	}
	return on
}

// place says where the address goes, and with which mask and label.
func (c *call) place() (ipaddr.Word, netlink.Link, error) {
	w := c.word
	if w.Routed() {
		to, err := routes(w.IP)
		if err != nil {
			return w, nil, err
		}
		var ok bool
		if w, ok = w.Place(c.kind, to); !ok {
			return w, nil, errOdd
		}
	}
	link, err := netlink.LinkByName(w.Interface)
	if err != nil {
		return w, nil, err
	}
	if c.kind.Labels && w.Label == "" && w.IP.Is4() {
		have, err := addresses(w.IP, func(e netaddr.Entry) bool { return e.Index == link.Attrs().Index })
		if err != nil {
			return w, nil, err
		}
		w = w.NextLabel(have)
	}
	return w, link, nil
}

// add puts the address on its interface and brings that up. After an error it is not there.
func add(w ipaddr.Word, link netlink.Link) error {
	a := &netlink.Addr{IPNet: &net.IPNet{IP: w.IP.AsSlice(), Mask: net.CIDRMask(w.Bits, w.IP.BitLen())}, Label: w.Label}
	if w.IP.Is6() {
		// Without duplicate detection: the address must answer now, and its last owner is known
		// to be gone.
		a.Flags = unix.IFA_F_NODAD
		// Without a preferred lifetime, it does not become the source of the node's own traffic.
		forever := uint32(math.MaxUint32)
		a.PreferedLft, a.ValidLft = 0, int(forever)
		if a.ValidLft < 0 {
			return errOdd // With 32 bits, the library cannot express this lifetime.
		}
	} else if w.Broadcast.IsValid() && w.Bits < 31 {
		a.Broadcast = w.Broadcast.AsSlice()
	}
	if err := netlink.AddrAdd(link, a); err != nil {
		return err
	}
	if link.Attrs().Flags&net.FlagUp != 0 {
		return nil
	}
	err := netlink.LinkSetUp(link)
	if err != nil {
		_ = netlink.AddrDel(link, a)
	}
	return err
}

func (c *call) stop(log func(string)) (Answer, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	// Until the address is gone, nothing has been done that the script would not do again.
	c.quiet()
	c.Announcer.Remove(c.word.IP)
	line := ""
	for {
		at, here, err := c.where(true)
		if err != nil {
			return Answer{}, err
		}
		if !here {
			break
		}
		if err := remove(at); err != nil {
			return Answer{}, err
		}
		line = at.Removed()
	}
	if line != "" {
		log(line)
	}
	log("INFO:  Success")
	return success, nil
}

// Remove takes a virtual IP from wherever it still is, and returns those interfaces. named is
// the interface in haresources, or empty.
func (a *Agent) Remove(ip netip.Addr, named string) (from []string, err error) {
	a.mu.Lock()
	defer a.mu.Unlock()
	word := currentNames(ipaddr.Word{IP: ip, Interface: named})
	have, err := held(ip)
	for err == nil {
		at, here := word.Anywhere(have)
		if !here {
			break
		}
		if err := remove(at); err != nil {
			return from, fmt.Errorf("remove %s from %s: %w", ip, at.Interface, err)
		}
		from = append(from, at.Interface)
		have = slices.DeleteFunc(have, func(o ipaddr.Address) bool { return o == at })
	}
	return from, err
}

// remove takes an address away. When it is the first one of its network on the interface, the
// kernel would take the others of that network with it, unless it is told to promote one.
func remove(at ipaddr.Address) error {
	if at.Peer {
		return errOdd
	}
	link, err := netlink.LinkByName(at.Interface)
	if err != nil {
		return err
	}
	if at.IP.Is4() && !at.Secondary {
		promote := "/proc/sys/net/ipv4/conf/" + at.Interface + "/promote_secondaries"
		if old, err := os.ReadFile(promote); err == nil && strings.TrimSpace(string(old)) == "0" && os.WriteFile(promote, []byte("1\n"), 0) == nil {
			defer func() { _ = os.WriteFile(promote, old, 0) }()
		}
	}
	return netlink.AddrDel(link, &netlink.Addr{IPNet: &net.IPNet{IP: at.IP.AsSlice(), Mask: net.CIDRMask(at.Bits, at.IP.BitLen())}})
}

// quiet ends an announcer that a run of the script has left behind.
func (c *call) quiet() {
	file := c.env.tmp() + "/send_arp-" + c.word.Text
	text, err := os.ReadFile(file)
	if err != nil {
		return
	}
	pid, err := strconv.Atoi(strings.TrimSpace(string(text)))
	if err == nil && pid > 1 {
		// The number may belong to another program by now.
		if line, _ := os.ReadFile(fmt.Sprintf("/proc/%d/cmdline", pid)); bytes.Contains(line, []byte("send_arp")) {
			_ = syscall.Kill(pid, syscall.SIGTERM)
		}
	}
	_ = os.Remove(file)
}
