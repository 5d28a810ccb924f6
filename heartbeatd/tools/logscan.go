package tools

import (
	"bufio"
	"bytes"
	"errors"
	"fmt"
	"io"
	"slices"

	"example.org/classicha.git/heartbeatd/status/timeline"
	"example.org/classicha.git/internal/infile"
)

// Limits of logs. hb_timeline(8) states them.
const (
	maxLog      = 16 << 30 // bytes of a log, after decompression
	maxLogLine  = 1 << 20  // A longer line is skipped and counted.
	maxNoLine   = 64 << 20 // An input with a longer line is refused, because it is not a log.
	maxLogLines = 250_000  // The newest lines about events are kept, up to this number ...
	maxLogBytes = 32 << 20 // ... and this size for each log.
)

// sampleLines is how many lines of the cluster software are kept from the start of a log, whatever they say. They tell
// which node wrote the log, since the lines of scripts have no host name.
const sampleLines = 100

// ofCluster picks lines out of a log that others write to, too; the shell of another node knows the same words.
var ofCluster = [][]byte{[]byte("heartbeat"), []byte("ResourceManager"), []byte("mach_down"), []byte("drbd")}

// scanned is the part of a log that is worth parsing.
type scanned struct {
	lines    []string
	size     int  // of lines
	dropped  bool // older lines did not fit
	overlong int  // lines that exceeded maxLogLine
}

// scanLog reads a log in bounded memory. It parses nothing, so its cost is a few searches for each line.
func scanLog(in io.Reader) (s scanned, err error) {
	r := bufio.NewReaderSize(infile.Limit(in, maxLog), maxLogLine)
	for sample := sampleLines; err == nil; {
		var line []byte
		if line, err = s.readLine(r); !slices.ContainsFunc(ofCluster, func(word []byte) bool { return bytes.Contains(line, word) }) {
			continue
		}
		if sample--; sample >= 0 || timeline.MayMatter(line) {
			s.keep(string(line))
		}
	}
	if errors.Is(err, io.EOF) {
		err = nil
	}
	return s, err
}

// readLine returns the next line, or nil for one that is too long. After a crash, a log can have NUL bytes in place of
// its last blocks. They are removed from the start of the line that follows them.
func (s *scanned) readLine(r *bufio.Reader) ([]byte, error) {
	overlong := false
	for size := 0; size < maxNoLine; size += maxLogLine {
		line, err := r.ReadSlice('\n')
		line = bytes.TrimLeft(line, "\x00")
		switch {
		case errors.Is(err, bufio.ErrBufferFull):
			overlong = overlong || len(line) > 0
		case overlong:
			s.overlong++
			return nil, err
		default:
			return line, err
		}
	}
	return nil, fmt.Errorf("this is not a log: a line is too large, the limit is %s", infile.Size(maxNoLine))
}

func (s *scanned) keep(line string) {
	s.lines, s.size = append(s.lines, line), s.size+len(line)
	for len(s.lines) > maxLogLines || s.size > maxLogBytes {
		s.size -= len(s.lines[0])
		s.lines[0] = ""
		s.lines, s.dropped = s.lines[1:], true
	}
}
