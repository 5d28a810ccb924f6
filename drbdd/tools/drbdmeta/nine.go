package drbdmeta

import (
	"errors"
	"fmt"

	"example.org/classicha.git/drbdd/metadata/mdio"
)

// The commands for metadata of DRBD 9. What changes fields of it is left to the drbdmeta of DRBD 9.

// loadNine reads and checks the super block of format v09.
func (t *tool) loadNine() (*mdio.Nine, int) {
	t.dev.where = inSuperRead
	n, truncated, err := mdio.OpenNine(t.dev, t.index, t.dev.size)
	if io := (*ioError)(nil); errors.As(err, &io) {
		return nil, t.fail(10, io.Error())
	}
	if bad := (*mdio.Mismatch)(nil); errors.As(err, &bad) {
		t.say(1, "%v", bad.Reason)
		return nil, 0
	}
	if err != nil {
		t.say(1, "v09 Magic number not found")
		return nil, 0
	}
	if truncated != 0 {
		_, _ = fmt.Fprintf(t.out, "# la-size-sect was too big (%d), truncated (%d)!\n", truncated, n.Super.LaSizeSect)
	}
	return n, 0
}

func (t *tool) getNineGI() int {
	if t.nine == nil {
		return 1
	}
	_, _ = fmt.Fprintln(t.out, t.nine.Super.GI(int(*t.opt.nodeID)))
	return 0
}

func (t *tool) showNineGI() int {
	if t.nine == nil {
		return 1
	}
	_, _ = fmt.Fprint(t.out, t.nine.Super.ShowGI(int(*t.opt.nodeID)))
	return 0
}

func (t *tool) dumpNine() int {
	if t.nine == nil {
		return t.none()
	}
	return t.dump(t.out, t.nine.Super.NeedApplyAL(), t.nine.Dump)
}

func (t *tool) applyNineAL() int {
	if t.nine == nil {
		return t.none()
	}
	code := t.applyLog(t.nine.ApplyAL, false)
	if code == 0 {
		t.saveLastKnown()
	}
	return code
}

// none says that there is no metadata, or none of this format.
func (t *tool) none() int {
	t.fail(1, "No valid meta data found")
	if t.isNine {
		how := fmt.Sprintf("%s %s v08 %s %s create-md", progName, t.minorWord(), t.device, t.index)
		if t.env.Resource != "" {
			how = "drbdadm create-md " + t.env.Resource
		}
		_, _ = fmt.Fprintf(t.err, "%s has DRBD 9 metadata. To convert it and keep the data in sync, run: %s\n", t.device, how)
	}
	return 1
}

func (t *tool) minorWord() string {
	if t.minor < 0 {
		return "-"
	}
	return fmt.Sprint(t.minor)
}
