package install

import (
	"strings"
)

// bucketKeyIsTested continues the guide to a bucket with a mistyped access key, which must not reach the peer.
func bucketKeyIsTested(f *fresh) {
	const file = "/etc/ha.d/bucket.secrets"
	for _, step := range []struct{ node, script, want string }{
		{"serv-b", "hb check || :", "enforces the conditions of a write"},
		{"serv-b", "sed -i s/wJal/typo/ " + file + "; ! hb apply -y", "the store rejects the credentials in " + file},
		{"serv-a", "grep -c wJal " + file, "1"},
		{"serv-b", "sed -i s/typo/wJal/ " + file + "; echo '# new' >>" + file + "; hb apply -y", "Done"},
		{"serv-a", "tail -n 1 " + file + "; stat -c %a " + file, "# new\n600"},
	} {
		if out, code := f.Run(blockLimit, step.node, "sh", "-ec", step.script); code != 0 || !strings.Contains(out, step.want) {
			f.t.Fatalf("%s: %s: exit code %d, want 0 and %q:\n%s", step.node, step.script, code, step.want, out)
		}
	}
}
