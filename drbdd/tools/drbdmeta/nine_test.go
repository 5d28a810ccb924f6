package drbdmeta

import (
	"bytes"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"regexp"
	"slices"
	"strings"
	"testing"

	"golang.org/x/sys/unix"

	"example.org/classicha.git/drbdd/metadata"
	"example.org/classicha.git/drbdd/metadata/mdio"
	"example.org/classicha.git/drbdd/metadata/v09"
)

const nine = "--force MINOR v09 DISK internal "

// nineBy is metadata that the real program made on the device, and then changed by its commands.
func nineBy(place, create string, commands ...string) func(*image) {
	return func(m *image) {
		m.t.Helper()
		for _, c := range append([]string{"create-md " + create}, commands...) {
			out, err := exec.Command(realProgram, append([]string{"--force", "-", "v09", m.path, place}, strings.Fields(c)...)...).CombinedOutput()
			if err != nil {
				m.t.Fatalf("%s: %v\n%s", c, err, out)
			}
		}
	}
}

// nineSuper changes the super block of metadata that then makes, and gives bytes to its bitmap.
func nineSuper(then func(*image), bits []byte, change func(*v09.Superblock)) func(*image) {
	return func(m *image) {
		m.t.Helper()
		then(m)
		m.do(func(f *os.File) error {
			n, _, err := mdio.OpenNine(f, metadata.Internal, m.size)
			if err != nil {
				return err
			}
			if _, err := f.WriteAt(bits, n.Layout().BM); err != nil {
				return err
			}
			sb := n.Super
			change(&sb)
			return n.WriteSuper(sb)
		})
	}
}

// used is how a node of two left its disk: node 0 here, node 1 the peer with the bitmap.
func used(s *v09.Superblock) {
	s.LaSizeSect, s.NodeID, s.CurrentUUID, s.DeviceUUID = 16000, 0, 0xa1, 0x77
	s.Flags |= v09.Consistent | v09.WasUpToDate | v09.HaveQuorum
	s.Peers[1] = v09.Peer{BitmapUUID: 0xb0, Dagtag: 5, Flags: v09.PeerDeviceSeen | v09.PeerExists | v09.PeerOutdated, Slot: 0}
	s.History[0], s.History[1], s.History[2] = 0xc0, 0xd0, 0xe0
}

var someBits = bytes.Repeat([]byte{1, 2, 0, 3, 0, 0, 0, 0x80}, 20)

// TestRealNine: both programs make the same metadata of DRBD 9, and say the same of it.
func TestRealNine(t *testing.T) {
	one, three := nineBy("internal", "1"), nineBy("internal", "3")
	setGI := "--node-id 1 set-gi A0:B0:C0:D0:1:1:1:0:1:0:1:1:0:1:0:1"
	crashed := func(s *v09.Superblock) {
		used(s)
		s.Flags = s.Flags&^v09.ALClean | v09.PrimaryInd | v09.CrashedPrimary
	}
	hot := (&metadata.Transaction{Number: 7, ContextSize: 257, Updates: []metadata.SlotUpdate{{Slot: 3, Extent: 1}}}).Append(nil)
	withLog := func(then func(*image)) func(*image) {
		return func(m *image) { then(m); m.put(m.size-4096-32768, hot) }
	}
	positions := regexp.MustCompile(`(?m)^   # at .*\n|^# bits-set .*\n`)
	newBench(t, false).compare([]row{
		{args: nine + "create-md 1"},
		{args: nine + "create-md 7 -s 4 --peer-max-bio-size 4k"},
		{args: nine + "create-md 31", img: on(200<<20, nil)},
		{args: "--force MINOR v09 DISK flex-external create-md 2"},
		{args: "--force MINOR v09 DISK 1 create-md 2", img: on(300<<20, nil)},
		{args: nine + "create-md 1", img: one},
		{args: nine + "create-md 1 -s 2", img: one},
		{args: "MINOR v09 DISK internal create-md 1", img: one, differs: acceptsFile},
		{args: nine + "create-md"},
		{args: nine + "create-md 0"},
		{args: nine + "create-md 32"},
		{args: nine + "create-md x"},
		{args: nine + "create-md 1 2"},
		{args: nine + "create-md 1", img: mkfs(append(sameExt4, "-b", "1024")...)},

		{args: nine + "get-gi"},
		{args: nine + "get-gi --node-id 1"},
		{args: nine + "get-gi --node-id 1", img: nineBy("internal", "1", setGI)},
		{args: nine + "get-gi --node-id 2", img: nineBy("internal", "1", setGI)},
		{args: nine + "show-gi --node-id 1", img: nineBy("internal", "1", setGI)},
		{args: nine + "show-gi --node-id 1", img: nineSuper(one, someBits, used)},
		{args: nine + "dstate", img: one},
		{args: nine + "dstate", img: nineSuper(one, nil, used)},
		{args: nine + "dstate"},
		{args: nine + "dump-md --node-id 1", img: one},
		{args: nine + "dump-md", img: one},
		{args: nine + "dump-md", img: nineSuper(one, someBits, used)},
		{args: nine + "dump-md", img: nineSuper(three, someBits, used), mask: positions, differs: "the original counts the bits of the last peer, and multiplies positions by the number of peers"},
		{args: nine + "dump-md", img: nineSuper(one, nil, crashed)},
		{args: "--force MINOR v09 DISK flex-external dump-md", img: nineBy("flex-external", "1")},
		{args: nine + "read-dev-uuid", img: nineSuper(one, nil, used)},
		{args: nine + "wipe-md", img: one},
		{args: nine + "wipe-md"},

		{args: nine + "create-md 1", img: one, dstate: "UpToDate\\n"},
		{args: plain + "create-md", img: one, dstate: "UpToDate\\n"},
		{args: nine + "dump-md", img: one, dstate: "UpToDate\\n"},

		{args: nine + "apply-al"},
		{args: nine + "apply-al", img: one},
		{args: nine + "apply-al", img: withLog(nineSuper(one, someBits, crashed))},
		{args: nine + "apply-al", img: withLog(nineSuper(three, someBits, crashed))},
		{args: nine + "apply-al", img: withLog(nineSuper(one, someBits, func(s *v09.Superblock) { crashed(s); s.Flags &^= v09.PrimaryInd }))},
	})
}

// TestConvertNine: what the original loses when it changes the format of a disk, comes along.
func TestConvertNine(t *testing.T) {
	const (
		asked = noBlockSize + "You want me to create a %s style flexible-size internal meta data block.\n" +
			"There appears to be a %s flexible-size internal meta data block\nalready in place on DISK at byte offset 8384512\n\n" +
			"Valid %[2]s meta-data found, convert to %[1]s?\n" + forced
		made08 = "Writing meta data...\nNew drbd meta data block successfully created.\n"
	)
	to08, to09 := fmt.Sprintf(asked, "v08", "v09"), fmt.Sprintf(asked, "v09", "v08")
	one, three := nineBy("internal", "1"), nineBy("internal", "3")
	several := func(s *v09.Superblock) { used(s); s.Peers[4].Slot = 2 }
	unknown := func(s *v09.Superblock) { used(s); s.Flags |= 1 << 11 }
	old := sb(func(s *metadata.Superblock) {
		s.LaSizeSect, s.UUIDs = 16000, metadata.UUIDs{Current: 1, Bitmap: 2, History0: 3}
	})
	refused := func(code int, err string) *result {
		return &result{code: code, err: err}
	}
	newBench(t, false).compare([]row{
		{args: plain + "create-md", img: nineSuper(one, someBits, used), differs: "the original takes the identifiers of node-id 0 for those of the peer, and keeps flags that mean something else",
			want: &result{out: made08, err: to08}},
		{args: plain + "create-md", img: nineSuper(three, someBits, used), differs: "the original reads the bitmaps of three peers as one",
			want: &result{out: made08, err: to08}},
		{args: plain + "create-md", img: nineSuper(three, someBits, several), differs: "the original mixes the bitmaps of the peers",
			want: refused(10, to08+"DISK was not changed: it has bitmaps for 2 peers (node-ids 1, 4), but v08 supports only one; remove the others with 'drbdadm forget-peer' of DRBD 9.\n")},
		{args: plain + "create-md", img: nineSuper(one, someBits, unknown), differs: "the original keeps a bit that means nothing in v08",
			want: refused(10, to08+"DISK was not changed: it has an unknown flag (0x800) that the conversion would lose.\n")},
		{args: plain + "create-md -s 2", img: nineSuper(one, someBits, used), differs: "the original ignores the option",
			want: refused(30, to08+"DISK was not changed: a conversion cannot change the stripes of the activity log; remove the --al-stripe* options.\n")},
		{args: nine + "create-md 1", img: old, differs: "the original forgets what the bitmap is relative to",
			want: refused(20, to09+"DISK was not changed: the peer's node-id is needed. Look it up in drbd.conf and add --node-id NUMBER.\n")},
		{args: nine + "create-md 2 --node-id 1", img: old, differs: "the original has no such option here",
			want: &result{out: "Warning: setting max_peers to 1 instead of 2\n\n" + made08, err: to09}},
		{args: plain + "dump-md", img: nineSuper(one, someBits, used), differs: "we say what is there",
			want: refused(1, noBlockSize+"No valid meta data found\nDISK has DRBD 9 metadata. To convert it and keep the data in sync, run: drbdmeta 99871 v08 DISK internal create-md\n")},
	})
}

// TestConvertOpen: a disk that somebody has open keeps its format, also with --force.
func TestConvertOpen(t *testing.T) {
	if _, err := os.Stat(realProgram); err != nil || os.Getuid() != 0 {
		t.Skip("needs root, and the real drbdmeta")
	}
	m := &image{t: t, path: newDisk(t, disk), size: disk}
	nineSuper(nineBy("internal", "1"), someBits, used)(m)
	loop := attach(t, m.path)
	defer detach(t, loop)
	f, err := os.OpenFile(loop, os.O_RDONLY|unix.O_EXCL, 0)
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = f.Close() }()
	before := m.blocks()
	_, errs, code := call(env(t), "--force", "-", "v08", loop, "internal", "create-md")
	if want := loop + " was not changed: another program has it open.\n"; code != 20 || !strings.HasSuffix(errs, want) {
		t.Errorf("exit %d: %s", code, errs)
	}
	if !maps.Equal(before, m.blocks()) {
		t.Error("the disk was changed")
	}
}

// TestNineBehind: a disk that grew since DRBD 9 had it does not get new metadata for the asking.
func TestNineBehind(t *testing.T) {
	e, path := env(t), newDisk(t, disk)
	for _, args := range []string{"--force 5 v09 DISK internal create-md 1", "--force 5 v09 DISK internal apply-al"} {
		if _, errs, code := call(e, strings.Fields(strings.ReplaceAll(args, "DISK", path))...); code != 0 {
			t.Fatal(errs)
		}
	}
	if os.Getuid() != 0 {
		t.Skip("without --force only block devices are taken")
	}
	if err := os.Truncate(path, 2*disk); err != nil {
		t.Fatal(err)
	}
	loop := attach(t, path)
	defer detach(t, loop)
	_, errs, code := call(e, "5", "v08", loop, "internal", "create-md")
	if code != 30 || !strings.Contains(errs, "had 8388608 bytes when DRBD 9 wrote its metadata") {
		t.Errorf("exit %d: %s", code, errs)
	}
}

// TestNineToAndFro: the real program makes a disk of DRBD 9, ours converts it, works with it, and gives it back; then
// the real one reads the same.
func TestNineToAndFro(t *testing.T) {
	if _, err := os.Stat(realProgram); err != nil {
		t.Skip("the real drbdmeta is not installed: apt-get install drbd-utils")
	}
	m := &image{t: t, path: newDisk(t, disk), size: disk}
	nineSuper(nineBy("internal", "3"), someBits, used)(m)
	e := env(t)
	real := func(args string) string {
		t.Helper()
		out, err := exec.Command(realProgram, strings.Fields(strings.ReplaceAll("--force - v09 DISK internal "+args, "DISK", m.path))...).Output()
		if err != nil {
			t.Fatalf("%s: %v", args, err)
		}
		return string(out)
	}
	ours := func(format, args string) string {
		t.Helper()
		out, errs, code := call(e, append([]string{"--force", "5", format, m.path, "internal"}, strings.Fields(args)...)...)
		if code != 0 {
			t.Fatalf("%s: exit %d: %s", args, code, errs)
		}
		return out
	}
	bitmap := regexp.MustCompile(`(?s)bitmap\[0\] (\{.*?\n\})`).FindStringSubmatch(real("dump-md"))[1]
	before := real("--node-id 1 get-gi")
	if got := ours("v08", "read-dev-uuid"); got != "0000000000000077\n" {
		t.Errorf("device UUID, for drbdadm: %s", got)
	}
	ours("v08", "create-md")
	if got, want := ours("v08", "get-gi"), "00000000000000A1:00000000000000B0:00000000000000C0:00000000000000D0:1:1:0:0:0:1:0\n"; got != want {
		t.Errorf("in v08: %s want %s", got, want)
	}
	if got := ours("v08", "read-dev-uuid"); got != "0000000000000077\n" {
		t.Errorf("device UUID %s", got)
	}
	ours("v09", "create-md 1 --node-id 1")
	// Whether fencing was configured v08 does not say: the flag is set until DRBD knows.
	if got, want := real("--node-id 1 get-gi"), strings.Replace(before, ":1:0:0:1\n", ":1:1:0:1\n", 1); got != want {
		t.Errorf("back in v09: %s want %s", got, want)
	}
	words := func(dump string) []string {
		return regexp.MustCompile(`0x[0-9A-F]*[1-9A-F][0-9A-F]*`).FindAllString(dump, -1)
	}
	after := real("dump-md")
	if got, want := words(after[strings.Index(after, "bitmap[0]"):]), words(bitmap); !slices.Equal(got, want) || len(want) == 0 {
		t.Errorf("bitmap %v, want %v", got, want)
	}
}
