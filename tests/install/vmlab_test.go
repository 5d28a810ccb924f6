package install

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"slices"
	"strings"
	"time"

	"golang.org/x/sys/unix"

	"example.org/classicha.git/internal/pace"
	"example.org/classicha.git/tests/internal/machines"
	"example.org/classicha.git/tests/kernel/vm"
	"example.org/classicha.git/tests/kit/testkit"
)

// libvirtPackages are those that the guide to virtual machines installs.
var libvirtPackages = strings.Fields("libvirt-daemon-system libvirt-clients qemu-system-x86 qemu-utils ovmf swtpm swtpm-tools")

const (
	guestAddress = "192.0.2.50"
	guestMAC     = "52:54:00:00:00:50"
)

// bridgeUnit does the work of a node's network configuration. The lab has configured eth0 before systemd starts.
const bridgeUnit = `[Unit]
Wants=network.target
Before=network.target
[Service]
Type=oneshot
RemainAfterExit=yes
ExecStart=sh -ec 'ip link add br0 address $$(cat /sys/class/net/eth0/address) up type bridge; ip addr flush dev eth0; ip link set eth0 master br0; \
	ip addr add ADDRESS/24 brd + dev br0; ip route add default via 192.0.2.1'
[Install]
WantedBy=multi-user.target
`

// webGuest has UEFI, a TPM, the guest agent, and a disk with a backing file. It runs tests/internal/notesguest.
const webGuest = `cd /var/lib/libvirt/images
mv /root/vmlinuz /root/initrd .
qemu-img create -q -f qcow2 base.qcow2 64M
qemu-img create -q -f qcow2 -b base.qcow2 -F qcow2 web.qcow2
virsh -q define /dev/stdin <<END
<domain type='qemu'>
  <name>web</name>
  <memory unit='MiB'>192</memory>
  <os firmware='efi'>
    <type arch='x86_64' machine='q35'>hvm</type>
    <firmware><feature enabled='no' name='secure-boot'/></firmware>
    <kernel>$PWD/vmlinuz</kernel>
    <initrd>$PWD/initrd</initrd>
    <cmdline>console=ttyS0 quiet no_timer_check cryptomgr.notests mitigations=off</cmdline>
  </os>
  <features><acpi/></features>
  <devices>
    <disk type='file'><driver type='qcow2'/><source file='$PWD/web.qcow2'/><target dev='vda'/></disk>
    <interface type='bridge'><mac address='` + guestMAC + `'/><source bridge='br0'/><model type='virtio'/><rom enabled='no'/></interface>
    <serial type='pty'><log file='/var/log/libvirt/qemu/web-console.log' append='on'/></serial>
    <channel type='unix'><target type='virtio' name='org.qemu.guest_agent.0'/></channel>
    <tpm model='tpm-tis'><backend type='emulator' version='2.0'/></tpm>
    <controller type='usb' model='none'/>
    <memballoon model='none'/>
  </devices>
</domain>
END
virsh -q autostart web
virsh -q start web`

// libvirtHosts provides what the guide to virtual machines starts from: the bridge br0 on both nodes, and the running
// guest web on serv-a.
func libvirtHosts(f *fresh) {
	t := f.t
	image, err := vm.BuildNotesGuest(t.Context(), t.TempDir(), t.Logf)
	noError(t, err)
	for _, m := range f.Nodes() {
		noError(t, os.WriteFile(m.Path("/etc/systemd/system/bridge.service"), []byte(strings.Replace(bridgeUnit, "ADDRESS", m.Address(machines.ClientNet), 1)), 0o644))
		m.Must(t, "systemctl", "enable", "--now", "bridge")
	}
	source := f.Machine("serv-a")
	noError(t, machines.RunOnHost("cp", image.Kernel.Image, source.Path("/root/vmlinuz")))
	noError(t, machines.RunOnHost("cp", image.Initrd, source.Path("/root/initrd")))
	if out, code := f.Run(2*time.Minute, "serv-a", "sh", "-ec", webGuest); code != 0 {
		t.Fatalf("the guest cannot be created: %s", out)
	}
}

// guestConn is one TCP connection to the guest.
type guestConn struct {
	net.Conn
	answers *bufio.Reader
}

// ask sends a request, and returns the trimmed answer. It is a POST if there is a body.
func (c guestConn) ask(path, body string) (string, error) {
	method := http.MethodGet
	if body != "" {
		method = http.MethodPost
	}
	if _, err := fmt.Fprintf(c, "%s %s HTTP/1.1\r\nHost: web\r\nContent-Length: %d\r\n\r\n%s", method, path, len(body), body); err != nil {
		return "", err
	}
	answer, err := http.ReadResponse(c.answers, nil)
	if err != nil {
		return "", err
	}
	text, err := io.ReadAll(answer.Body)
	if answer.StatusCode != http.StatusOK {
		err = fmt.Errorf("%s: %s", path, text)
	}
	return strings.TrimSpace(string(text)), errors.Join(err, answer.Body.Close())
}

// guestLab is the cluster of the guide to virtual machines, with a client of its guest.
type guestLab struct {
	*fresh
	acknowledged []string // These are the notes that the guest must have.
	sent         int
}

// dial opens a connection that may be used for the given time.
func (l *guestLab) dial(limit time.Duration) (guestConn, error) {
	conn, err := l.Dial(guestAddress+":80", "br0", 2*time.Second)
	if err != nil {
		return guestConn{}, err
	}
	return guestConn{conn, bufio.NewReader(conn)}, conn.SetDeadline(time.Now().Add(limit))
}

// send makes one attempt at a request.
func (l *guestLab) send(path, body string) (string, error) {
	c, err := l.dial(10 * time.Second)
	if err != nil {
		return "", err
	}
	defer func() { _ = c.Close() }()
	return c.ask(path, body)
}

func (l *guestLab) wait(what string, done func() bool) {
	l.t.Helper()
	noError(l.t, testkit.Wait(blockLimit, what, func() bool {
		time.Sleep(100 * time.Millisecond)
		return done()
	}))
}

// ask repeats a request until the guest answers.
func (l *guestLab) ask(path, body string) (answer string) {
	l.t.Helper()
	l.wait("the guest answers "+path, func() bool {
		var err error
		answer, err = l.send(path, body)
		return err == nil
	})
	return answer
}

func (l *guestLab) bootID() string {
	l.t.Helper()
	return strings.Fields(l.ask("/", ""))[0]
}

// write commits numbered notes on one connection until stop is called. stop waits for one more note, and returns
// the first error of the connection.
func (l *guestLab) write() (stop func(limit time.Duration) error) {
	l.t.Helper()
	l.bootID()
	c, err := l.dial(time.Hour)
	noError(l.t, err)
	commit := func() error {
		l.sent++
		note := fmt.Sprint("record ", l.sent)
		_, err := c.ask("/notes", note)
		if err == nil {
			l.acknowledged = append(l.acknowledged, note)
		}
		return err
	}
	for range 20 {
		noError(l.t, commit())
	}
	ctx, cancel := context.WithCancel(l.t.Context())
	result := make(chan error, 1)
	go func() {
		var err error
		for err == nil && pace.Sleep(ctx, 10*time.Millisecond) {
			err = commit()
		}
		if err == nil {
			err = commit()
		}
		result <- errors.Join(err, c.Close())
	}()
	return func(limit time.Duration) error {
		cancel()
		_ = c.SetDeadline(time.Now().Add(limit))
		return <-result
	}
}

// note commits one more note.
func (l *guestLab) note() {
	l.t.Helper()
	l.sent++
	note := fmt.Sprint("record ", l.sent)
	l.ask("/notes", note)
	l.acknowledged = append(l.acknowledged, note)
}

// verifyNotes checks that the guest has every acknowledged note.
func (l *guestLab) verifyNotes() {
	l.t.Helper()
	notes := strings.Split(l.ask("/notes", ""), "\n")
	slices.Sort(notes)
	for _, note := range l.acknowledged {
		if _, found := slices.BinarySearch(notes, note); !found {
			l.t.Fatalf("the guest has lost the acknowledged %s", note)
		}
	}
}

// verify checks the notes, and that the guest has this value in its NVRAM and its TPM.
func (l *guestLab) verify(value string) {
	l.t.Helper()
	l.verifyNotes()
	for _, path := range []string{"/nvram", "/tpm"} {
		if got, err := l.send(path, ""); got != value {
			l.t.Fatalf("%s has %q (%v), want %q", path, got, err, value)
		}
	}
}

// store puts eight bytes into the NVRAM and the TPM.
func (l *guestLab) store(value string) {
	l.t.Helper()
	l.ask("/nvram", value)
	l.ask("/tpm", value)
}

const guestProcess = "guest=web,"

// nodes returns the node that runs the guest, and its peer.
func (l *guestLab) nodes() (active, standby *machines.Machine) {
	l.t.Helper()
	active, standby = l.Nodes()[0], l.Nodes()[1]
	l.wait("the guest runs", func() bool {
		active, standby = standby, active
		return active.Runs(guestProcess)
	})
	return active, standby
}

// watchOwners samples the QEMU processes until the test ends, and fails it if both nodes have one.
func (l *guestLab) watchOwners() {
	t, a, b, done := l.t, l.Nodes()[0], l.Nodes()[1], make(chan struct{})
	samples := map[[2]bool]int{}
	go func() {
		defer close(done)
		for pace.Sleep(t.Context(), 50*time.Millisecond) {
			onA, onB := a.Runs(guestProcess), b.Runs(guestProcess)
			samples[[2]bool{onA && (!onB || a.Runs(guestProcess)), onB}]++ // The guest may have moved between the two looks.
		}
	}()
	t.Cleanup(func() {
		<-done
		onA, onB, both := samples[[2]bool{true, false}], samples[[2]bool{false, true}], samples[[2]bool{true, true}]
		t.Logf("samples of the guest: %d on serv-a, %d on serv-b, %d on neither, %d on both", onA, onB, samples[[2]bool{}], both)
		if both > 0 || onA == 0 || onB == 0 {
			t.Error("the guest must have been seen on each node, and never on both")
		}
	})
}

// sh runs a script that must succeed and print all the texts.
func (l *guestLab) sh(m *machines.Machine, script string, want ...string) string {
	l.t.Helper()
	out, code := l.Run(blockLimit, m.Name(), "bash", "-ec", script)
	if code != 0 || slices.ContainsFunc(want, func(text string) bool { return !strings.Contains(out, text) }) {
		l.t.Fatalf("%s: %s\nexit code %d, want 0 and %q in:\n%s", m.Name(), script, code, want, out)
	}
	return out
}

func (l *guestLab) awaitOK() {
	l.t.Helper()
	for _, m := range l.Nodes() {
		l.wait("the status on "+m.Name()+" is OK", func() bool {
			out, _ := m.Try("hb_mon", "-s")
			return strings.HasPrefix(out, "OK")
		})
	}
}

// reboots checks that an action makes the guest boot, and that the nodes log the texts.
func (l *guestLab) reboots(action func(active, standby *machines.Machine), logged ...string) {
	l.t.Helper()
	before, since := l.bootID(), time.Now()
	action(l.nodes())
	l.wait("the guest has booted", func() bool { return l.bootID() != before })
	l.awaitOK()
	for _, text := range logged {
		if !strings.Contains(l.journals(since), text) {
			l.t.Fatalf("no node has logged %q", text)
		}
	}
}

// continues checks that the guest keeps its uptime and an open connection through an action.
func (l *guestLab) continues(action func(active, standby *machines.Machine)) {
	l.t.Helper()
	var boots [2]string
	var uptimes [2]float64
	_, _ = fmt.Sscan(l.ask("/", ""), &boots[0], &uptimes[0])
	stop := l.write()
	action(l.nodes())
	noError(l.t, stop(blockLimit))
	_, _ = fmt.Sscan(l.ask("/", ""), &boots[1], &uptimes[1])
	if boots[0] != boots[1] || uptimes[1] <= uptimes[0] {
		l.t.Fatalf("the guest has rebooted: its boot IDs are %q, and its uptimes %v", boots, uptimes)
	}
}

func (l *guestLab) journals(since time.Time) (text string) {
	for _, m := range l.Nodes() {
		text += m.Journal(fmt.Sprintf("--since=@%d.%06d", since.Unix(), since.Nanosecond()/1000))
	}
	return text
}

// announcements returns a function that counts the guest's RARP frames that have reached the switch since its last call.
func (l *guestLab) announcements() func() int {
	const rarp = 0x3580 // This is ETH_P_RARP in network byte order.
	var fd int
	noError(l.t, l.Inside(func() (err error) {
		fd, err = unix.Socket(unix.AF_PACKET, unix.SOCK_RAW|unix.SOCK_NONBLOCK|unix.SOCK_CLOEXEC, rarp)
		return err
	}))
	l.t.Cleanup(func() { _ = unix.Close(fd) })
	return func() (count int) {
		for frame := make([]byte, 64); ; {
			if _, err := unix.Read(fd, frame); err != nil {
				return count
			} else if net.HardwareAddr(frame[6:12]).String() == guestMAC {
				count++
			}
		}
	}
}
