package e2e

import (
	"os"
	"strings"
	"testing"

	"example.org/classicha.git/tests/drbd/rig"
	"example.org/classicha.git/tests/lab/manual"
)

// TestFromNine follows docs/compat/migrate-drbd9.md on both machines. DRBD 9 is there as its tools, and as the disks that it leaves.
func TestFromNine(t *testing.T) {
	need(t, "drbdadm")
	t.Parallel()
	read := func(name string) string {
		data, err := os.ReadFile(name)
		if err != nil {
			t.Fatal(err)
		}
		return string(data)
	}
	block := func(kind string) string {
		_, rest, found := strings.Cut(read("../../../docs/compat/migrate-drbd9.md"), "```"+kind+"\n")
		if !found {
			t.Fatalf("the page has no block %q", kind)
		}
		text, _, _ := strings.Cut(rest, "```")
		return strings.NewReplacer("198.51.100.11", rig.Addr[0], "198.51.100.12", rig.Addr[1], "/dev/sdb", "/dev/sda1").Replace(manual.InitScripts(text))
	}
	typed := func(kind string) []string { return []string{"env", "HOME=/run", "sh", "-ec", block("sh " + kind)} }
	const theirs = "/etc/theirs/sbin/"
	etc := initScript(t)
	for _, name := range []string{"drbdadm", "drbdmeta"} {
		etc[theirs+name] = read("/sbin/" + name)
	}
	r := rig.New(t, rig.Options{Conf: block("text"), Disks: rig.FileDisks(16 * mib), Etc: etc})
	nine := func(n *rig.Node, words ...string) string {
		return n.Do(append([]string{theirs + "drbdmeta", "--force", "-", "v09", "/dev/sda1", "internal"}, words...)...)
	}
	if out := r.A.Do("env", "DRBD_DRIVER_VERSION_OVERRIDE=9.2.0", theirs+"drbdadm", "-d", "up", "r0"); !strings.Contains(out, "new-peer r0 1") {
		t.Errorf("the drbdadm of DRBD 9 makes of the file:\n%s", out)
	}

	const generation = "1122334455667788"
	for peer, n := range map[string]*rig.Node{"1": r.A, "0": r.B} {
		nine(n, "create-md", "1")
		// A disk that was in use knows its size: 16 MiB less the metadata.
		used := strings.Replace(nine(n, "dump-md"), "la-size-sect 0;", "la-size-sect 32688;", 1)
		r.Must(os.WriteFile(n.Path("/run/used"), []byte(used), 0o600))
		nine(n, "restore-md", "/run/used")
		nine(n, "--node-id", peer, "set-gi", generation+":0:0:0:1:1")
		n.Do("sh", "-c", "yes data | head -c 16736256 >/dev/sda1")
		n.Do(typed("over")...)
		if n.Run(typed("over")...).Code == 0 {
			t.Error("typed twice, the conversion makes new metadata")
		}
		n.Do("grep", "-q", generation, "/run/md.nine")
	}
	r.B.Start()
	r.B.Do("drbdadm", "up", "r0")
	if out := r.A.Do(typed("start")...); !strings.HasSuffix(out, "UpToDate/UpToDate\n") || r.A.LoggedInTheEnd("Began resync") > 0 {
		t.Errorf("want good disks without a sync, got\n%s", out)
	}
	r.B.Do("drbdsetup", "wait-sync-resource", "r0")
	r.B.Do("drbdsetup", "primary", "r0")
	r.A.Expect(secondary, soon)

	r.A.Do(typed("back")...)
	if r.A.Run(typed("back")...).Code == 0 {
		t.Error("typed twice, the way back makes new metadata")
	}
	if gi := nine(r.A, "--node-id", "1", "get-gi"); !strings.HasPrefix(gi, generation+strings.Repeat(":0000000000000000", 3)+":1:1:") {
		t.Errorf("back with DRBD 9 the identifiers are %s", gi)
	}
	r.A.Do("sh", "-c", "yes data | cmp -n 16736256 - /dev/sda1")
}
