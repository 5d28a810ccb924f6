// Package drbdguide follows tests/docs/testdata/classic/first-mirror.md on two machines of package rig.
package drbdguide

import (
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"example.org/classicha.git/tests/drbd/rig"
	"example.org/classicha.git/tests/kit/testkit"
	"example.org/classicha.git/tests/lab/manual"
)

func TestMain(m *testing.M) { rig.Main(m) }

// run does a block on machines at the same time, as their administrators would.
func run(t *testing.T, b manual.Block, nodes ...*rig.Node) (out string) {
	t.Helper()
	var wg sync.WaitGroup
	var mu sync.Mutex
	for _, n := range nodes {
		wg.Go(func() {
			printed, err := b.Run(time.Minute, func(args ...string) (string, int) {
				r := n.RunFor(3*time.Minute, append([]string{"sh"}, args...)...)
				return r.Out, r.Code
			})
			mu.Lock()
			defer mu.Unlock()
			out += printed
			if err != nil {
				t.Errorf("%s: %v", n.Name(), err)
			}
		})
	}
	wg.Wait()
	if t.Failed() {
		t.FailNow()
	}
	return out
}

// ourMachines replaces the addresses and the disk of the guide, as the guide tells its reader to.
var ourMachines = strings.NewReplacer("198.51.100.11", rig.Addr[0], "198.51.100.12", rig.Addr[1], "/dev/sdb", "/dev/sda1")

func TestStartGuide(t *testing.T) {
	if why := rig.Missing("mkfs.ext4", "mount"); why != "" {
		t.Skip(why)
	}
	repo, err := testkit.Repo()
	if err != nil {
		t.Fatal(err)
	}
	r := rig.New(t, rig.Options{Conf: "# to be written\n", Disks: rig.FileDisks(96 << 20)})
	// The init script of this tree, and a log for the daemon that it starts.
	install := func(n *rig.Node) {
		t.Helper()
		n.Do("sh", "-e", "-c", "mkdir -p /run/guide/default; mount --bind /run/guide/default /etc/default; "+
			"drbdd=$(command -v drbdd); printf '#!/bin/sh\\nexec '$drbdd' --logfacility=none --logfile=/var/log/drbd.log\\n' >/run/guide/drbdd; chmod +x /run/guide/drbdd; "+
			"printf 'DRBDD=/run/guide/drbdd\\nPATH='${drbdd%/*}':$PATH\\n' >/etc/default/drbd; mount --bind "+filepath.Join(repo, "etc/init.d/drbd")+" /etc/init.d/drbd")
	}
	install(r.A)
	install(r.B)
	all, err := manual.Read(filepath.Join(repo, "tests/docs/testdata/classic/first-mirror.md"), "sh")
	if err != nil {
		t.Fatal(err)
	}
	for _, b := range all {
		r.Step("line %d: %s", b.Line, b.Where)
		b.Lines = []string{ourMachines.Replace(b.WithoutSystemd().Text())}
		out := ""
		switch b.Where {
		case "serv-a serv-b":
			run(t, b, r.A, r.B)
		case "serv-a":
			out = run(t, b, r.A)
		case "serv-b":
			out = run(t, b, r.B)
		case "serv-a after serv-b loses power":
			r.B.Power()
			out = run(t, b, r.A)
		case "serv-b after serv-b is powered on":
			r.B.Restore()
			install(r.B)
			r.B.Do("/etc/init.d/drbd", "start") // The machines of a rig start nothing at boot.
			out = run(t, b, r.B)
			r.B.Expect("Connected Secondary/Primary UpToDate/UpToDate", 20*time.Second)
		default:
			t.Fatalf("line %d: where is a block for %q to be run?", b.Line, b.Where)
		}
		if strings.Contains(b.Text(), "cat /mnt/note") && !strings.Contains(out, "written on serv-a\n") {
			t.Errorf("line %d: the note is %q", b.Line, out)
		}
	}
	if out := r.A.Do("cat", "/mnt/note"); out != "written on serv-a\nwritten on serv-b\nwritten alone\n" {
		t.Errorf("in the end the note is %q", out)
	}
	r.A.Do("umount", "/mnt")
	r.A.Do("/etc/init.d/drbd", "stop")
}
