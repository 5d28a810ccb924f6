package pair

import (
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"

	"example.org/classicha.git/tests/lab"
	labpair "example.org/classicha.git/tests/lab/pair"
)

// The hosts of the table. The service starts on activeHost.
const (
	activeHost  = "active"
	standbyHost = "standby"
	witnessHost = "witness"
)

// sickness is a fault of one host that must not hurt the cluster.
type sickness struct {
	name  string
	begin func(s *sickLab, host string)
	// The kinds of the warning that both nodes must show beforehand, for a sick node and for a sick witness. A witness
	// looks up no name, and needs /run only to vote at once after a restart of its process.
	nodeWarning, witnessWarning string
}

var sicknesses = []sickness{
	{"var-full", func(s *sickLab, _ string) { s.disk.Fill() }, "state_unwritable", "witness_disk"},
	{"var-read-only", func(s *sickLab, _ string) { s.disk.Fail() }, "state_unwritable", "witness_disk"},
	{"var-frozen", func(s *sickLab, _ string) { s.disk.Freeze() }, "state_unwritable", "witness_disk"},
	{"run-full", (*sickLab).fillRun, "state_unwritable", ""},
	{"dns-silent", func(s *sickLab, host string) { s.names.Ignore(s.Node(host)) }, "witness_name_unresolved", ""},
}

// sickEvent is what happens to the cluster while one host is sick. It ends as it would with healthy hosts.
type sickEvent struct {
	name string
	play func(s *sickLab, sick string)
}

var sickEvents = []sickEvent{
	{"peer-dies", func(s *sickLab, sick string) {
		if sick != standbyHost {
			s.loseStandby()
		}
		if sick == witnessHost { // Both nodes are its peers.
			s.boot(standbyHost)
			s.agreed()
		}
		if sick != activeHost {
			s.loseActive()
		}
	}},
	{"switchover", func(s *sickLab, _ string) {
		s.moves(standbyHost, func() { s.must(s.Node(activeHost).Standby("all")) })
		s.agreed()
		s.moves(activeHost, func() { s.must(s.Node(standbyHost).Standby("all")) })
		s.agreed()
		s.moves(standbyHost, func() { s.must(s.Node(activeHost).Stop(sickPatience)) })
	}},
	{"reload", func(s *sickLab, sick string) {
		if sick == witnessHost {
			s.restartWitness()
		}
		s.reload(activeHost)
		s.reload(standbyHost)
		s.agreed()
		if sick == standbyHost { // The new daemons must be able to fail over.
			s.loseActive()
			return
		}
		s.loseStandby()
		s.reload(activeHost) // and to keep the vote
		s.outlastStopTime()
	}},
	{"partition", func(s *sickLab, _ string) {
		s.must(s.CutOneWay(activeHost, standbyHost))
		s.must(s.CutOneWay(standbyHost, activeHost))
		s.awaitWord(activeHost, "alone")
		s.awaitWord(standbyHost, "out")
		s.outlastStopTime()
		s.must(s.Heal())
		s.agreed()
	}},
}

// sickSample is the part of the table that runs with -short.
var sickSample = []string{"var-frozen/active/reload", "var-full/standby/peer-dies", "var-read-only/witness/partition", "run-full/active/switchover"}

// sickAtOnce is how many rows run at the same time. They mostly wait.
const sickAtOnce = 8

// TestSickHosts crosses every sickness of every host with every event. The service never has two owners, stops only where it
// would with healthy hosts, and both nodes warn beforehand.
func TestSickHosts(t *testing.T) {
	t.Parallel()
	if why := labpair.Missing(); why != "" {
		t.Skip(why)
	}
	image, err := labpair.Image("ours")
	if err != nil {
		t.Fatal(err)
	}
	var rows sync.WaitGroup
	defer rows.Wait()
	slots := make(chan struct{}, sickAtOnce)
	for _, sickness := range sicknesses {
		for _, host := range []string{activeHost, standbyHost, witnessHost} {
			for _, event := range sickEvents {
				name := fmt.Sprintf("%s/%s/%s", sickness.name, host, event.name)
				if testing.Short() && !slices.Contains(sickSample, name) {
					continue
				}
				slots <- struct{}{}
				rows.Go(func() {
					defer func() { <-slots }()
					t.Run(strings.ReplaceAll(name, "/", ","), func(t *testing.T) { sickRow(t, image, sickness, host, event) })
				})
			}
		}
	}
}

func sickRow(t *testing.T, image *lab.Image, sickness sickness, host string, event sickEvent) {
	s := newSickLab(t, image, host)
	warning := sickness.nodeWarning
	if host == witnessHost {
		warning = sickness.witnessWarning
	}
	if trouble := s.trouble(activeHost, warning); trouble != "" {
		t.Fatalf("all hosts are healthy, but there is a warning: %s", trouble)
	}
	sickness.begin(s, host)
	if warning != "" {
		s.awaitWarning(host, warning)
	}
	if warning == "witness_disk" {
		if out := s.Node(activeHost).Run("hb_check").Out; !strings.Contains(out, "its disk needs repair") {
			t.Errorf("hb_check does not mention the disk of the witness:\n%s", out)
		}
	}
	event.play(s, host)
	s.checkService()
}
