// Notesguest is the whole user space of the libvirt guest of the tests. It runs as /init of an initramfs, starts Debian's
// qemu-ga, and serves HTTP at 192.0.2.50:
//
//	GET /                    the boot ID and the uptime in seconds
//	GET, POST /notes         the notes; a new one is synced to /dev/vda before it is acknowledged with its number
//	GET, POST /nvram, /tpm   eight bytes in a UEFI variable, or in the TPM
//	POST /hang               makes the kernel panic, which nothing but the guest agent reveals
//	POST /stop-agent         ends qemu-ga, after which the guest ignores a shutdown
//	POST /fill               writes to the rest of /dev/vda
package main

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"log"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"time"

	"github.com/vishvananda/netlink"
	"golang.org/x/sys/unix"
)

const sector = 512

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

func main() {
	if self, _ := os.Executable(); self != "/init" && os.Getpid() != 1 {
		log.Fatal("this program runs only as /init of a virtual machine")
	}
	switch filepath.Base(os.Args[0]) { // qemu-ga calls the program by these names.
	case "shutdown":
		check(unix.Reboot(unix.LINUX_REBOOT_CMD_POWER_OFF))
	case "hwclock":
		return
	}
	boot()
	disk, err := os.OpenFile("/dev/vda", os.O_RDWR, 0)
	check(err)
	n := &notes{disk: disk}
	n.load() // As in a real guest, the agent does not start without the disk.
	ports, _ := filepath.Glob("/dev/vport*")
	agent := exec.Command("/sbin/qemu-ga", "--statedir=/run", "--pidfile=/run/qemu-ga.pid", "--path="+strings.Join(ports, "")) //nolint:noctx // It runs as long as the guest.
	check(agent.Start())

	for pattern, handler := range map[string]func(body []byte) (string, error){
		"GET /{$}": func([]byte) (string, error) {
			return read("/proc/sys/kernel/random/boot_id") + " " + read("/proc/uptime"), nil
		},
		"GET /notes":       func([]byte) (string, error) { return strings.Join(n.list, "\n"), nil },
		"POST /notes":      n.add,
		"GET /nvram":       func([]byte) (string, error) { return strings.TrimPrefix(read(variable), durableVariable), nil },
		"POST /nvram":      func(b []byte) (string, error) { return "", writeVariable(b) },
		"GET /tpm":         func([]byte) (string, error) { return readTPM() },
		"POST /tpm":        func(b []byte) (string, error) { return "", writeTPM(b) },
		"POST /hang":       func([]byte) (string, error) { return "", os.WriteFile("/proc/sysrq-trigger", []byte("c"), 0) },
		"POST /stop-agent": func([]byte) (string, error) { return "", agent.Process.Kill() },
		"POST /fill":       n.fill,
	} {
		http.HandleFunc(pattern, func(w http.ResponseWriter, r *http.Request) {
			body, _ := io.ReadAll(r.Body)
			n.Lock()
			defer n.Unlock()
			if text, err := handler(body); err != nil {
				http.Error(w, err.Error(), http.StatusInternalServerError)
			} else {
				_, _ = fmt.Fprintln(w, text)
			}
		})
	}
	check(http.ListenAndServe(":80", nil))
}

func read(file string) string {
	data, _ := os.ReadFile(file)
	return strings.TrimSpace(string(data))
}

// boot turns IPv6 off, so that the guest sends no packet unless it is asked.
func boot() {
	mount := func(kind, dir string) {
		check(errors.Join(os.MkdirAll(dir, 0o755), unix.Mount(kind, dir, kind, 0, "")))
	}
	mount("proc", "/proc")
	mount("sysfs", "/sys")
	mount("devtmpfs", "/dev")
	_ = os.WriteFile("/proc/sys/net/ipv6/conf/default/disable_ipv6", []byte("1"), 0)
	for name := range strings.FieldsSeq(read("/modules/order")) {
		module, err := os.ReadFile("/modules/" + name)
		check(errors.Join(err, unix.InitModule(module, "")))
	}
	mount("efivarfs", filepath.Dir(variable))
	for range 200 {
		if ports, _ := filepath.Glob("/dev/vport*"); len(ports) > 0 {
			break
		}
		time.Sleep(50 * time.Millisecond)
	}
	link, err := netlink.LinkByName("eth0")
	check(err)
	address, _ := netlink.ParseAddr("192.0.2.50/24")
	check(errors.Join(netlink.AddrAdd(link, address), netlink.LinkSetUp(link)))
}

// notes keeps each note in a sector of its own.
type notes struct {
	sync.Mutex
	disk *os.File
	list []string
}

func (n *notes) load() {
	for b := make([]byte, sector); ; {
		if _, err := io.ReadFull(n.disk, b); err != nil || b[0] == 0 {
			return
		}
		n.list = append(n.list, string(bytes.TrimRight(b, "\x00")))
	}
}

func (n *notes) add(note []byte) (string, error) {
	b := make([]byte, sector)
	copy(b, note)
	_, err := n.disk.WriteAt(b, int64(len(n.list))*sector)
	if err = errors.Join(err, n.disk.Sync()); err != nil {
		return "", err
	}
	n.list = append(n.list, string(note))
	return fmt.Sprint("stored note ", len(n.list)), nil
}

// fill leaves the first half of the disk to the notes.
func (n *notes) fill([]byte) (string, error) {
	size, _ := n.disk.Seek(0, io.SeekEnd)
	_, err := n.disk.WriteAt(bytes.Repeat([]byte{1}, 4<<20), size/2)
	return "", errors.Join(err, n.disk.Sync())
}
