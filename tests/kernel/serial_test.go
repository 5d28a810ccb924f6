package kernel

import (
	"os"
	"testing"
	"time"

	"example.org/classicha.git/heartbeatd/network/media"
	"example.org/classicha.git/tests/kit/testkit"
	"golang.org/x/sys/unix"
)

// serialPortEnv names the UART to test. It is set only inside the virtual machine.
const serialPortEnv = "SERIAL_TEST_PORT"

// TestSerialUnplugged closes a UART that cannot send its output. Linux waits 30 s for such a port, and a reload must not
// be silent for that long. A pseudo-terminal has no flow control lines, so the test runs itself in a virtual machine.
func TestSerialUnplugged(t *testing.T) {
	port := os.Getenv(serialPortEnv)
	if port == "" {
		runSelfInGuest(t, onTrixie(t), serialPortEnv+"=/dev/ttyS1")
		return
	}
	check := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	line, err := media.New(media.Spec{Kind: media.KindSerial, TTY: port, Baud: 19200, LockDir: t.TempDir()})
	check(err)
	check(line.Open(func(media.Packet) {}))

	// In loopback mode CTS follows RTS. QEMU raises no interrupt for that, but the driver reads CTS when a setting changes.
	const loopback = 0x8000 // TIOCM_LOOP
	fd, err := unix.Open(port, unix.O_RDWR|unix.O_NOCTTY|unix.O_NONBLOCK, 0)
	check(err)
	check(unix.IoctlSetPointerInt(fd, unix.TIOCMBIS, loopback))
	check(unix.IoctlSetPointerInt(fd, unix.TIOCMBIC, unix.TIOCM_RTS))
	settings, err := unix.IoctlGetTermios(fd, unix.TCGETS)
	check(err)
	settings.Cflag ^= unix.CSTOPB
	check(unix.IoctlSetTermios(fd, unix.TCSETS, settings))

	const frame = ">>>\nt=status\n<<<\n"
	line.Send([]byte(frame))
	check(testkit.Wait(10*time.Second, "the frame waits in the driver", func() bool {
		queued, err := unix.IoctlGetUint32(fd, unix.TIOCOUTQ)
		return err == nil && int(queued) >= len(frame)
	}))
	check(unix.Close(fd))

	closed := make(chan error, 1)
	go func() { closed <- line.Close() }()
	select {
	case err := <-closed:
		check(err)
	case <-time.After(20 * time.Second):
		t.Fatal("Close hangs while CTS is low")
	}
}
