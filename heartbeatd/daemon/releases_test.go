package daemon

import (
	"bytes"
	"fmt"
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"

	"example.org/classicha.git/heartbeatd/cluster/quorum"
	"example.org/classicha.git/heartbeatd/daemon/internal/statefile"
	"example.org/classicha.git/heartbeatd/node/state"
	"example.org/classicha.git/heartbeatd/service/backup"
	"example.org/classicha.git/tests/kit/testkit"
)

// The daemon is not started, because it would send requests to the witness that the files name.
func TestTheStateFilesOfEachReleaseAreRead(t *testing.T) {
	testkit.EachRelease(t, func(t *testing.T, version, dir string) {
		n := newTestNode(t, nil, "node1")
		n.paths.State = dir + "/heartbeat"
		d, p := n.prepare(options{}), n.paths
		defer d.log.Close()
		read := func(path string) []byte {
			data, err := os.ReadFile(path)
			if err != nil {
				t.Fatal(err)
			}
			return data
		}
		expect := func(what string, got any, want string) {
			t.Helper()
			if fmt.Sprint(got) != want {
				t.Errorf("%s: got %v, want %s", what, got, want)
			}
		}

		uuid := read(p.uuid())
		if err := d.self.ChooseUUID("serv-a"); err != nil || !bytes.Equal(uuid, read(p.uuid())) {
			t.Errorf("the UUID was not kept: %v", err)
		}
		generation, _ := strconv.ParseUint(strings.TrimSpace(string(read(p.generation()))), 10, 64)
		if !state.NextGenerationIsSafe(p.generation(), generation) || state.ReadPeers(p.peers())["serv-b"] == 0 {
			t.Errorf("the generation %d or that of the peer is not read", generation)
		}
		maintenance, err := state.ReadMaintenance(p.maintenance())
		if err != nil || maintenance.Left == nil {
			t.Fatalf("maintenance mode is read as %+v: %v", maintenance, err)
		}
		held := slices.Concat(maintenance.Left.Groups, maintenance.Left.Idle) // A group is idle unless the fixture is of this boot.
		expect("maintenance mode", []any{maintenance.Reason, held}, "[stored files [drbddisk::r0]]")
		vote, _ := quorum.ParseMind(string(read(p.mind())))
		expect("the vote", vote.Word, "alone")
		d.tiebreaker.LoadSettings()
		settings := d.tiebreaker.Settings()
		expect("no_quorum", []any{settings.Time, settings.WitnessAddr()}, "[20s 192.0.2.13:694]")
		expect("the peers that decrypt", statefile.Load[[]string](d.files, p.decrypting()), "[serv-b]")
		if version == "0.1.0" {
			return
		}
		expect("the addresses of the peer", statefile.Load[[]netip.Addr](d.files, p.peerAddrs()), "[192.0.2.12]")
		expect("the copies", d.files.LoadCopies(p.copies(), true), "map[r0:current]")
		expect("the last good backup", statefile.Load[map[string]backup.Record](d.files, filepath.Join(p.State, "hb_backups"))["r0"].Good.Node, "serv-b")
	})
}
