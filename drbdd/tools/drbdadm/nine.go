package drbdadm

import (
	"fmt"
	"slices"
	"strings"

	"example.org/classicha.git/drbdd/config"
	"example.org/classicha.git/internal/getopt"
)

// What scripts and fingers have learnt from the drbdadm of DRBD 9. The help is that of 8.4, and does not tell of it.

// nineOptions belong to the commands whose names begin so.
var nineOptions = []struct{ name, command string }{
	{"json", "status"}, {"statistics", "status"}, {"skip-net", "adjust"}, {"skip-disk", "adjust"},
}

// nineLong are those of them that are written out in args: --sta goes on meaning --stacked.
func nineLong(args []string) (long []getopt.Long) {
	for _, o := range nineOptions {
		if slices.Contains(args, "--"+o.name) {
			long = append(long, getopt.Long{Name: o.name, Short: nineLetter})
		}
	}
	return long
}

// takeNine takes an option of DRBD 9, if it is one of the command.
func (t *tool) takeNine(name string) bool {
	for _, o := range nineOptions {
		if o.name != name || !strings.HasPrefix(t.cmd.name, o.command) {
			continue
		}
		switch name {
		case "skip-net":
			offline := *t.cmd
			offline.needPeer, offline.checkIP = false, false
			t.cmd, t.skipNet = &offline, true
		case "skip-disk":
			t.skipDisk = true
		default:
			t.opts = append(t.opts, "--"+name)
		}
		return true
	}
	return false
}

// nineOnly are commands that mean nothing with one peer and metadata of 8.4, and what to do instead.
var nineOnly = map[string]string{
	"new-peer":           "'drbdadm connect RESOURCE' creates the peer and its path",
	"new-path":           "'drbdadm connect RESOURCE' creates the peer and its path",
	"del-peer":           "'drbdadm disconnect RESOURCE' removes the peer and its path",
	"del-path":           "'drbdadm disconnect RESOURCE' removes the peer and its path",
	"forget-peer":        "to replace the peer, run 'drbdadm create-md RESOURCE' on the new node; to remove a peer from v09 metadata, use the drbdadm of drbd-utils",
	"dump-superblock":    "'drbdadm dump-md RESOURCE' prints the metadata of a detached disk, and 'drbdadm show-gi RESOURCE' prints the state of any disk",
	"repair-md":          "use the drbdadm of drbd-utils before you convert the disk",
	"peer-role":          "'drbdadm role RESOURCE' prints both roles",
	"sh-list-adjustable": "'drbdadm -d adjust all' prints what would be changed",
}

func (t *tool) refusesNine(name string) bool {
	instead, ok := nineOnly[name]
	if ok {
		_, _ = fmt.Fprintf(t.err, "%s: '%s' is a DRBD 9 command that drbdd does not support; %s\n", t.prog, name, instead)
	}
	return ok
}

func (t *tool) shConfigFile(x target) (int, error) {
	return t.line(fmt.Sprintf("%s:%s", x.res.Defined, x.res.Name))
}

// withoutPeer makes RES or RES/VOL of RES:PEER and RES:PEER/VOL, and chooses that peer.
func (t *tool) withoutPeer(name string) (string, error) {
	front, _, _ := strings.Cut(name, "/")
	res, peer, given := strings.Cut(front, ":")
	r := t.conf.Resource(res)
	if !given || r == nil || r.Ignored || t.conf.Resource(front) != nil || t.conf.Resource(name) != nil {
		return name, nil
	}
	i := slices.IndexFunc(r.Hosts, func(h *config.Host) bool { return h != r.Me && h.Has(peer) })
	if i < 0 {
		_, _ = fmt.Fprintf(t.err, "%s: '%s' is not a peer in resource %s; name the resource's other host, or write only %[3]s\n", r.Defined, peer, res)
		return "", exitUsage
	}
	r.Peer = r.Hosts[i]
	return res + name[len(front):], nil
}
