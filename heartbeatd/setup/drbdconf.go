package setup

import (
	"fmt"
	"strings"
	"time"

	"example.org/classicha.git/heartbeatd/config"
)

// outdaterSeconds returns how long drbd-peer-outdater waits for dopd. If the peer has failed, dopd can answer only after
// deadtime, stonith_delay and the fence operation. An earlier timeout would leave writes suspended.
func (a *Answers) outdaterSeconds() int {
	const fencing, least = 15 * time.Second, 30 * time.Second
	return int(max(a.ha().Deadtime+a.ext().StonithDelay+fencing, least) / time.Second)
}

// DRBDGlobal is the beginning of a new drbd.conf.
const DRBDGlobal = "global { usage-count no; }\n"

func (a *Answers) drbdConf() string { return DRBDGlobal + a.drbdResource() }

func (a *Answers) drbdResource() string {
	fencing := "resource-only"
	if len(a.Devices) > 0 || a.Witness != "" || a.sets("stonith_host", "") {
		fencing = "resource-and-stonith"
	}
	startup := `wfc-timeout 0;                # at boot, wait for the peer, which may have newer data
        degr-wfc-timeout 120;         # but not for long if the peer was already missing
        outdated-wfc-timeout 120;`
	if a.Witness != "" {
		startup = `wfc-timeout 3;                # at boot, heartbeat asks the witness whether this copy is current
        degr-wfc-timeout 3;
        outdated-wfc-timeout 3;`
	}
	timeout, pingTimeout := a.drbdSeconds(), ""
	if a.Slow {
		pingTimeout = "\n        ping-timeout 30;"
	}
	tls := "#tls yes;"
	if a.Encrypt {
		tls = "tls yes;"
	}
	var on strings.Builder
	for _, n := range a.Nodes {
		addr := n.drbdAddress().String()
		if n.drbdAddress().Is6() {
			addr = "ipv6 [" + addr + "]"
		}
		fmt.Fprintf(&on, "    on %s { address %s:%d; }\n", n.Name, addr, a.Slot.Port())
	}
	return fmt.Sprintf(`resource %s {
    startup {
        %s
    }
    net {
        protocol C;                   # a write is acknowledged when both nodes have it
        verify-alg sha256;            # lets "drbdadm verify %s" compare the disks
        %-29s # in tenths of a second; see also evict-after in drbdd.cf(5)
        %-29s # a silent peer is dropped after this many seconds
        connect-int %d;%s
        cram-hmac-alg sha1;
        shared-secret "%s";
        %-29s # encryption; both nodes need a drbdd that supports it
    }
    disk {
        fencing %-21s # when replication breaks, dopd outdates or fences the peer
        al-extents 65534;             # fast random writes, but a longer resync after a crash: see drbdmeta(8)
        resync-rate 33M;
        c-max-rate 300M;
        rs-discard-granularity 65536; # a resync discards zeroes; remove this for a preallocated file
    }
    handlers { fence-peer "%s/drbd-peer-outdater -t %d"; }
    device %s;
    disk %s;
    meta-disk internal;
%s}
`, a.Slot.Resource(), startup, a.Slot.Resource(), fmt.Sprintf("timeout %d;", 10*timeout), fmt.Sprintf("ping-int %d;", timeout+1), timeout+1, pingTimeout,
		a.Secret, tls, fencing+";", config.BinDir, a.outdaterSeconds(), a.Slot.Device(), drbdWord(a.Disk), on.String())
}

// drbdWord quotes a path that the parser of drbd.conf would not take for one word.
func drbdWord(s string) string {
	if strings.ContainsAny(s, ":,=+@%~^[]") {
		return `"` + s + `"`
	}
	return s
}
