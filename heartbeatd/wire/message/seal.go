package message

import (
	"strconv"
	"strings"
)

// sealDigits is how much of a digest a seal has: enough to see a difference, too little to be
// taken for the signature of a message.
const sealDigits = 16

// Seal is a text as nodes compare it that have the same authkeys: "NUM:DIGEST". Nobody else can
// tell from it what the text may be. It is empty without keys.
func (ks *Keys) Seal(text string) string {
	if ks == nil {
		return ""
	}
	return ks.sealWith(ks.Current, text)
}

func (ks *Keys) sealWith(num int, text string) string {
	digest := ks.ByNum[num].appendDigest(nil, []byte(text))
	return strconv.Itoa(num) + ":" + string(digest[:min(len(digest), sealDigits)])
}

// Sealed tells whether another node's seal may be that of text. It may be if nobody can know:
// the seal was made with a key that is not here.
func (ks *Keys) Sealed(seal, text string) bool {
	word, _, ok := strings.Cut(seal, ":")
	num, err := strconv.Atoi(word)
	if ks == nil || !ok || err != nil {
		return true
	}
	if _, known := ks.ByNum[num]; !known {
		return true
	}
	return seal == ks.sealWith(num, text)
}
