package tools

import (
	"os"
	"strings"
	"testing"
)

func TestPropagateKeepsALinkThatWorks(t *testing.T) {
	etc := servicePair(t, "10.0.0.3", "same ETC/live")
	for host, name := range map[string]string{"serv-a": "new", "serv-b": "old"} {
		write(t, etc(host, "archive", name), name)
		succeed(t, os.Mkdir(etc(host, "live"), 0o755), os.Symlink("../archive/"+name, etc(host, "live", "cert")))
	}
	const link = "serv-b  /etc/live/cert  is a link to /etc/archive/new, which "
	const remedy = "; list the target or its directory under same or per_node in haext.cf, or install its package\n"
	propagate(t, etc, 1, link+"is missing on serv-b, so the link is not copied"+remedy+allAgree, "-y")
	if got := text(etc("serv-b", "live", "cert")); got != "old" {
		t.Errorf("serv-b reads %q", got)
	}
	succeed(t, os.Remove(etc("serv-b", "live", "cert")), os.Symlink("../archive/new", etc("serv-b", "live", "cert")))
	installHere(t)
	if got := peerCheck(t, etc, 1, "--peer", "all"); !strings.Contains(got, "archive/new, which is missing on serv-b") {
		t.Error(got)
	}
	write(t, etc("serv-b", "archive", "new"), "other")
	propagate(t, etc, 1, link+"differs"+remedy+allAgree, "-y")
	write(t, etc("serv-b", "archive", "new"), "new")
	propagate(t, etc, 0, allAgree, "-n")
}

func TestUcastLinesAreNotCalledEqual(t *testing.T) {
	etc := aPair(t)
	const agree = "serv-b  ha.cf (except for its ucast lines), haresources, authkeys agree\n"
	write(t, etc("serv-b", "ha.d", "ha.cf"), strings.Replace(pairHA, "127.0.0.1", "127.0.0.2", 1))
	propagate(t, etc, 0, agree, "-n")
	write(t, etc("serv-b", "ha.d", "ha.cf"), pairHA+"ucast eth9 127.0.0.2\n")
	const uneven = "has ucast lines for lo on serv-a, but for eth9 and lo on serv-b"
	propagate(t, etc, 0, "serv-b  ha.cf  "+uneven+"; these lines are not copied, so edit them on each node\n"+agree, "-n")
}
