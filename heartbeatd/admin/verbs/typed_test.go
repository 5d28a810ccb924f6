package verbs

import (
	"testing"

	"example.org/classicha.git/heartbeatd/admin/hosttest"
)

func TestInitReadsWhatOperatorsType(t *testing.T) {
	const base = "init -y --node=a=192.0.2.11 --node=b=192.0.2.12 --service=db --disk=/dev/sdb "
	for typed, plain := range map[string]string{
		"--witness=None":              "",
		"--vip=None --gateway=NONE":   "--vip=none --gateway=none",
		"--timings=SLOW --encrypt=No": "--timings=slow --encrypt=no",
		"--fstype=XFS":                "--fstype=xfs",
	} {
		var got [2]string
		for i, options := range []string{typed, plain} {
			inBubble(t, servers, func(t *testing.T, w *hosttest.World) {
				hb(t, w, "a", base+options)
				for _, name := range []string{haCF, haextCF, haResources} {
					got[i] += w.Nodes["a"].Files[name]
				}
			})
		}
		wantState(t, got[0], got[1])
	}
	inBubble(t, servers, func(t *testing.T, w *hosttest.World) { refused(t, w, "a", base+"--size=10 GiB", "--size=10GiB") })
}
