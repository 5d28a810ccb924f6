package config

import "testing"

// TestTokenNumbers checks one word of each class against the number that drbd-utils 9.22 prints for it.
func TestTokenNumbers(t *testing.T) {
	for word, want := range map[string]int{
		"md-flushes": 284, "no-md-flushes": 285, "fencing": 286, "resync-rate": 286,
		"tcp-cork": 287, "no-tcp-cork": 288, "protocol": 289, "ko-count": 289,
		"wait-after-sb": 292, "wfc-timeout": 293, "become-primary-on": 294,
		"fence-peer": 295, "outdate-peer": 295, "usage-count": 296, "throttle-threshold": 321,
		"al-extents": 8478, "rate": 8478, "use-rle": 8479, "verify-alg": 8481, "cpu-mask": 8518,
		"sndbuf-size": 12577, "memlimit": 12594,
		"incon-degr-cmd": 282, "group": 282, // Words of DRBD 0.7 are plain strings.
	} {
		if got := (token{kind: tokWord, text: word}).number(); got != want {
			t.Errorf("%s has the token number %d, want %d", word, got, want)
		}
	}
}

// TestEveryKeywordHasATokenClass fails for a new row in a section that has no class for its type.
func TestEveryKeywordHasATokenClass(t *testing.T) {
	for word, n := range keywordNumbers {
		if n&^proxyGroup < grammarTokens["global"] {
			t.Errorf("%s has no token class: add it to tokenClasses or grammarTokens", word)
		}
	}
}
