// Package maintenance has the wire format and the description of a node's maintenance mode, and reminds the operator
// while it lasts. The core decides when the mode begins and ends, because that affects who owns a group.
package maintenance

import (
	"strconv"
	"strings"
	"time"

	"example.org/classicha.git/heartbeatd/cluster/model"
)

// Decode is the inverse of Encode. A malformed value gives the zero Mode.
func Decode(s string) (m model.Maintenance) {
	f := strings.SplitN(s, ":", 3)
	if len(f) < 3 {
		return m
	}
	if at, err := strconv.ParseInt(f[1], 16, 40); err == nil && at > 0 {
		m = model.Maintenance{Since: time.Unix(at, 0), Reason: model.OneField(f[2]), Left: f[0] == "2"}
	}
	return m
}
