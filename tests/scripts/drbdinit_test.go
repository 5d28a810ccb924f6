package scripts

import (
	"os"
	"os/exec"
	"regexp"
	"strings"
	"syscall"
	"testing"
)

// drbdInit runs etc/init.d/drbd with stand-ins for the daemon and its tools: what is
// configured is a file for each resource below /run/dr/up.
func drbdInit(t *testing.T, verb string) (out string, exit int) {
	t.Helper()
	cmd := exec.Command(root+"/etc/init.d/drbd", verb)
	cmd.Env = []string{"PATH=/usr/sbin:/usr/bin:/sbin:/bin"}
	b, err := cmd.CombinedOutput()
	if _, ok := err.(*exec.ExitError); err != nil && !ok {
		t.Fatal(err)
	}
	return string(b), cmd.ProcessState.ExitCode()
}

const drbdProc = `version: 8.4.11 (api:1/proto:86-101)
srcversion: CLASSICHA

 0: cs:Connected ro:Primary/Secondary ds:UpToDate/UpToDate C r-----
    ns:0 nr:0 dw:0 dr:0 al:0 bm:0 lo:0 pe:0 ua:0 ap:0 ep:1 wo:f oos:0
 1: cs:StandAlone ro:Secondary/Unknown ds:Inconsistent/DUnknown   r----s
    ns:0 nr:0 dw:0 dr:0 al:0 bm:0 lo:0 pe:0 ua:0 ap:0 ep:1 wo:f oos:0

 7: cs:SyncTarget ro:Secondary/Primary ds:Inconsistent/UpToDate C r-----
    ns:0 nr:0 dw:0 dr:0 al:0 bm:0 lo:0 pe:0 ua:0 ap:0 ep:1 wo:f oos:0
	[=>..................] sync'ed:  8.6% (9617/10085)M
	finish: 0:11:43 speed: 13,856 (11,416) want: 16,000 K/sec
`

const drbdShStatus = `_conf_res_name=user
_stacked_on=
_stacked_on_minor=
_conf_volume=0
_minor=0
_res_name=user
_sh_status_process


_conf_res_name=upper
_conf_volume=0
_stacked_on=user
_stacked_on_minor=0
_minor=7
_res_name=upper
_sh_status_process
`

// stageDrbd makes the stand-ins and an /etc/default that names them.
func stageDrbd(t *testing.T) {
	t.Helper()
	command(t, "sh", "-c", "mkdir -p /run/default /run/dr/up /run/dr/run /var/lock/subsys; mount --bind /run/default /etc/default")
	t.Cleanup(func() {
		command(t, "sh", "-c", "umount /etc/default; [ ! -e /run/dr/run/drbdd.pid ] || kill $(cat /run/dr/run/drbdd.pid) 2>/dev/null; rm -rf /run/dr /var/lock/subsys/drbd")
	})
	put(t, "/run/default/drbd", "DRBDD=/run/dr/drbdd DRBDADM=/run/dr/drbdadm DRBDSETUP=/run/dr/drbdsetup CONF=/run/dr/drbdd.cf HARESOURCES=/run/dr/haresources UNIT=none.service\n")
	put(t, "/run/dr/drbdd.cf", "run-dir /run/dr/run # ours\nproc-file /run/dr/proc\n#socket /nowhere\n")
	put(t, "/run/dr/proc", drbdProc)
	put(t, "/run/dr/sh-status", drbdShStatus)
	note := "#!/bin/sh\necho \"${0##*/} $*\" >>" + calls + "\n"
	put(t, "/run/dr/drbdd", "#!/bin/sh\n[ ! -e /run/dr/bad ] || { echo 'drbdd: /etc/drbdd.cf:3: no' >&2; exit 1; }\n"+
		"exec 9>>/run/dr/run/drbdd.pid; flock 9\necho $$ >/run/dr/run/drbdd.pid\necho \"drbdd $*\" >>"+calls+"\ntrap 'exit 0' TERM\nwhile :; do sleep 0.1; done\n")
	put(t, "/run/dr/drbdsetup", `#!/bin/sh
alive() { [ -e /run/dr/run/drbdd.pid ] && kill -0 $(cat /run/dr/run/drbdd.pid) 2>/dev/null; }
alive || exit 20
case $1 in
status) ;;
events2) for r in /run/dr/up/*; do [ ! -e $r ] || echo "exists resource name:${r##*/} role:Secondary suspended:no"; done; echo "exists -";;
down) echo "drbdsetup $*" >>`+calls+`; [ ! -e /run/dr/busy ] || { echo "$2: State change failed: (-12) Device is held open by someone" >&2; exit 11; }; rm -f /run/dr/up/$2;;
esac
`)
	put(t, "/run/dr/drbdadm", note+`case $* in
sh-nop) [ ! -e /run/dr/broken ] || { echo "/etc/drbd.conf:3: Parse error" >&2; exit 10; };;
"adjust-with-progress all") : >/run/dr/up/user; exit $(cat /run/dr/adjust 2>/dev/null);;
"-S adjust-with-progress all") : >/run/dr/up/upper;;
"-S sh-resources"|"--stacked sh-resources") [ ! -e /run/dr/stacked ] || echo upper;;
proc) exec /run/dr/drbdsetup status;;
sh-status) cat /run/dr/sh-status;;
"proc --style 8.4") cat /run/dr/proc;;
esac
`)
	called()
}

func TestDrbdInitScript(t *testing.T) {
	if _, err := os.Stat("/run/systemd/system"); err == nil {
		t.Skip("systemd is here")
	}
	stageDrbd(t)
	check := func(verb, wantOut string, wantExit int, wantCalls ...string) {
		t.Helper()
		out, exit := drbdInit(t, verb)
		if out != wantOut || exit != wantExit {
			t.Errorf("%s: %q exit %d, want %q exit %d", verb, out, exit, wantOut, wantExit)
		}
		got := strings.Split(strings.TrimSuffix(called(), "\n"), "\n")
		if strings.Join(got, ";") != strings.Join(wantCalls, ";") {
			t.Errorf("%s called\n%q\nwant\n%q", verb, got, wantCalls)
		}
	}
	check("status", "drbd not loaded\n", 3, "drbdadm proc")
	check("dance", "Usage: /etc/init.d/drbd {start|stop|status|reload|restart|force-reload}\n", 1, "")

	put(t, "/run/dr/broken", "")
	check("start", "Starting DRBD resources: \n/etc/drbd.conf:3: Parse error\n failed.\n", 6, "drbdadm sh-nop", "drbdd ", "drbdadm adjust-with-progress all")
	check("stop", "Stopping all DRBD resources: .\n", 0, "drbdadm sh-nop", "drbdadm sh-end-retries", "drbdadm --stacked sh-resources", "drbdsetup down user")
	os.Remove("/run/dr/broken")
	put(t, "/run/dr/bad", "")
	check("start", "Starting DRBD resources: drbdd: /etc/drbdd.cf:3: no\n failed.\n", 1, "drbdadm sh-nop")
	os.Remove("/run/dr/bad")

	up := []string{"drbdadm sh-nop", "drbdd ", "drbdadm adjust-with-progress all", "drbdadm wait-con-int", "drbdadm sh-b-pri all"}
	check("start", "Starting DRBD resources: .\n", 0, append(up, "drbdadm -S sh-resources")...)
	if _, err := os.Stat("/var/lock/subsys/drbd"); err != nil {
		t.Error("no lock file of the subsystem")
	}
	first := read("/run/dr/run/drbdd.pid")
	again := append([]string{up[0]}, up[2:]...)
	check("start", "Starting DRBD resources: .\n", 0, append(again, "drbdadm -S sh-resources")...)
	if now := read("/run/dr/run/drbdd.pid"); now != first {
		t.Errorf("a second start made a second daemon: %s and %s", first, now)
	}
	put(t, "/run/dr/adjust", "1") // a resource could not be connected: the others count
	check("start", "Starting DRBD resources: .\n", 0, append(again, "drbdadm -S sh-resources")...)
	put(t, "/run/dr/adjust", "20")
	check("start", "Starting DRBD resources: ", 20, again[:2]...)
	os.Remove("/run/dr/adjust")
	check("reload", "Reloading DRBD configuration: .\n", 0, "drbdadm sh-nop", "drbdadm adjust all")

	// Stacked resources start where a Primary is below them, unless heartbeat does it.
	put(t, "/run/dr/stacked", "")
	put(t, "/run/dr/haresources", "node1 drbddisk::user drbdupper::upper\n")
	check("start", "Starting DRBD resources: .\n", 0, again...)
	put(t, "/run/dr/haresources", "node1 IPaddr::10.0.0.1\n")
	check("start", "Starting DRBD resources: .\nStarting stacked DRBD resources: .\n", 0, append(again, "drbdadm -S sh-resources",
		"drbdadm -S adjust-with-progress all", "drbdadm -S wait-con-int", "drbdadm -S sh-b-pri all")...)

	// What is in use keeps its daemon.
	put(t, "/run/dr/busy", "")
	downs := []string{"drbdsetup down upper", "drbdsetup down user"}
	check("stop", "Stopping all DRBD resources: upper: State change failed: (-12) Device is held open by someone\nuser: State change failed: (-12) Device is held open by someone\n"+
		"Retrying once...\nupper: State change failed: (-12) Device is held open by someone\nuser: State change failed: (-12) Device is held open by someone\n failed.\n", 1,
		append(append([]string{"drbdadm sh-nop", "drbdadm sh-end-retries", "drbdadm --stacked sh-resources"}, downs...), append([]string{"drbdadm --stacked sh-resources"}, downs...)...)...)
	if out, exit := drbdInit(t, "status"); exit != 0 || !strings.HasPrefix(out, "drbd driver loaded OK; device status:\n") {
		t.Errorf("after a stop that failed: %q exit %d, want the daemon to live", out, exit)
	}
	called()
	os.Remove("/run/dr/busy")
	// A broken drbd.conf does not keep it from stopping.
	put(t, "/run/dr/broken", "")
	check("stop", "Stopping all DRBD resources: .\n", 0, append([]string{"drbdadm sh-nop", "drbdadm sh-end-retries", "drbdadm --stacked sh-resources"}, downs...)...)
	check("status", "drbd not loaded\n", 3, "drbdadm proc")
	check("stop", "Stopping all DRBD resources: .\n", 0, "drbdadm sh-nop")
	if _, err := os.Stat("/var/lock/subsys/drbd"); err == nil {
		t.Error("the lock file of the subsystem is still there")
	}
}

// A stop takes file systems off the devices, the inner ones first.
func TestDrbdInitScriptUnmounts(t *testing.T) {
	if _, err := os.Stat("/run/systemd/system"); err == nil {
		t.Skip("systemd is here")
	}
	stageDrbd(t)
	dir := t.TempDir() + "/a b"
	command(t, "mkdir", "-p", dir)
	command(t, "mount", "-t", "tmpfs", "/dev/drbd0", dir)
	command(t, "mkdir", dir+"/inner")
	command(t, "mount", "-t", "tmpfs", "/dev/drbd1", dir+"/inner")
	t.Cleanup(func() { exec.Command("umount", "-R", "-l", dir).Run() })
	if out, exit := drbdInit(t, "start"); exit != 0 {
		t.Fatal(out)
	}
	open, err := os.Open(dir)
	if err != nil {
		t.Fatal(err)
	}
	defer open.Close()
	on := mounted(strings.ReplaceAll(dir, " ", `\040`))
	inner := mounted(strings.ReplaceAll(dir, " ", `\040`) + "/inner")
	if !on() || !inner() {
		t.Fatal("the mounts of the test are not seen")
	}
	if out, exit := drbdInit(t, "stop"); exit != 1 || !on() || inner() {
		t.Errorf("with a file system in use: exit %d, mounted %v and inside %v\n%s", exit, on(), inner(), out)
	}
	open.Close()
	if out, exit := drbdInit(t, "stop"); exit != 0 || on() {
		t.Errorf("exit %d, mounted %v\n%s", exit, on(), out)
	}
}

// The table of status, and that DRBD's own script prints the same.
func TestDrbdInitScriptTable(t *testing.T) {
	if _, err := os.Stat("/run/systemd/system"); err == nil {
		t.Skip("systemd is here")
	}
	stageDrbd(t)
	dir := t.TempDir()
	command(t, "mount", "-t", "tmpfs", "/dev/drbd0", dir)
	t.Cleanup(func() { syscall.Unmount(dir, 0) })
	if out, exit := drbdInit(t, "start"); exit != 0 {
		t.Fatal(out)
	}
	w := strings.Repeat(" ", len(dir)-len("mounted")+2)
	rows := []string{
		"m:res            cs          ro                 ds                     p  mounted" + w + "fstype",
		"0:user           Connected   Primary/Secondary  UpToDate/UpToDate      C  " + dir + "  tmpfs",
		"1:??not-found??  StandAlone  Secondary/Unknown  Inconsistent/DUnknown  -",
		"7:upper^^0       SyncTarget  Secondary/Primary  Inconsistent/UpToDate  C",
		"   [=>..................] sync'ed:  8.6% (9617/10085)M", "",
	}
	head := "drbd driver loaded OK; device status:\nversion: 8.4.11 (api:1/proto:86-101)\nsrcversion: CLASSICHA\n"
	if out, exit := drbdInit(t, "status"); out != head+strings.Join(rows, "\n") || exit != 0 {
		t.Errorf("exit %d\n%s\nwant\n%s", exit, out, head+strings.Join(rows, "\n"))
	}
	// The original joins the progress to the table in a way of its own, takes the flags
	// of 8.3.1 and later for the protocol where that is missing, and pads the last column.
	for _, program := range []string{"column", "bash"} {
		needs(t, program)
	}
	if !strings.Contains(read("/etc/init.d/drbd"), "drbd_pretty_status") {
		t.Skip("drbd-utils is not installed")
	}
	proc, _, _ := strings.Cut(drbdProc, "\t[")
	put(t, "/run/dr/proc", strings.NewReplacer("\n\n 0:", "\n 0:", "r----s", "r---").Replace(proc))
	put(t, "/run/default/drbd", read("/run/default/drbd")+"PROC_DRBD=/run/dr/proc\nPATH=/run/dr:/usr/sbin:/usr/bin:/sbin:/bin\n")
	put(t, "/run/dr/drbdadm", strings.Replace(read("/run/dr/drbdadm"), "case $* in\n", "case $* in\n\"sh-dev all\") echo /dev/drbd0; echo /dev/drbd1;;\n\"-S sh-dev all\") echo /dev/drbd7;;\n", 1))
	ours, _ := drbdInit(t, "status")
	out, err := exec.Command("/etc/init.d/drbd", "status").Output()
	if err != nil || regexp.MustCompile(`(?m) +$`).ReplaceAllString(string(out), "") != ours {
		t.Errorf("the original (%v) prints\n%s\nwe print\n%s", err, out, ours)
	}
}

// drbdd empties its PID file before it flushes its log and exits. A restart in that interval would find the lock taken.
func TestDrbdInitScriptWaitsForTheExit(t *testing.T) {
	if _, err := os.Stat("/run/systemd/system"); err == nil {
		t.Skip("systemd is here")
	}
	stageDrbd(t)
	slowExit := "trap 'echo >/run/dr/run/drbdd.pid; sleep 1; : >/run/dr/flushed; exit 0'"
	put(t, "/run/dr/drbdd", strings.Replace(read("/run/dr/drbdd"), "trap 'exit 0'", slowExit, 1))
	for _, verb := range []string{"start", "stop"} {
		if out, exit := drbdInit(t, verb); exit != 0 {
			t.Fatalf("%s: exit code %d\n%s", verb, exit, out)
		}
	}
	if _, err := os.Stat("/run/dr/flushed"); err != nil {
		t.Errorf("stop returned while the daemon was still running: %v", err)
	}
}
