package scripts

import (
	"bytes"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	adm "example.org/classicha.git/drbdd/tools/drbdadm"
)

// handlers is a machine on which drbdadm runs the handlers of a drbd.conf, as drbdd has it do. Programs that they call
// are small ones of its own.
type handlers struct {
	t   *testing.T
	dir string
}

// newHandlers has the scripts below dir, and a drbdadm that tells what is in the file disks.
func newHandlers(t *testing.T) *handlers {
	h := &handlers{t, t.TempDir()}
	command(t, "mkdir", h.dir+"/bin")
	for _, name := range []string{"crm-fence-peer.sh", "outdate-peer.sh", "stonith_admin-fence-peer.sh", "snapshot-resync-target-lvm.sh"} {
		command(t, "install", "-m", "755", root+"/etc/drbd/"+name, h.dir+"/"+name)
	}
	for link, to := range map[string]string{"crm-unfence-peer.sh": "crm-fence-peer.sh", "crm-fence-peer.9.sh": "crm-fence-peer.sh",
		"rhcs_fence": "stonith_admin-fence-peer.sh", "unsnapshot-resync-target-lvm.sh": "snapshot-resync-target-lvm.sh"} {
		command(t, "ln", "-s", to, h.dir+"/"+link)
	}
	if small, err := exec.LookPath("mawk"); err == nil {
		command(t, "ln", "-s", small, h.dir+"/bin/awk")
	}
	h.program("logger", `while [ "$1" != -- ]; do shift; done; echo "$2" >>$D/log`)
	h.program("drbdadm", `case "$*" in "-c $D/conf dstate r0") cat $D/disks ;; *" proc --style=8.4") printf ' 0: cs:WFBitMapT\n    ns:0 oos:5120\n' ;; esac`)
	return h
}

func (h *handlers) program(name, body string) {
	put(h.t, h.dir+"/bin/"+name, "#!/bin/sh\nD="+h.dir+"\n"+body+"\n")
}

// file is one that the programs read or write; put makes it.
func (h *handlers) file(name string) string {
	b, _ := os.ReadFile(filepath.Join(h.dir, name))
	return string(b)
}

func (h *handlers) put(name, text string) { put(h.t, filepath.Join(h.dir, name), text) }

// run has drbdadm run the command, which stands for the event in drbd.conf.
func (h *handlers) run(event, target, command string) (code int, log string) {
	h.t.Helper()
	h.put("conf", `resource r0 {
		handlers { `+event+` "`+h.dir+"/"+command+`"; }
		device minor 0; meta-disk internal;
		on node1 { disk /dev/vg/data; address 10.88.0.1:7788; }
		on node2 { disk /dev/vg/data; address 10.88.0.2:7788; }
	}`)
	h.put("log", "")
	h.t.Setenv("PATH", h.dir+"/bin:/usr/sbin:/usr/bin:/sbin:/bin")
	var out bytes.Buffer
	code = adm.Main("drbdadm", []string{"-c", h.dir + "/conf", event, target}, strings.NewReader(""), &out, &out, adm.System())
	return code, h.file("log") + out.String()
}

// A cluster of Pacemaker, and programs that work on it.
const cib = `<cib crm_feature_set="3.16.2" have-quorum="1">
  <configuration>
    <crm_config>
      <nvpair id="a" name="stonith-enabled" value="STONITH"/>
    </crm_config>
    <resources>
      <clone id="other-clone">
        <primitive id="other" class="ocf" provider="linbit" type="drbd">
          <nvpair id="b" name="drbd_resource" value="r1"/>
        </primitive>
      </clone>
      <clone id="mirror-clone">
        <primitive id="mirror" class="ocf" provider="linbit" type="drbd">
          <nvpair id="c" name="drbd_resource" value="r0"/>
        </primitive>
      </clone>
    </resources>
    <constraints>
    </constraints>
  </configuration>
  <status>
    <node_state id="1" uname="node1" in_ccm="true" crmd="online" join="member" expected="member"/>
    <node_state id="2" uname="node2" PEER/>
  </status>
</cib>
`

func (h *handlers) pacemaker(stonith, peer string) {
	h.put("cib", strings.NewReplacer("STONITH", stonith, "PEER", peer).Replace(cib))
	h.program("cibadmin", `case $1 in
-Q*) cat $D/cib ;;
-C) ! grep -q 'rsc_location.*mirror-clone' $D/cib || { echo exists; exit 76; }
	echo "$5" | sed 's/></>\n</g' >$D/new && sed -i "/<constraints>/r $D/new" $D/cib ;;
-D) echo "$3" >$D/removed; sed -i '/<rsc_location /,/<\/rsc_location>/d' $D/cib ;;
esac`)
	h.program("crmadmin", `[ -e $D/reachable ] && echo "Controller on $4 in state S_IDLE: ok"`)
}

// TestOptionsOfTheAgent: the resource agent calls the handler at each monitor, and wants it quiet.
func TestOptionsOfTheAgent(t *testing.T) {
	h := newHandlers(t)
	h.pacemaker("true", "")
	for extra, want := range map[string]bool{"": true, "--flock-timeout 0 --quiet": false} {
		t.Setenv("OCF_RESKEY_unfence_extra_args", extra)
		if code, log := h.run("unfence-peer", "r0", "crm-unfence-peer.sh"); code != 0 || strings.Contains(log, "there is no constraint") != want {
			t.Errorf("with %q: exit code %d, %q", extra, code, log)
		}
	}
}

// Each version of crmadmin must get five seconds, in the form that it understands.
func TestCrmadminTimeoutUnit(t *testing.T) {
	for version, timeout := range map[string]string{
		"2.0.4": `ms=${2%ms}`,
		"2.0.5": `case $2 in *[!0-9]*) exit 64 ;; esac; ms=$2`,
		"2.1":   `case $2 in *ms) ms=${2%ms} ;; *) ms=${2}000 ;; esac`,
	} {
		h := newHandlers(t)
		h.pacemaker("true", `in_ccm="true" crmd="online" join="member" expected="member"`)
		h.program("crmadmin", timeout+`; [ "$3" != --version ] || exit 0; [ $ms = 5000 ] && echo "Controller on $4 in state S_IDLE: ok"`)
		h.put("disks", "UpToDate/DUnknown\n")
		if code, log := h.run("fence-peer", "r0", "crm-fence-peer.sh --timeout 1"); code != 4 {
			t.Errorf("Pacemaker %s: exit code %d, want 4 for a reachable peer\n%s", version, code, log)
		}
	}
}

// Pacemaker 3 calls the property fencing-enabled. Without fencing, the handler does not wait for the peer to be fenced.
func TestFencingEnabledProperty(t *testing.T) {
	h := newHandlers(t)
	h.pacemaker("false", `in_ccm="false" crmd="offline" join="down" expected="member"`)
	h.put("cib", strings.Replace(h.file("cib"), "stonith-enabled", "fencing-enabled", 1))
	h.put("disks", "UpToDate/DUnknown\n")
	if _, log := h.run("fence-peer", "r0", "crm-fence-peer.sh --timeout 1"); !strings.Contains(log, "the peer is unreachable") {
		t.Errorf("the handler waited for fencing:\n%s", log)
	}
}

// TestFencePacemaker: what crm-fence-peer.sh asks and answers.
func TestFencePacemaker(t *testing.T) {
	const (
		online  = `in_ccm="true" crmd="online" join="member" expected="member"`
		newer   = `in_ccm="1700000000" crmd="1700000000" join="member" expected="member"` // Pacemaker 2.1.7
		down    = `in_ccm="false" crmd="offline" join="down" expected="down"`
		newDown = `in_ccm="0" crmd="0" join="down" expected="down"`
		lost    = `in_ccm="false" crmd="offline" join="down" expected="member"`
	)
	h := newHandlers(t)
	for _, c := range []struct {
		what, stonith, peer string
		reachable           bool
		disks               string
		code                int
		placed              bool
		says                string
	}{
		{"the peer was reset", "true", down, false, "UpToDate/DUnknown\n", 7, true, "only node1 may be Primary of r0"},
		{"the same, told by a newer Pacemaker", "true", newDown, false, "UpToDate/DUnknown\n", 7, true, ""},
		{"only the mirror's cable is cut", "true", online, true, "UpToDate/DUnknown\n", 4, true, "the peer is reachable"},
		{"the same, newer", "true", newer, true, "Consistent/DUnknown\n", 4, true, ""},
		{"nobody says whether the peer lives", "true", lost, false, "UpToDate/DUnknown\n", 5, true, "the peer is unknown"},
		{"the peer hangs", "true", online, false, "UpToDate/DUnknown\nUpToDate/DUnknown\n", 5, true, ""},
		{"no resets are configured", "false", lost, false, "UpToDate/DUnknown\n", 5, true, "the peer is unreachable"},
		{"this data may be old", "true", down, false, "Consistent/DUnknown\n", 5, false, "no constraint was placed"},
		{"one of two disks may be old", "false", lost, false, "UpToDate/DUnknown\nConsistent/DUnknown\n", 5, false, ""},
		{"the peer is there", "true", online, true, "UpToDate/UpToDate\n", 1, false, "the peer was not fenced"},
		{"the resource is down", "true", down, false, "Unconfigured\n", 1, false, "r0 is not up on this node"},
	} {
		h.pacemaker(c.stonith, c.peer)
		h.put("disks", c.disks)
		_ = os.Remove(h.dir + "/reachable")
		if c.reachable {
			h.put("reachable", "")
		}
		code, log := h.run("fence-peer", "r0", "crm-fence-peer.sh --timeout 1 --logfacility=daemon")
		has := strings.Contains(h.file("cib"), `<rsc_location rsc="mirror-clone" id="drbd-fence-by-handler-r0-mirror-clone">`)
		if code != c.code || has != c.placed || !strings.Contains(log, c.says) {
			t.Errorf("%s: exit code %d, want %d; constraint %v, want %v\n%s", c.what, code, c.code, has, c.placed, log)
		}
	}

	h.pacemaker("true", down)
	h.put("disks", "UpToDate/DUnknown\n")
	step := func(want int, says, event, command string) {
		t.Helper()
		if code, log := h.run(event, "r0", command); code != want || !strings.Contains(log, says) {
			t.Errorf("%s: exit code %d, want %d\n%s", command, code, want, log)
		}
	}
	step(0, "there is no constraint", "unfence-peer", "crm-unfence-peer.sh")
	step(7, "", "fence-peer", "crm-fence-peer.9.sh")
	step(4, "", "fence-peer", "crm-fence-peer.sh")
	step(1, "was not removed: the disks are UpToDate/DUnknown", "unfence-peer", "crm-unfence-peer.sh")
	h.put("cib", strings.Replace(h.file("cib"), `value="node1" id="drbd`, `value="node2" id="drbd`, 1))
	step(1, "which lets only node2 be Primary", "fence-peer", "crm-fence-peer.sh")
	h.put("disks", "UpToDate/UpToDate\n")
	step(0, "belongs to another node and was not removed", "unfence-peer", "crm-unfence-peer.sh --unfence-only-if-owner-match")
	step(0, "both disks are UpToDate", "unfence-peer", "crm-unfence-peer.sh")
	if got := h.file("removed"); got != `<rsc_location rsc="mirror-clone" id="drbd-fence-by-handler-r0-mirror-clone"/>`+"\n" {
		t.Errorf("removed %s", got)
	}
	step(1, "no clone with the drbd_resource r9", "fence-peer", "crm-fence-peer.sh -r r9")
	step(1, "'soon' is not a valid number of seconds", "fence-peer", "crm-fence-peer.sh -t soon")
	command(t, "rm", h.dir+"/bin/cibadmin")
	if _, err := exec.LookPath("cibadmin"); err != nil {
		step(1, "Pacemaker is not installed (cibadmin is missing)", "fence-peer", "crm-fence-peer.sh")
	}
}

// TestFenceReset: a cluster manager resets the peer, if the data here is good.
func TestFenceReset(t *testing.T) {
	h := newHandlers(t)
	h.put("disks", "UpToDate/DUnknown\n")
	for _, name := range []string{"stonith_admin-fence-peer.sh", "rhcs_fence"} {
		if code, log := h.run("fence-peer", "r0", name); code != 1 || !strings.Contains(log, "is missing); node2 was not fenced") {
			t.Errorf("%s without a cluster: exit code %d\n%s", name, code, log)
		}
		for _, tool := range []string{"stonith_admin", "fence_node"} {
			h.program(tool, `echo "${0##*/} $*" >$D/reset; exit $(cat $D/fails)`)
		}
		h.put("fails", "0")
		want := map[string]string{"rhcs_fence": "fence_node -v node2\n"}[name]
		if want == "" {
			want = "stonith_admin --tolerance 5s --tag drbd --fence node2\n"
		}
		if code, log := h.run("fence-peer", "r0", name); code != 7 || h.file("reset") != want {
			t.Errorf("%s: exit code %d, called %s\n%s", name, code, h.file("reset"), log)
		}
		h.put("fails", "1")
		if code, log := h.run("fence-peer", "r0", name); code != 1 || !strings.Contains(log, "could not fence node2") {
			t.Errorf("%s fails: exit code %d\n%s", name, code, log)
		}
		command(t, "rm", h.dir+"/bin/stonith_admin", h.dir+"/bin/fence_node")
	}
	h.program("stonith_admin", "echo >$D/reset")
	h.put("disks", "Consistent/DUnknown\n")
	h.put("reset", "")
	if code, log := h.run("fence-peer", "r0", "stonith_admin-fence-peer.sh"); code != 1 || h.file("reset") != "" || !strings.Contains(log, "r0 is not UpToDate on this node (Consistent/DUnknown") {
		t.Errorf("with data that may be old: exit code %d\n%s", code, log)
	}
}

// TestOutdateBySSH: the peer's answer decides, whichever way it came.
func TestOutdateBySSH(t *testing.T) {
	h := newHandlers(t)
	h.program("ssh", `echo "$*" >>$D/ssh; case "$*" in *" 10.88.0.2 "*) exit 255 ;; esac; exit $(cat $D/answer)`)
	const hosts = "outdate-peer.sh on node1 10.88.0.1 10.89.0.1 on node2 10.88.0.2 10.89.0.2"
	for answer, want := range map[string]int{"0": 4, "5": 3, "17": 6, "255": 5, "20": 5} {
		h.put("answer", answer)
		if code, log := h.run("fence-peer", "r0", hosts); code != want {
			t.Errorf("drbdadm outdate ends with %s: exit code %d, want %d\n%s", answer, code, want, log)
		}
	}
	if want := "-n -o BatchMode=yes -- 10.89.0.2 drbdadm outdate 'r0'\n"; !strings.Contains(h.file("ssh"), want) {
		t.Errorf("called %s", h.file("ssh"))
	}
	if code, log := h.run("fence-peer", "r0", "outdate-peer.sh on node2 10.88.0.2"); code != 10 || !strings.Contains(log, "usage: ") {
		t.Errorf("exit code %d\n%s", code, log)
	}
}

// TestSnapshot: a snapshot before the sync, and it goes afterwards. Only -n lets a sync depend on it.
func TestSnapshot(t *testing.T) {
	h := newHandlers(t)
	const before, after = "before-resync-target", "after-resync-target"
	step := func(want int, says, event, command string) {
		t.Helper()
		h.put("lvm", "")
		if code, log := h.run(event, "minor-0", command); code != want || !strings.Contains(log, says) {
			t.Errorf("%s: exit code %d, want %d\n%s%s", command, code, want, h.file("lvm"), log)
		}
	}
	if _, err := exec.LookPath("lvs"); err != nil {
		step(0, "LVM is not installed", before, "snapshot-resync-target-lvm.sh")
	}
	h.program("lvs", `case "$*" in *vg_name*" /dev/vg/data") echo "  vg data 1048576.00" ;; *) echo "not found"; exit 5 ;; esac`)
	h.program("lvcreate", `echo "lvcreate $*" >>$D/lvm; [ ! -e $D/full ] || { echo "no room"; exit 5; }`)
	h.program("lvremove", `echo "lvremove $*" >>$D/lvm`)
	called := func(want string) {
		t.Helper()
		if got := h.file("lvm"); got != want+"\n" {
			t.Errorf("called %s, want %s", got, want)
		}
	}
	step(0, "vg/data-before-resync holds the contents of /dev/vg/data from before the resync", before, "snapshot-resync-target-lvm.sh")
	called("lvcreate -s -n data-before-resync -L 120217k vg/data") // 5 MiB differ, 10 MiB more, and a tenth of 1 GiB
	step(0, "", before, "snapshot-resync-target-lvm.sh -p 15 --additional 0 -- -c 16k")
	called("lvcreate -s -n data-before-resync -L 162406k -c 16k vg/data")
	step(0, "vg/data-before-resync was removed", after, "unsnapshot-resync-target-lvm.sh")
	called("lvremove -f vg/data-before-resync")
	h.put("full", "")
	step(0, "the resync continues without a snapshot: no room", before, "snapshot-resync-target-lvm.sh")
	step(5, "refusing to resync without a snapshot: no room", before, "snapshot-resync-target-lvm.sh -n")
	step(0, "unrecognized option", before, "snapshot-resync-target-lvm.sh --bogus")
	step(0, "must be numbers", before, "snapshot-resync-target-lvm.sh -p 10%")
	h.program("lvs", "echo 'Failed to find logical volume'; exit 5")
	step(0, "/dev/vg/data is not a logical volume: Failed", before, "snapshot-resync-target-lvm.sh -n")
}
