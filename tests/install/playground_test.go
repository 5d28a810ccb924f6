package install

import (
	"context"
	"fmt"
	"os"
	"os/signal"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"example.org/classicha.git/tests/internal/machines"
)

const playgroundHelp = `
The machines are ready.

%s

M=%s
$M serv-a                       opens a root shell; the machines are serv-a, serv-b, client and witness
$M serv-a COMMAND...            runs a command; for pipes and redirections use: $M serv-a sh -c '...'
$M fill serv-a /var             fills /var or a mounted mirror; all other directories are on the host's disk, so do not fill them
$M console serv-a [LINE]        prints the output of /dev/console and the causes of resets, or types a line there
$M event serv-a loses power     makes something happen to the hardware. Join several events with "and". The events are:
%s

Except with libvirt, a network manager configures the nodes, and eth1 is a direct cable that has no carrier while the peer is off.
reboot and poweroff work. Name the packages that you need with WITH=. apt-get can download only from the releases in MIRROR=.
The playground ends at %s, on Ctrl-C, or with: kill %d
`

// TestPlayground boots the machines of the recipes for a person, and removes them afterwards.
func TestPlayground(t *testing.T) {
	if os.Getenv("PLAYGROUND_MINUTES") == "" {
		t.Skip("make playground runs it")
	}
	needSystemd(t)
	duration := time.Duration(envNumber(t, "PLAYGROUND_MINUTES")) * time.Minute
	// The handler stays until the program ends, so that a second signal does not interrupt the cleanup.
	signals := make(chan os.Signal, 1)
	signal.Notify(signals, syscall.SIGTERM, syscall.SIGINT, syscall.SIGHUP)
	fmt.Println("Building the packages and installing the machines. This takes a minute or two.")
	packages := append(strings.Fields(os.Getenv("PLAYGROUND_WITH")), machines.FenceAgents(), "ipmitool", "curl", "less")
	guest := slices.Index(packages, "libvirt") // This is not a package, but what the guide to virtual machines starts from.
	if guest >= 0 {
		packages = slices.Replace(packages, guest, guest+1, libvirtPackages...)
	}
	bucket := slices.Index(packages, "bucket") // This stands for an object store.
	if bucket >= 0 {
		packages[bucket] = "ca-certificates"
	}
	options := machines.SiteOptions{Witness: true, SpareDisks: true, Manager: machines.Networkd}
	if guest >= 0 {
		options.Manager = machines.NoManager // libvirtHosts moves the addresses to a bridge.
	} else if slices.Contains(packages, "network-manager") {
		options.Manager = machines.NM
	}
	image, suites := freshImage(t, packages...), strings.Fields(os.Getenv("PLAYGROUND_MIRROR"))
	if len(suites) > 0 {
		image.UseMirror(suites...)
	}
	f := machines.NewSite(t, image, options)
	if len(suites) > 0 {
		f.AddMirror()
	}
	if guest >= 0 {
		libvirtHosts(&fresh{f, t})
		fmt.Printf("Both nodes have the bridge br0, and serv-a runs the guest web. The client reaches it with: curl http://%s/\n", guestAddress)
	}
	if bucket >= 0 {
		f.AddObjectStore()
		fmt.Printf("https://%s (%s) has the bucket and the access key of the guide.\n", machines.StoreHost, machines.StoreAddress)
	}
	ctx, cancel := context.WithTimeout(t.Context(), duration)
	defer cancel()
	fmt.Printf(playgroundHelp, machines.SiteLayout, f.Control(), machines.EventList(), time.Now().Add(duration).Format("15:04 MST"), os.Getpid())
	select {
	case <-signals:
	case <-ctx.Done():
	}
}

func envNumber(t *testing.T, name string) int {
	t.Helper()
	n, err := strconv.Atoi(os.Getenv(name))
	if err != nil || n < 1 {
		t.Fatalf("%s is %q, but must be a positive number", name, os.Getenv(name))
	}
	return n
}
