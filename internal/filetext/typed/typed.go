// Package typed reads the sizes, times and keywords that an operator types, in options and in the files that only this
// product has. Case matters only for minutes. The caller checks the range, and words the error. The package is pure.
package typed

import (
	"strconv"
	"strings"
	"time"
)

// None is the keyword for an option that is declined.
const None = "none"

// Keyword returns the one of the choices that a text means, or "". The choices are in lower case.
func Keyword(text string, choices ...string) string {
	for _, choice := range choices {
		if strings.EqualFold(strings.TrimSpace(text), choice) {
			return choice
		}
	}
	return ""
}

// IsNone reports whether a text declines an option.
func IsNone(text string) bool { return Keyword(text, None) != "" }

// cutNumber divides a text after its decimal number, which has neither a sign nor an exponent.
func cutNumber(text string) (number float64, unit string, ok bool) {
	unit = strings.TrimLeft(text, "0123456789.")
	number, err := strconv.ParseFloat(text[:len(text)-len(unit)], 64)
	return number, strings.ToLower(unit), err == nil
}

// Size reads a size such as 500M, 1.5G, 4GB or "10 GiB". All units are binary. It rounds down to a MiB.
func Size(text string) (bytes int64, ok bool) {
	const largest = 1 << 40 // MiB
	number, unit, ok := cutNumber(text)
	unit = strings.TrimPrefix(unit, " ")
	for i, letter := range []string{"m", "g", "t"} {
		if mib := number * float64(int64(1)<<(10*i)); ok && mib <= largest && Keyword(unit, letter, letter+"b", letter+"ib") != "" {
			return int64(mib) << 20, true
		}
	}
	return 0, false
}

// Longest is a time that can be added to any other without an overflow.
const Longest = 100 * 365 * 24 * time.Hour

// Time reads a time with its unit, such as 500ms, 1.5s, 1h30m or 7d. It refuses the unit M, which may mean months.
func Time(text string) (d time.Duration, ok bool) {
	const day = 24 * time.Hour
	number, unit, ok := cutNumber(text)
	if ok && unit == "d" && number <= float64(Longest/day) {
		return time.Duration(number * float64(day)), true
	}
	d, err := time.ParseDuration(strings.ToLower(text))
	if !ok || err != nil || d > Longest || strings.Contains(strings.ReplaceAll(text, "MS", "ms"), "M") {
		return 0, false
	}
	return d, true
}
