package e2e

import (
	"strings"
	"testing"

	"example.org/classicha.git/tests/drbd/rig"
)

func TestSharedSecretStaysOutOfCommandLinesAndMessages(t *testing.T) {
	need(t)
	t.Parallel()
	const secret = "s3cr3t-of-r0"
	r := synced(t, rig.Options{Conf: conf(`cram-hmac-alg sha1; shared-secret "`+secret+`";`, "")})
	n := r.A
	if shown := n.Do("drbdsetup", "show", "r0"); !strings.Contains(shown, secret) {
		t.Errorf("drbdd has not received the secret:\n%s", shown)
	}
	broken := func(value string) string {
		return "echo 'resource x { net { shared-secret " + value + "; } }' >/run/x.conf; drbdadm -c /run/x.conf dump"
	}
	for command, want := range map[string]string{
		"drbdadm -v connect r0": "--shared-secret=REDACTED", // fails, because it is connected
		"drbdadm dump r0 | sed s/" + secret + "/other-" + secret + "/ >/run/x.conf; drbdadm -vvv -c /run/x.conf adjust r0": "'shared-secret' differs",
		broken(`"` + secret):    "Unterminated",
		broken(`two ` + secret): "Parse error",
	} {
		if said := n.Run("sh", "-c", "("+command+") 2>&1").Out; strings.Contains(said, secret) || !strings.Contains(said, want) {
			t.Errorf("%s: want %q and no secret:\n%s", command, want, said)
		}
	}
}
