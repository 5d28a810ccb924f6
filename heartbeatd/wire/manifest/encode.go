package manifest

import (
	"bytes"
	"compress/zlib"
	"crypto/sha256"
	"encoding/base64"
	"errors"
	"fmt"
	"io"
	"strconv"
	"strings"
)

// This file is the form in which a manifest travels between nodes (docs/specs/haext.md, "Equal files"): records of
// NUL-terminated fields, compressed with zlib and encoded in base64. A reader skips records of an unknown type and fields
// after the ones it knows.

const (
	// MaxEncoded is the largest encoded manifest that a node accepts.
	MaxEncoded = 1 << 20
	maxDecoded = 4 << 20
)

var errMalformed = errors.New("the manifest is malformed")

// Encode returns m as printable ASCII. The caller must have replaced the digests with keyed ones.
func (m *Manifest) Encode() string {
	var packed bytes.Buffer
	z := zlib.NewWriter(&packed)
	record := func(fields ...string) {
		_, _ = fmt.Fprintf(z, "%d\x00%s\x00", len(fields), strings.Join(fields, "\x00")) // A bytes.Buffer does not fail.
	}
	record("lines", m.Lines)
	for _, p := range m.Roots {
		record("root", p)
	}
	for _, p := range m.Excluded {
		record("exclude", p)
	}
	for _, e := range m.Entries {
		fields := []string{"entry", e.Path, string(rune(e.Kind)), strconv.FormatUint(uint64(e.Mode), 8), e.User, e.Group, e.Sum, strconv.FormatBool(e.Stock)}
		if e.Target.Kind != 0 {
			fields = append(fields, string(rune(e.Target.Kind)), e.Target.Sum)
		}
		record(fields...)
	}
	_ = z.Close()
	return base64.RawStdEncoding.EncodeToString(packed.Bytes())
}

// ID identifies an encoded manifest.
func ID(encoded string) string { return fmt.Sprintf("%.8x", sha256.Sum256([]byte(encoded))) }

// Decode is the reverse of Encode.
func Decode(encoded string) (*Manifest, error) {
	z, err := zlib.NewReader(base64.NewDecoder(base64.RawStdEncoding, strings.NewReader(encoded)))
	if err != nil {
		return nil, errMalformed
	}
	plain, err := io.ReadAll(io.LimitReader(z, maxDecoded+1))
	if err != nil || len(plain) > maxDecoded || len(encoded) > MaxEncoded {
		return nil, errMalformed
	}
	return parse(string(plain))
}

func parse(plain string) (*Manifest, error) {
	m := &Manifest{}
	fields := strings.Split(plain, "\x00")
	for len(fields) > 1 {
		n, err := strconv.Atoi(fields[0])
		if err != nil || n < 2 || n > len(fields)-2 || !m.addRecord(fields[1:1+n]) {
			return nil, errMalformed
		}
		fields = fields[1+n:]
	}
	m.Sort()
	return m, nil
}

func (m *Manifest) addRecord(f []string) (ok bool) {
	switch f[0] {
	case "lines":
		m.Lines = f[1]
	case "root":
		m.Roots = append(m.Roots, f[1])
	case "exclude":
		m.Excluded = append(m.Excluded, f[1])
	case "entry":
		if len(f) < 8 || len(f[2]) != 1 || f[2][0] >= 0x80 || !strings.HasPrefix(f[1], "/") {
			return false
		}
		mode, err := strconv.ParseUint(f[3], 8, 12)
		e := Entry{Path: f[1], Kind: Kind(f[2][0]), Mode: uint32(mode), User: f[4], Group: f[5], Sum: f[6], Stock: f[7] == "true"}
		if len(f) >= 10 && len(f[8]) == 1 && f[8][0] < 0x80 {
			e.Target = Target{Kind(f[8][0]), f[9]}
		}
		m.Entries = append(m.Entries, e)
		return err == nil
	}
	return true
}
