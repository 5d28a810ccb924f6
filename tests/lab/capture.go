package lab

import (
	"bytes"
	"encoding/binary"
	"slices"
	"sync"
)

// maxCapture bounds the Ethernet frames of a Capture, in bytes.
const maxCapture = 128 << 20

// Capture records what the nodes send on their Ethernet cables and serial lines. Only one can be open in a lab.
type Capture struct {
	lab *Lab
	tap *Tap

	mu     sync.Mutex
	frames []Frame
	size   int
	serial map[*lineEnd][]byte
}

// Capture starts recording. Ethernet frames of nodes that are booted later are not seen. The caller must Close it.
func (l *Lab) Capture() (c *Capture, err error) {
	c = &Capture{lab: l, serial: map[*lineEnd][]byte{}}
	if c.tap, err = l.Tap(c.addFrame); err != nil {
		return nil, err
	}
	for _, line := range l.lines {
		line.capture.Store(c)
	}
	return c, nil
}

func (c *Capture) addFrame(f Frame) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.size += len(f); c.size <= maxCapture {
		c.frames = append(c.frames, slices.Clone(f))
	}
	return true
}

func (c *Capture) addSerial(end *lineEnd, b []byte) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.serial[end] = append(c.serial[end], b...)
}

// DiscardAnswers removes the frames recorded so far that a service has sent from this TCP port over IPv4.
func (c *Capture) DiscardAnswers(port uint16) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.frames = slices.DeleteFunc(c.frames, func(f Frame) bool {
		isTCP := len(f) >= 54 && binary.BigEndian.Uint16(f[12:]) == 0x0800 && f[23] == 6
		return isTCP && binary.BigEndian.Uint16(f[14+int(f[14]&15)*4:]) == port
	})
}

// Contains reports whether the text has crossed any link.
func (c *Capture) Contains(text string) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, stream := range c.serial {
		if bytes.Contains(stream, []byte(text)) {
			return true
		}
	}
	return slices.ContainsFunc(c.frames, func(f Frame) bool { return bytes.Contains(f, []byte(text)) })
}

// Heartbeats returns copies of the UDP payloads that were sent to Heartbeat's usual port.
func (c *Capture) Heartbeats() (payloads [][]byte) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, f := range c.frames {
		if Heartbeats(f) {
			payloads = append(payloads, bytes.Clone(f[14+int(f[14]&15)*4+8:]))
		}
	}
	return payloads
}

// Close stops recording. What was recorded can still be read.
func (c *Capture) Close() {
	c.tap.Close()
	for _, line := range c.lab.lines {
		line.capture.CompareAndSwap(c, nil)
	}
}
