package bringup

import (
	"fmt"
	"regexp"
	"strings"

	"example.org/classicha.git/heartbeatd/remote"
)

// defaultScrub is the schedule of a new mirror.
const defaultScrub = "every=30d"

// scrubPattern returns an extended regular expression for the scrub lines of a resource in drbdd.cf.
func scrubPattern(resource string) string {
	return "^[[:space:]]*scrub[[:space:]]+" + strings.ReplaceAll(regexp.QuoteMeta(resource), "/", `\/`) + "[[:space:]]"
}

// AddScrubScript gives a resource a schedule unless it has one. drbdd reads the line when the resource comes up.
// The script skips an older drbdd, which would refuse to start with the line.
func AddScrubScript(resource, schedule string) string {
	return fmt.Sprintf(`if drbdd --help 2>/dev/null | grep -q scrub && ! grep -Eqs %s /etc/drbdd.cf; then
	[ -z "$(tail -c 1 /etc/drbdd.cf 2>/dev/null)" ] || echo >>/etc/drbdd.cf
	echo %s >>/etc/drbdd.cf
	sync /etc/drbdd.cf
fi
`, remote.Quote(scrubPattern(resource)), remote.Quote("scrub "+resource+" "+schedule))
}

// RemoveScrubScript removes the schedule of a resource.
func RemoveScrubScript(resource string) string {
	return fmt.Sprintf(`if grep -Eqs %s /etc/drbdd.cf; then
	sed -E -i --follow-symlinks %s /etc/drbdd.cf
	sync /etc/drbdd.cf
fi
`, remote.Quote(scrubPattern(resource)), remote.Quote("/"+scrubPattern(resource)+"/d"))
}
