package record

import (
	"bytes"
	"crypto/tls"
	"errors"
	"io"
	"slices"
	"testing"
)

// loop returns a Reader that has the keys of the Writer. Package peer tests both against OpenSSL.
func loop(t testing.TB, suite uint16, updateAfter uint64) (*Reader, *Writer) {
	t.Helper()
	secret := make([]byte, suites[suite].hash().Size())
	r, w, err := New(Config{Suite: suite, SendSecret: secret, ReceiveSecret: secret, UpdateAfter: updateAfter})
	if err != nil {
		t.Fatal(err)
	}
	return r, w
}

func batch(t testing.TB, w *Writer, pieces ...[]byte) []byte {
	t.Helper()
	if err := w.Begin(); err != nil {
		t.Fatal(err)
	}
	for _, p := range pieces {
		w.Add(p)
	}
	return slices.Clone(w.Finish())
}

// receive feeds the Reader step bytes at a time, and reads into a buffer of that size.
func receive(r *Reader, wire []byte, step int) (plain []byte, err error) {
	p := make([]byte, step)
	for len(wire) > 0 || r.Ready() {
		if !r.Ready() {
			n := copy(r.Space(), wire[:min(step, len(wire))])
			r.Received(n)
			wire = wire[n:]
		}
		n, err := r.Read(p)
		if plain = append(plain, p[:n]...); err != nil {
			return plain, err
		}
	}
	return plain, nil
}

func TestRoundTripWithKeyUpdates(t *testing.T) {
	for suite := range suites {
		for _, step := range []int{1, 4096, maxPlaintext, maxPlaintext + 1, 1 << 20} {
			r, w := loop(t, suite, 20000)
			first := w.secret
			var wire, want []byte
			for i, size := range []int{0, 1, maxPlaintext - 2, maxPlaintext - 1, 50000, 4096} {
				data := bytes.Repeat([]byte{byte(i % 2)}, size) // Zeroes must not be taken for padding.
				wire, want = append(wire, batch(t, w, []byte("hd"), data)...), slices.Concat(want, []byte("hd"), data)
			}
			if got, err := receive(r, wire, step); err != nil || !bytes.Equal(got, want) {
				t.Errorf("suite %x, step %d: got %d bytes of %d, %v", suite, step, len(got), len(want), err)
			}
			if bytes.Equal(first, w.secret) {
				t.Error("the key was never updated")
			}
		}
	}
}

func TestHeaderAndPayloadShareOneRecordWithoutAllocation(t *testing.T) {
	r, w := loop(t, tls.TLS_AES_128_GCM_SHA256, 0)
	head, payload, p := make([]byte, 40), make([]byte, 4096), make([]byte, 8192)
	allocations := testing.AllocsPerRun(10, func() {
		_ = w.Begin()
		w.Add(head)
		w.Add(payload)
		size := copy(r.Space(), w.Finish())
		r.Received(size)
		if n, err := r.Read(p); n != 4136 || err != nil || size != n+HeaderSize+1+tagSize {
			t.Errorf("%d bytes on the wire gave %d, %v", size, n, err)
		}
	})
	if allocations != 0 {
		t.Errorf("%v allocations for each packet", allocations)
	}
}

func TestChangedRecordsAreRefused(t *testing.T) {
	_, w := loop(t, tls.TLS_AES_128_GCM_SHA256, 0)
	one, two, three := batch(t, w, []byte("one")), batch(t, w, []byte("two")), batch(t, w, []byte("three"))
	streams := [][]byte{slices.Concat(one, one, two), slices.Concat(one, three, two), slices.Concat(one, []byte{typeAlert, 3, 3, 0, 2, 1, 0})}
	for i := range two {
		changed := slices.Concat(one, two, make([]byte, 256))
		changed[len(one)+i] ^= 1
		streams = append(streams, changed)
	}
	for i, stream := range streams {
		r, _ := loop(t, tls.TLS_AES_128_GCM_SHA256, 0)
		if got, err := receive(r, stream, 1024); string(got) != "one" || !errors.Is(err, ErrForged) && !errors.Is(err, ErrMalformed) {
			t.Errorf("stream %d: got %q, %v; want only the first record, and an error", i, got, err)
		}
	}
}

func TestKeyLimitWithoutUpdates(t *testing.T) {
	r, w := loop(t, tls.TLS_AES_128_GCM_SHA256, 0)
	r.used, w.used = gcmLimit-1, gcmLimit-1
	wire := batch(t, w, make([]byte, maxPlaintext+1))
	if err := w.Begin(); !errors.Is(err, ErrKeyLimit) {
		t.Errorf("the Writer goes beyond the limit: %v", err)
	}
	if got, err := receive(r, wire, 1<<20); len(got) != maxPlaintext || !errors.Is(err, ErrKeyLimit) {
		t.Errorf("the Reader goes beyond the limit: %d bytes, %v", len(got), err)
	}
}

// sealed is a record with any content.
func sealed(w *Writer, contentType byte, content []byte) []byte {
	w.out, w.sealed = append([]byte{typeData, 3, 3, 0, 0}, content...), 0
	w.seal(contentType)
	return w.out
}

func TestControlRecords(t *testing.T) {
	r, w := loop(t, tls.TLS_AES_128_GCM_SHA256, 0)
	wire := slices.Concat(sealed(w, typeHandshake, []byte{newSessionTicket, 0, 0}), sealed(w, typeHandshake, []byte{2, 7, 7}),
		sealed(w, 0, []byte{'x', typeData, 0, 0}), sealed(w, typeAlert, []byte{1, 0}))
	if got, err := receive(r, wire, 100); string(got) != "x" || !errors.Is(err, io.EOF) {
		t.Errorf("a ticket in two records, padded data and close_notify gave %q, %v", got, err)
	}
}

// FuzzReader gives the Reader authentic records with any content, and then any bytes, which must yield no data.
func FuzzReader(f *testing.F) {
	f.Add(byte(typeHandshake), []byte{keyUpdate, 0, 0, 1, 1}, []byte{typeData, 3, 3, 0, 17})
	f.Add(byte(typeAlert), []byte{2, 42}, []byte{typeData, 3, 3, 0xff, 0xff})
	f.Add(byte(typeData), []byte("data"), append([]byte{typeData, 3, 3, 0, 17}, make([]byte, 17)...))
	f.Fuzz(func(t *testing.T, contentType byte, content, rest []byte) {
		r, w := loop(t, tls.TLS_AES_128_GCM_SHA256, 0)
		content = content[:min(len(content), maxCiphertext)]
		if got, _ := receive(r, append(sealed(w, contentType, content), rest...), 64); !bytes.HasPrefix(content, got) {
			t.Errorf("got %q, which was not sent", got)
		}
	})
}
