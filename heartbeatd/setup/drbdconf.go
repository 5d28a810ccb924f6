package setup

import (
	"fmt"
	"strings"

	"example.org/classicha.git/heartbeatd/internal/admin/design"
)

// DRBDGlobal is the beginning of a new drbd.conf.
const DRBDGlobal = "global { usage-count no; }\n"

func (a *Answers) drbdConf() string { return DRBDGlobal + a.drbdResource(a.settings()) }

func (a *Answers) drbdResource(settings design.Settings) string {
	option := func(name string) string {
		s := settings.Get(design.Option(a.Slot.Resource(), name))
		return s.Statement(s.Value) + ";"
	}
	explained := func(name string) string {
		return fmt.Sprintf("%-29s # %s", option(name), settings.Get(design.Option(a.Slot.Resource(), name)).Reason)
	}
	degraded, pingTimeout := explained("degr-wfc-timeout"), ""
	if settings.Get(design.Option(a.Slot.Resource(), "wfc-timeout")).Value != "0" {
		degraded = option("degr-wfc-timeout")
	}
	if settings.Get(design.Option(a.Slot.Resource(), "ping-timeout")).Value != "" {
		pingTimeout = "\n        " + option("ping-timeout")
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
		disk := ""
		if n.Disk != "" {
			disk = "disk " + drbdWord(n.Disk) + "; "
		}
		fmt.Fprintf(&on, "    on %s { %saddress %s:%d; }\n", n.Name, disk, addr, a.Slot.Port())
	}
	return fmt.Sprintf(`resource %s {
    startup {
        %s
        %s
        %s
    }
    net {
        protocol C;                   # a write is acknowledged when both nodes have it
        verify-alg sha256;            # lets "drbdadm verify %s" compare the disks
        %s
        %s
        %s%s
        cram-hmac-alg sha1;
        shared-secret "%s";
        %-29s # encryption; both nodes need a drbdd that supports it
    }
    disk {
        %s
        al-extents 65534;             # fast random writes, but a longer resync after a crash: see drbdmeta(8)
        resync-rate 33M;
        c-max-rate 300M;
        rs-discard-granularity 65536; # a resync discards zeroes; remove this for a preallocated file
    }
    handlers { %s }
    device %s;
    disk %s;
    meta-disk internal;
%s}
`, a.Slot.Resource(), explained("wfc-timeout"), degraded, option("outdated-wfc-timeout"), a.Slot.Resource(), explained("timeout"), explained("ping-int"),
		option("connect-int"), pingTimeout, a.Secret, tls, explained("fencing"), option("fence-peer"), a.Slot.Device(), drbdWord(a.Disk), on.String())
}

// drbdWord quotes a path that the parser of drbd.conf would not take for one word.
func drbdWord(s string) string {
	if strings.ContainsAny(s, ":,=+@%~^[]") {
		return `"` + s + `"`
	}
	return s
}
