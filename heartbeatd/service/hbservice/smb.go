package hbservice

import (
	"io"
	"strings"
)

func zeros(n int) string { return strings.Repeat("\x00", n) }

var (
	// smbOffer is the SMB 1 request that also offers the later versions ([MS-SMB2] 3.2.4.2.2.1).
	smbOffer = "\xffSMB\x72\x00\x00\x00\x00\x18\x43\xc8" + zeros(21) + "\x22\x00\x02NT LM 0.12\x00\x02SMB 2.002\x00\x02SMB 2.???\x00"
	// smbNegotiate is the request that follows it ([MS-SMB2] 2.2.3).
	smbNegotiate = "\xfeSMB\x40" + zeros(19) + "\x01" + zeros(39) + // the header of message 1
		"\x24\x00\x02\x00\x01" + zeros(23) + "\x68\x00\x00\x00\x01\x00\x00\x00" + // two dialects, and one context at offset 104
		"\x10\x02\x11\x03" + // SMB 2.1 and 3.1.1
		"\x01\x00\x06\x00" + zeros(4) + "\x01\x00\x00\x00\x01\x00" // the context that 3.1.1 requires: SHA-512 without a salt
)

// askSMB negotiates a dialect. The first answer is enough, but Samba logs a client that leaves before the second.
func askSMB(c io.ReadWriter) error {
	answer, err := smbExchange(c, smbOffer)
	if strings.HasPrefix(answer, "\xfeSMB") {
		_, _ = smbExchange(c, smbNegotiate)
	}
	return err
}

func smbExchange(c io.ReadWriter, request string) (string, error) {
	const refusedHost = 0x83 // "hosts deny" makes Samba send this NetBIOS message.
	head, err := exchange(c, string([]byte{0, 0, 0, byte(len(request))})+request, 4)
	if err != nil || head[0] == refusedHost {
		return "", err
	}
	answer, err := exchange(c, "", int(head[2])<<8|int(head[3]))
	if err == nil && strings.Index(answer, "SMB") != 1 {
		err = unexpected(answer)
	}
	return answer, err
}
