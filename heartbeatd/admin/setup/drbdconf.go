package setup

import (
	"fmt"
	"strings"

	"example.org/classicha.git/heartbeatd/admin/design"
	"example.org/classicha.git/heartbeatd/admin/files"
)

// DRBDGlobal is the beginning of a new drbd.conf.
const DRBDGlobal = "global { usage-count no; }\n"

// separatesMirrorSecret reports whether the mirror's secret gets a file of its own. Like tls yes, that needs drbdd.
func (a *Answers) separatesMirrorSecret() bool {
	return a.Peers == CurrentPeers || a.Peers == AssumedPeers && a.Encrypt
}

func (a *Answers) mirrorSecret() (f File) {
	f.Name, f.Text = files.MirrorSecret(a.Slot.Resource(), a.Secret)
	return f
}

func (a *Answers) drbdConf() string {
	secret := a.mirrorSecret()
	if a.separatesMirrorSecret() {
		secret.Text = `include "` + secret.Name + `";`
	}
	return DRBDGlobal + a.drbdResource(a.settings(), secret.Text)
}

// drbdResource takes the statement that gives the resource its secret.
func (a *Answers) drbdResource(settings design.Settings, secret string) string {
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
	tls := "#tls no;" // The tools of the kernel's DRBD 8.4 refuse the option.
	if a.Encrypt {
		tls = "tls yes;"
	} else if a.NoEncrypt && a.Peers >= OlderPeers {
		tls = "tls no;"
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
        %s
        %-29s # encryption; both nodes need drbdd for this option
    }
    disk {
        %s
        al-extents 65534;             # fast random writes, but a longer resync after a crash: see drbdmeta(8)
        resync-rate 33M;
        c-max-rate 300M;
        rs-discard-granularity 262144; # a resync sends no zeroes
    }
    handlers { %s }
    device %s;
    disk %s;
    meta-disk internal;
%s}
`, a.Slot.Resource(), explained("wfc-timeout"), degraded, option("outdated-wfc-timeout"), a.Slot.Resource(), explained("timeout"), explained("ping-int"),
		option("connect-int"), pingTimeout, strings.TrimSpace(secret), tls, explained("fencing"), option("fence-peer"), a.Slot.Device(), drbdWord(a.Disk), on.String())
}

// drbdWord quotes a path that the parser of drbd.conf would not take for one word.
func drbdWord(s string) string {
	if strings.ContainsAny(s, ":,=+@%~^[]") {
		return `"` + s + `"`
	}
	return s
}
