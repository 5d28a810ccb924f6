package verbs

import (
	"net/netip"
	"slices"
	"strings"
	"testing"
	"testing/synctest"

	"example.org/classicha.git/heartbeatd/admin/hosttest"
	"example.org/classicha.git/heartbeatd/admin/storage"
	"example.org/classicha.git/heartbeatd/service/samefiles"
)

// built returns the statements in the files of both nodes after some verbs, in an order that does not depend on theirs.
func built(t *testing.T, lines ...string) (statements []string) {
	synctest.Test(t, func(t *testing.T) {
		w := servers(t)
		witness := w.AddWitnessHost("w")
		witness.Links["eth0"] = []netip.Prefix{netip.MustParsePrefix("203.0.113.101/24")}
		for _, name := range []string{"a", "b"} {
			n := w.Nodes[name]
			n.Links["eth2"] = []netip.Prefix{netip.MustParsePrefix("203.0.113.2" + string('1'+name[0]-'a') + "/24")}
			n.Gateways = []netip.Addr{netip.MustParseAddr("192.0.2.1")}
		}
		for _, line := range lines {
			if strings.Contains(line, "--witness") { // hb init leaves this to the operator.
				witness.Files[hosttest.Dir+"/witness/linux-ha/authkeys"], witness.Units[hosttest.WitnessUnit].Running = "keys", true
			}
			hb(t, w, "a", line)
		}
		failsOver(t, w)
		for _, node := range []string{"a", "b"} {
			for _, file := range []string{hosttest.Dir + "/ha.cf", hosttest.Dir + "/haresources", hosttest.Dir + "/haext.cf", "/etc/drbd.conf", storage.DrbddSettingsFile} {
				name := file[strings.LastIndexByte(file, '/')+1:]
				for _, statement := range samefiles.Statements(name, initRandom.ReplaceAllString(w.Nodes[node].Files[file], "")) {
					statements = append(statements, node+" "+name+": "+statement)
				}
			}
		}
	})
	slices.Sort(statements)
	return statements
}

func TestEveryOrderOfTheVerbsGivesTheFilesOfOneInit(t *testing.T) {
	const (
		one, two = initA + " --vip=none", initA + initB + " --vip=none"
		add      = "add db -y --disk=/dev/sdb --vip=192.0.2.10/24 --replication=a=198.51.100.11"
		addOnTwo = add + " --replication=b=198.51.100.12"
		node     = "node add b -y"
		witness  = "witness w -y"
	)
	for whole, orders := range map[string][][]string{
		initFences + " --witness=w": {
			{one, add, node + initFences, witness},
			{one, node + initFences, addOnTwo, witness},
			{one, node + initFences, witness, addOnTwo},
			{one, add, node, witness, node + initFences},
			{two + initFences + " --witness=w", addOnTwo},
			{initA + initB + initDB + initFences, witness},
		},
		initFences:     {{initA + initDB, node + initFences}, {two + initFences, addOnTwo}},
		" --witness=w": {{initA + initDB, node, witness}, {two, witness, addOnTwo}},
		"":             {{one, node, addOnTwo}},
	} {
		want := strings.Join(built(t, initA+initB+initDB+whole), "\n")
		for _, order := range orders {
			t.Run(strings.Join(order, ";"), func(t *testing.T) { wantState(t, strings.Join(built(t, order...), "\n"), want) })
		}
	}
}
