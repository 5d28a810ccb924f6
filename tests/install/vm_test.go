package install

import (
	"fmt"
	"os"
	"strings"
	"testing"
	"time"

	"example.org/classicha.git/tests/internal/machines"
	"example.org/classicha.git/tests/kit/testkit"
)

const (
	vmScript   = "/etc/ha.d/resource.d/VirtualMachine /srv/vm/web "
	firstValue = "original"
)

// guestCases run in this order on one cluster. With one round, only the quick ones run.
var guestCases = []struct {
	name  string
	quick bool
	run   func(l *guestLab, rounds int)
}{
	{"switchovers", true, guestSwitchovers},
	{"hb check", true, guestFindings},
	{"crash", true, guestCrashes},
	{"libvirtd", true, guestOutlastsLibvirtd},
	{"hang", false, guestHangs},
	{"blocked agent", false, guestHangsDuringCommand},
	{"failed boot", false, guestFailsToBoot},
	{"full mirror", false, guestFillsMirror},
	{"ignored shutdown", false, guestIgnoresShutdown},
	{"changed disk", false, guestDiskChanges},
	{"failed restore", false, guestRestoreFails},
	{"virsh define", false, guestIsDefined},
	{"host reboot", false, guestHostReboots},
	{"power cuts", true, guestPowerCuts},
	{"block jobs", false, guestBlockJobs},
	{"second guest", false, secondGuest},
	{"hb remove", false, guestLeaves},
}

// TestVirtualMachines follows the guide to virtual machines, and then moves the guest and cuts its power VM_ROUNDS times each.
func TestVirtualMachines(t *testing.T) {
	if os.Getenv("VM_ROUNDS") == "" {
		t.Skip("make vm runs it")
	}
	needSystemd(t)
	rounds, l := envNumber(t, "VM_ROUNDS"), new(guestLab)
	recipe{
		page: "virtual-machines", site: machines.SiteOptions{SpareDisks: true},
		surroundings: func(f *fresh) {
			l.fresh = f
			l.sh(f.Machine("serv-b"), `systemctl stop libvirtd
				for account in tss:901 libvirt-qemu:902; do old=$(id -u ${account%:*}); usermod -u ${account#*:} ${account%:*}
					find /var/lib /var/log /var/cache -xdev -uid $old -exec chown ${account%:*} {} +; done
				systemctl start libvirtd`)
			libvirtHosts(f)
			l.watchOwners()
			l.store(firstValue)
		},
		afterwards: func(f *fresh) {
			l.verify(firstValue)
			l.sh(f.Machine("serv-a"), `printf '%s\n' 'monitor VirtualMachine::/srv/vm/web interval=2s fall=2 grace=1s restarts=100' 'stop_timeout 60s' >>/etc/ha.d/haext.cf; hb apply -y`)
			for _, c := range guestCases {
				if (c.quick || rounds > 1) && !t.Run(c.name, func(t *testing.T) {
					l.fresh = &fresh{f.Site, t}
					l.awaitOK()
					c.run(l, rounds)
				}) {
					return
				}
			}
		},
	}.run(t, readParts(t, guestParts...))
}

func (l *guestLab) move(active, standby *machines.Machine) {
	l.t.Helper()
	l.sh(active, "hb move web -y "+standby.Name())
	if now, _ := l.nodes(); now != standby {
		l.t.Fatalf("the guest runs on %s after a switchover to %s", now.Name(), standby.Name())
	}
}

func guestSwitchovers(l *guestLab, rounds int) {
	announced := l.announcements()
	l.continues(func(_, _ *machines.Machine) {
		for round := range rounds {
			began := time.Now()
			l.move(l.nodes())
			l.wait("the guest's MAC address is announced", func() bool { return announced() > 0 })
			l.t.Logf("switchover %d: %.1f s", round+1, time.Since(began).Seconds())
			l.ask("/", "")
			time.Sleep(time.Second) // The announcements end, and the connection carries notes on this node.
			announced()
		}
	})
	l.verify(firstValue)
	_, standby := l.nodes()
	l.sh(standby, "! virsh start web && ! "+vmScript+"start", "failed to get domain", "the mirror must be mounted first")
	l.t.Logf("%d notes are acknowledged", len(l.acknowledged))
}

const takeSnapshot = "virsh snapshot-create-as web --disk-only --atomic --no-metadata "

// guestPowerCuts cuts the power of the active node just after an external snapshot, just after the guest was restored,
// and while it is saved.
func guestPowerCuts(l *guestLab, rounds int) {
	const moveInBackground = "systemd-run -q --collect --unit=move hb move web -y "
	announced := l.announcements()
	for round := range rounds {
		value, began := fmt.Sprintf("round %02d", round), time.Now()
		l.reboots(func(active, standby *machines.Machine) {
			stop := l.write()
			var extra []string // The writer owns l.acknowledged until it has stopped.
			switch round % 3 {
			case 1:
				l.sh(active, moveInBackground+standby.Name())
				l.wait("QEMU starts on the peer", func() bool { return standby.Runs(guestProcess) })
				l.store(value)
				active = standby
			case 2:
				l.store(value)
				l.sh(active, moveInBackground+standby.Name()+"; timeout 60 sh -c 'until [ -s /srv/vm/web/memory.save ]; do sleep 0.01; done'")
			default:
				l.store(value)
				l.sh(active, takeSnapshot+fmt.Sprint("nightly", round))
				l.ask("/notes", value)
				extra = append(extra, value)
			}
			began = time.Now()
			noError(l.t, active.PowerOff())
			_ = stop(0) // The connection is dead.
			l.acknowledged = append(l.acknowledged, extra...)
			announced()
		})
		if announced() == 0 {
			l.t.Error("the guest's MAC address was not announced")
		}
		for _, m := range l.Nodes() {
			l.sh(m, "systemctl stop move || :") // It may still wait for the switchover.
		}
		l.verify(value)
		l.t.Logf("power cut %d: the status is OK after %.1f s, with all %d acknowledged notes", round+1, time.Since(began).Seconds(), len(l.acknowledged))
	}
}

// guestBlockJobs changes the guest's disks, and cuts the power as soon as the guest has written to them.
func guestBlockJobs(l *guestLab, _ int) {
	const commit = "virsh blockcommit web vda --active --pivot"
	const stopWatcher = "kill -STOP $(grep -slx hb-guest-disks /proc/[0-9]*/comm | cut -d/ -f3); "
	cut := func(active *machines.Machine) {
		l.note()
		noError(l.t, active.PowerOff())
	}
	for _, c := range []struct {
		script []string // The guest writes after each part.
		want   string   // This is in the list of disks after the boot.
	}{
		{[]string{takeSnapshot + "deleted", commit + " --delete", takeSnapshot + "leftover", commit}, "vda.qcow2"},
		{[]string{"virsh snapshot-create-as web --disk-only --diskspec \"vda,file=/srv/vm/web/it's one\"", takeSnapshot + "two", "virsh blockpull web vda --wait"}, ".two"},
		{[]string{"truncate -s 8M /srv/vm/web/extra; virsh attach-disk web /srv/vm/web/extra vdb", "virsh blockcopy web vda /srv/vm/web/copy --format raw --pivot"}, "extra"},
		{[]string{"virsh detach-disk web vdb", stopWatcher + takeSnapshot + "unseen --diskspec vda,file=/srv/vm/web/unseen"}, "unseen"},
		{[]string{"virsh blockcopy web vda /srv/vm/web/partial --bandwidth 1 --bytes"}, "unseen"},
	} {
		l.reboots(func(active, _ *machines.Machine) {
			for _, script := range c.script {
				l.note()
				l.sh(active, script)
			}
			cut(active)
		})
		l.verifyNotes()
		active, _ := l.nodes()
		l.sh(active, "virsh domblklist web", c.want)
	}
	l.reboots(func(active, _ *machines.Machine) { // The guest does not write, so it does not flush what was pulled.
		l.sh(active, takeSnapshot+"pulled; virsh blockpull web vda --wait; sleep 2; sync -f /srv/vm/web; hb_mon -s", "OK")
		noError(l.t, active.PowerOff())
	})
	l.verifyNotes()
	l.continues(func(active, standby *machines.Machine) {
		l.sh(active, takeSnapshot+"moved")
		l.move(active, standby)
		l.sh(standby, "hb check --peer=all", "Everything is in order")
	})
	l.reboots(func(active, standby *machines.Machine) {
		const outside = "/var/lib/libvirt/images/outside"
		l.sh(active, takeSnapshot+"outside --diskspec vda,file="+outside)
		active.Await(l.t, "is outside the mirror", "hb_mon", "-1")
		since := time.Now()
		noError(l.t, active.PowerOff())
		l.wait("the boot is refused, and the restarts have ended", func() bool {
			text := l.journals(since)
			return strings.Contains(text, "the guest wrote last to "+outside) && strings.Contains(text, "has failed for good")
		})
		active.AwaitBoot(l.t)
		l.sh(standby, "hb stop web -y; drbdadm primary r0; mount /dev/drbd0 /srv/vm/web; "+vmScript+"accept; umount /srv/vm/web; drbdadm secondary r0; hb start web -y")
	})
	l.verifyNotes()
}

func guestFindings(l *guestLab, _ int) {
	active, standby := l.nodes()
	l.sh(standby, "hb check --peer=all")
	l.sh(active, `cd /srv/vm/web; cp -p domain.xml /root/good.xml
		ip link add br1 type bridge
		sed -i -e "s|type='qcow2'|& cache='unsafe'|; s|>[0-9]*</memory>|>9000000000</memory>|; s|bridge='br0'|bridge='br1'|" \
			-e "s|check='none'>|check='partial'><feature policy='require' name='avx512f'/>|" \
			-e "s|<devices>|&<disk type='file'><source file='/var/lib/libvirt/images/web.qcow2'/><target dev='vdb'/></disk>|" domain.xml`)
	for _, m := range l.Nodes() {
		l.sh(m, "! hb check --peer=all",
			"disk vdb of guest web is outside the mirror, at /var/lib/libvirt/images/web.qcow2", "disk vda of guest web has cache=unsafe",
			"the bridge br1 of guest web is missing on "+standby.Name(), standby.Name()+" has too little memory for guest web",
			"the CPU of "+standby.Name()+" is incompatible with guest web")
	}
	l.sh(active, "cd /srv/vm/web; ip link del br1; echo '<domain>' >domain.xml; hb check || :; cp -p /root/good.xml domain.xml", "/srv/vm/web/domain.xml: XML syntax error on line 2")
	l.sh(active, "hb check --peer=all")
}

func guestCrashes(l *guestLab, _ int) {
	l.reboots(func(active, _ *machines.Machine) { l.sh(active, "kill -KILL $(cat /run/libvirt/qemu/web.pid)") }, "guest web has crashed or powered off")
	l.verify(firstValue)
}

// guestOutlastsLibvirtd restarts libvirtd, and then takes it away.
func guestOutlastsLibvirtd(l *guestLab, _ int) {
	since := time.Now()
	l.continues(func(active, standby *machines.Machine) {
		const sockets = " libvirtd.socket libvirtd-ro.socket libvirtd-admin.socket libvirtd"
		l.sh(active, "for i in 1 2; do systemctl restart libvirtd; hb_mon -s; sleep 2; done")
		l.sh(active, "systemctl stop"+sockets+"; export OCF_RESKEY_CRM_meta_timeout=1000; "+vmScript+"status || echo code $?; ! "+vmScript+"stop",
			"code 4", "ERROR: libvirt does not answer, so the state of guest web is unknown")
		l.sh(standby, "systemctl stop"+sockets+"; "+vmScript+"stop; systemctl start"+sockets)
		l.sh(active, "systemctl start"+sockets)
		l.awaitOK()
	})
	if strings.Contains(l.journals(since), "Restarting resources") {
		l.t.Error("the cluster has restarted the guest")
	}
}

func guestHangs(l *guestLab, _ int) {
	l.reboots(func(_, _ *machines.Machine) { _, _ = l.send("/hang", "now") }, "guest web hangs", "has not shut down, so it is destroyed")
	l.verify(firstValue)
}

// guestHangsDuringCommand leaves libvirt waiting for the agent of a dead guest, so that no ping gets through.
func guestHangsDuringCommand(l *guestLab, _ int) {
	l.reboots(func(active, _ *machines.Machine) {
		active.Await(l.t, `"return"`, "virsh", "qemu-agent-command", "web", `{"execute":"guest-ping"}`) // The guest may still be booting.
		// The agent never answers this command.
		l.sh(active, `timeout 3 virsh qemu-agent-command --block web '{"execute":' || :`)
		_, _ = l.send("/hang", "now")
		active.Await(l.t, "health of guest web is unknown", "sh", "-c", "hb_mon -s || :")
		l.sh(active, "virsh destroy web")
	})
}

// guestFailsToBoot resets a guest whose agent has answered, and keeps it from reading its disk.
func guestFailsToBoot(l *guestLab, _ int) {
	l.reboots(func(active, _ *machines.Machine) {
		active.Await(l.t, `"return"`, "virsh", "qemu-agent-command", "web", `{"execute":"guest-ping"}`)
		l.sh(active, "sleep 5; virsh blkdeviotune web vda --read-bytes-sec 1 --live; virsh reset web")
		began := time.Now()
		noError(l.t, testkit.Wait(6*time.Minute, "the warning", func() bool {
			time.Sleep(2 * time.Second)
			l.sh(active, "virsh dumpxml web | grep guest_agent", "state='disconnected'")
			status, _ := active.Try("sh", "-c", "hb_mon -s || :")
			return strings.Contains(status, "guest web may hang at boot")
		}))
		l.t.Logf("the status warns after %.0f s", time.Since(began).Seconds())
		l.sh(active, "virsh destroy web")
	})
}

const fillMirror = "cat /dev/zero >/srv/vm/web/filler || sync -f /srv/vm/web"

func guestFillsMirror(l *guestLab, _ int) {
	l.reboots(func(active, standby *machines.Machine) {
		l.sh(active, "fallocate -l $(($(stat -f -c '%f * %S' /srv/vm/web) - 50000000)) /srv/vm/web/filler; hb check || :", "a switchover may have to reboot the guest")
		l.move(active, standby)
	}, "guest web was not saved", "No space left on device")
	l.reboots(func(active, _ *machines.Machine) {
		since := time.Now()
		l.sh(active, fillMirror)
		_, _ = l.send("/fill", "now")
		l.wait("the monitor sees the I/O error", func() bool { return strings.Contains(l.journals(since), "guest web is paused (I/O error)") })
	})
	l.reboots(func(active, standby *machines.Machine) { // libvirt needs some space to start a guest.
		l.sh(active, fillMirror)
		l.move(active, standby)
	}, "guest web was not saved")
	l.reboots(func(active, _ *machines.Machine) { l.sh(active, "rm /srv/vm/web/filler; virsh destroy web") })
	l.verify(firstValue)
}

// guestIgnoresShutdown also shows that a guest without its agent is healthy for the time of a boot.
func guestIgnoresShutdown(l *guestLab, _ int) {
	l.continues(func(active, _ *machines.Machine) {
		l.ask("/stop-agent", "now")
		l.sh(active, "sleep 15; hb_mon -s", "OK")
		const booting = " /run/resource-agents/VirtualMachine-web.xml.booting"
		l.sh(active, "touch -c -d '6 minutes ago'"+booting)
		active.Await(l.t, "may hang at boot", "sh", "-c", "hb_mon -s || :")
		l.sh(active, "touch"+booting)
		l.awaitOK()
	})
	l.reboots(func(active, standby *machines.Machine) {
		l.sh(active, "sed -i 's|>2</vcpu>|>1</vcpu>|' /srv/vm/web/domain.xml")
		l.move(active, standby)
	}, "its definition has changed", "has not shut down, so it is destroyed")
}

// guestDiskChanges writes to the disk of the saved guest, and hides that from the modification time.
func guestDiskChanges(l *guestLab, _ int) {
	l.continues(func(active, _ *machines.Machine) { l.sh(active, "hb stop web -y; hb start web -y") })
	l.reboots(func(active, _ *machines.Machine) {
		l.sh(active, `hb stop web -y; drbdadm primary r0; mount /dev/drbd0 /mnt
			touch -r /mnt/vda.qcow2 /root/time; qemu-io -c 'write 60M 512' /mnt/vda.qcow2; touch -r /root/time /mnt/vda.qcow2
			umount /mnt; drbdadm secondary r0; hb start web -y`)
	}, "/srv/vm/web/vda.qcow2 has changed since the guest was saved")
	l.verify(firstValue)
}

func guestRestoreFails(l *guestLab, _ int) {
	l.reboots(func(active, standby *machines.Machine) {
		l.sh(standby, `mkdir -p /etc/libvirt/hooks; printf '#!/bin/sh\n[ "$2" != restore ]\n' | install /dev/stdin /etc/libvirt/hooks/qemu; systemctl restart libvirtd`)
		l.move(active, standby)
		l.sh(standby, "rm /etc/libvirt/hooks/qemu; systemctl restart libvirtd")
	}, "the saved state of guest web cannot be restored")
	l.verify(firstValue)
}

func guestIsDefined(l *guestLab, _ int) {
	l.continues(func(active, standby *machines.Machine) {
		l.sh(active, "virsh define /srv/vm/web/domain.xml; virsh autostart web; ! hb check", "has its own definition of guest web")
		active.Await(l.t, "has its own definition of guest web", "hb_mon", "-1")
		l.move(active, standby)
		l.sh(active, "test -s /var/lib/libvirt/web.unused.xml; ! virsh start web", "failed to get domain")
	})
	l.verify(firstValue)
}

func (l *guestLab) rebootNode(m *machines.Machine) {
	l.t.Helper()
	before := l.sh(m, "cat /proc/sys/kernel/random/boot_id; systemd-run -q --on-active=1 --timer-property=AccuracySec=1ms systemctl reboot")
	l.wait(m.Name()+" has rebooted", func() bool {
		now, err := m.Try("cat", "/proc/sys/kernel/random/boot_id")
		return err == nil && now != strings.TrimSpace(before)
	})
	m.AwaitBoot(l.t)
}

func guestHostReboots(l *guestLab, _ int) {
	l.continues(func(active, standby *machines.Machine) {
		l.rebootNode(active)
		l.awaitOK()
		if now, _ := l.nodes(); now != standby {
			l.t.Errorf("the guest runs on %s, which has rebooted", now.Name())
		}
	})
}

// otherGuest has a name that virsh would take for an ID, every other kind of disk, and no operating system.
const otherGuest = `mkdir -p "/var/lib/libvirt/it's a pool"; cd "/var/lib/libvirt/it's a pool"
truncate -s 10G sparse; echo volume | dd of=sparse bs=1M seek=5000 conv=notrunc status=none
head -c 2M /dev/urandom >'$(reboot).iso'
head -c 1M /dev/urandom >/dev/sdd
virsh -q pool-define-as pool dir --target "$PWD"; virsh -q pool-start pool
virsh -q define /dev/stdin <<END
<domain type='qemu'><name>1</name><memory unit='MiB'>32</memory><os><type arch='x86_64'>hvm</type></os><cpu mode='host-model'/>
<metadata><x:note xmlns:x='urn:example'>kept</x:note></metadata><devices>
<disk type='volume'><driver type='raw' cache='unsafe'/><source pool='pool' volume='sparse'/><target dev='vda'/></disk>
<disk type='block'><driver type='raw'/><source dev='/dev/sdd'/><target dev='vdb'/></disk>
<disk type='file' device='cdrom'><source file="$PWD/\$(reboot).iso"/><target dev='hda'/></disk>
<disk type='file' device='cdrom'><target dev='hdb'/></disk>
<graphics type='vnc' autoport='yes' listen='$(ip -o -4 address | grep -om 1 '192\.0\.2\.1[12]')'/>
</devices></domain>
END
virsh -q autostart 1`

// secondGuest adds a guest of the standby from the active node, with refusals and interruptions on the way.
func secondGuest(l *guestLab, _ int) {
	const add = "hb add vm 1 --disk=/dev/sdc --overwrite=/dev/sdc -y" // An attempt that was given up leaves data there.
	const uuid = "$(virsh -q list --all --uuid --name | awk '$2 == 1 { print $1 }')"
	killAt := func(step string) string {
		return add + " >/root/add.log 2>&1 & timeout 100 sh -c \"until grep -q '^\\[.*" + step + "' /root/add.log; do sleep 0.01; done\" || cat /root/add.log; kill -KILL $!"
	}
	l.continues(func(active, standby *machines.Machine) {
		l.sh(standby, otherGuest)
		l.sh(active, "! hb add vm nosuch --disk=/dev/sdc -y && ! hb add vm 'a b' --disk=/dev/sdc -y && ! hb add vm 1 -y && ! "+add,
			"has no guest nosuch", "cannot be the name of a guest", "needs a mirror of its own", "has cache=unsafe", "for its console", "/dev/sdc (512.0 MiB) is too small")
		for range 2 {
			for _, m := range l.Nodes() {
				noError(l.t, m.GrowDisk("sdc", machines.Growth))
			}
		}
		l.sh(standby, "virsh dumpxml "+uuid+" | sed \"s/ cache='unsafe'//; /<graphics/,/<.graphics>/d\" | virsh define /dev/stdin")
		l.sh(standby, killAt("Copy the guest"))
		l.sh(active, "hb remove 1 -y")
		l.sh(standby, "virsh -q list --autostart; virsh destroy "+uuid, "running")
		l.sh(standby, killAt("Create the mount point"))
		l.sh(active, add+" | tee /dev/stderr | grep -c Warning | grep -x 0", "Done. OK")
		l.sh(standby, add, "is already in group")
		l.sh(standby, `cd /srv/vm/1; cmp vdb.raw /dev/sdd; cmp hda.raw /var/lib/libvirt/it*/*.iso; dd if=vda.raw bs=1M skip=5000 count=1 status=none | head -n 1
			grep x:note domain.xml; virsh -q list --transient`, "volume", "kept", "running")
		l.sh(standby, "hb check --peer=all | grep -x 'Everything is in order'; hb move drbddisk::r1 -y "+active.Name()+"; hb move drbddisk::r1 -y "+standby.Name()+"; hb stop drbddisk::r1 -y")
	})
}

func guestLeaves(l *guestLab, _ int) {
	l.continues(func(active, _ *machines.Machine) {
		l.sh(active, "hb remove web -y", "web runs on "+active.Name()+" without the cluster")
		l.rebootNode(active)
	})
}
