package main

import (
	"encoding/binary"
	"encoding/hex"
	"errors"
	"fmt"
	"os"
	"strings"

	"golang.org/x/sys/unix"
)

const (
	variable        = "/sys/firmware/efi/efivars/Note-6e6f7465-0000-4000-8000-000000000001"
	durableVariable = "\x07\x00\x00\x00" // These attributes make a variable non-volatile.
)

func writeVariable(value []byte) error {
	if f, err := os.Open(variable); err == nil { // The kernel makes unknown variables immutable.
		if err := errors.Join(unix.IoctlSetPointerInt(int(f.Fd()), unix.FS_IOC_SETFLAGS, 0), f.Close()); err != nil {
			return err
		}
	}
	f, err := os.OpenFile(variable, os.O_WRONLY|os.O_CREATE, 0o600)
	if err != nil {
		return err
	}
	_, err = f.WriteString(durableVariable + string(value))
	return errors.Join(err, f.Close())
}

// These are parts of TPM 2.0 commands in hexadecimal.
const (
	owner    = "40000001"
	index    = "01500016"
	password = "00000009 40000009 0000 00 0000" // This session has the empty password.
)

// tpm sends a command that has sessions, and returns what follows the header of the response.
func tpm(code uint32, parts ...string) ([]byte, error) {
	body, _ := hex.DecodeString(strings.ReplaceAll(strings.Join(parts, ""), " ", ""))
	command := binary.BigEndian.AppendUint32(binary.BigEndian.AppendUint32([]byte{0x80, 0x02}, uint32(10+len(body))), code)
	device, err := unix.Open("/dev/tpm0", unix.O_RDWR, 0)
	if err != nil {
		return nil, err
	}
	defer func() { _ = unix.Close(device) }()
	response := make([]byte, 4096)
	if _, err = unix.Write(device, append(command, body...)); err == nil {
		_, err = unix.Read(device, response)
	}
	if result := binary.BigEndian.Uint32(response[6:]); err == nil && result != 0 {
		err = fmt.Errorf("TPM command %#x: error %#x", code, result)
	}
	return response[10:], err
}

func writeTPM(value []byte) error {
	const defineSpace, write = 0x12a, 0x137
	_, _ = tpm(defineSpace, owner, password, "0000 000e", index, "000b 02020002 0000 0008") // It fails if the index exists.
	_, err := tpm(write, owner, index, password, fmt.Sprintf("%04x%x 0000", len(value), value))
	return err
}

func readTPM() (string, error) {
	const nvRead = 0x14e
	response, err := tpm(nvRead, owner, index, password, "0008 0000")
	if err != nil {
		return "", err
	}
	return string(response[6:14]), nil
}
