package daemon

import (
	"os"
	"strconv"
	"strings"
	"testing"
	"time"

	"example.org/classicha.git/drbdd/peer/tlskeys"
	"example.org/classicha.git/drbdd/peer/tlskeys/keystest"
	"example.org/classicha.git/tests/kit/testkit"
)

func TestCertificatesAreExaminedAgain(t *testing.T) {
	c := tlskeys.Config{Name: "a", PeerName: "b", Files: keystest.NewAuthority(t).Issue("a", keystest.ExpiresIn(time.Hour))}
	var check certificateCheck
	expect := func(after time.Duration, problem string) {
		t.Helper()
		testkit.Eventually(t, "the problem "+strconv.Quote(problem), func() bool {
			got := check.status(c, time.Now().Add(after))
			return got.File == c.Files.Certificate && (got.Problem == "") == (problem == "") && strings.Contains(got.Problem, problem)
		})
	}
	expect(0, "")
	if err := os.Remove(c.Files.Key); err != nil {
		t.Fatal(err)
	}
	expect(time.Minute, "cannot read the TLS key")
	expect(2*time.Hour, "expired")
}
