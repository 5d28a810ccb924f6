package check

import (
	"slices"
	"strings"
)

// This file recognizes secrets that were copied from a manual or a sample file.

// publishedSecrets are in lower case, without spaces and punctuation. Never remove one: old manuals stay in use.
var publishedSecrets = []string{
	// Our guides, manual pages, samples and example playbooks.
	"writeyourownsecrethere", "writeyourown", "thenewsecret", "replacethiswiththenewsecret", "changethissecret", "oiphei2vohkoo7ae", "s3cret", "secret",
	"3f0c84d0b1c9a6f2", "3f0c84d0b1c9a6f2e57d1e0a4b7c9d2f8e6a5b31",
	// Heartbeat's sample authkeys.
	"hi", "hello",
	// DRBD's sample drbd.conf and its user's guide.
	"foofunfactory", "secretstring", "ieho4ciiumaes6ai", "gei6mahcui4ai0oh",
	// Common placeholders.
	"changeme", "password", "yoursecretkey", "mysecret",
}

// IsPublishedSecret reports whether a secret is a published example, apart from letter case and punctuation.
func IsPublishedSecret(secret string) bool {
	return slices.Contains(publishedSecrets, strings.Map(func(r rune) rune {
		if r >= 'a' && r <= 'z' || r >= '0' && r <= '9' {
			return r
		}
		return -1
	}, strings.ToLower(secret)))
}
