// Package wording has what both programs need to word their messages.
package wording

import (
	"errors"
	"fmt"
	"io/fs"
)

// Count is a number with its noun: "1 node", "2 nodes".
func Count(n int, one, many string) string {
	if n == 1 {
		return "1 " + one
	}
	return fmt.Sprintf("%d %s", n, many)
}

// Strerror is the text of an error as C programs print it: Go's begins with a small letter.
func Strerror(err error) string {
	b := []byte(err.Error())
	if len(b) > 0 && 'a' <= b[0] && b[0] <= 'z' {
		b[0] -= 'a' - 'A'
	}
	return string(b)
}

// Pathless is an error without the name of its file, for a sentence that has it already.
func Pathless(err error) error {
	if pe, ok := errors.AsType[*fs.PathError](err); ok {
		return pe.Err
	}
	return err
}

// IsControl tells whether r is a control character of ASCII.
func IsControl(r rune) bool { return r < ' ' || r == 0x7f }

// Distance says how far two words are apart, for "did you mean": an insertion, a deletion
// and a replacement count 1, two neighbours that changed places count exchange. It is limit at most.
func Distance(a, b string, exchange, limit int) int {
	if d := len(a) - len(b); d >= limit || -d >= limit || len(a) > 200 || len(b) > 200 {
		return limit
	}
	var rows [3][]int
	for i := range rows {
		rows[i] = make([]int, len(b)+1)
	}
	for j := range rows[0] {
		rows[0][j] = j
	}
	for i := 1; i <= len(a); i++ {
		prev2, prev, cur := rows[(i+1)%3], rows[(i+2)%3], rows[i%3]
		cur[0] = i
		for j := 1; j <= len(b); j++ {
			cost := 1
			if a[i-1] == b[j-1] {
				cost = 0
			}
			cur[j] = min(prev[j]+1, cur[j-1]+1, prev[j-1]+cost)
			if i > 1 && j > 1 && a[i-1] == b[j-2] && a[i-2] == b[j-1] {
				cur[j] = min(cur[j], prev2[j-2]+exchange)
			}
		}
	}
	return min(rows[len(a)%3][len(b)], limit)
}
