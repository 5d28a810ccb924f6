package media_test

import (
	"bytes"
	"fmt"
	"os"
	"testing"

	"golang.org/x/sys/unix"

	"example.org/classicha.git/tests/kit/testkit"
)

// A reload, a kill or a power cut can interrupt a frame at any byte. The first frame of the next process must arrive intact.
func TestSerialAfterInterruptedFrame(t *testing.T) {
	modem := newNullModem(t)
	_, in, _ := start(t, serialSpec(t, modem.b))
	tty, err := os.OpenFile(modem.a, os.O_WRONLY|unix.O_NOCTTY, 0)
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = tty.Close() }()
	const frame = ">>>\nt=status\nsrc=node1\n<<<\n"
	for cut := range len(frame) {
		sender, _, _ := start(t, serialSpec(t, modem.a))
		if _, err := tty.WriteString(frame[:cut]); err != nil {
			t.Fatal(err)
		}
		next := textFrame(cut, 100)
		sender.Send(next)
		testkit.Eventually(t, fmt.Sprintf("the frame after %q arrives", frame[:cut]), func() bool { return in.has(string(next)) })
		if err := sender.Close(); err != nil {
			t.Fatal(err)
		}
	}
}

// A write timeout discards the rest of a frame. It must not cost the next frame too.
func TestSerialAfterWriteTimeout(t *testing.T) {
	modem := newNullModem(t)
	_, in, _ := start(t, serialSpec(t, modem.b))
	spec := serialSpec(t, modem.a)
	spec.Baud = 19200
	sender, _, _ := start(t, spec)
	tty, err := unix.Open(modem.a, unix.O_WRONLY|unix.O_NOCTTY|unix.O_CLOEXEC, 0)
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = unix.Close(tty) }()
	setFlow := func(action int) {
		if err := unix.IoctlSetInt(tty, unix.TCXONC, action); err != nil {
			t.Error(err)
		}
	}
	modem.disturb(func(b []byte) []byte {
		if bytes.Contains(b, []byte("vvv")) {
			setFlow(unix.TCOOFF)
		}
		return b
	})
	sender.Send(fmt.Appendf(nil, ">>>\nt=%s\n<<<\n", bytes.Repeat([]byte("v"), 30000)))
	testkit.Eventually(t, "the write times out", func() bool { return sender.Stats().SendErrors > 0 })
	modem.disturb(nil)
	setFlow(unix.TCOON)
	next := textFrame(1, 100)
	sender.Send(next)
	testkit.Eventually(t, "the next frame arrives", func() bool { return in.has(string(next)) })
}
