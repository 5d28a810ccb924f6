package host

import (
	"strings"
	"testing"
)

func TestAttributesOfOtherFileSystems(t *testing.T) {
	for name, want := range map[string]bool{
		"trusted.SGI_ACL_FILE": false, "trusted.SGI_ACL_DEFAULT": false, "btrfs.compression": false, "security.selinux": false,
		"system.posix_acl_access": true, "security.NTACL": true, "security.capability": true, "user.tag": true,
	} {
		if isCopied(name) != want {
			t.Errorf("%s is copied: %v", name, !want)
		}
	}
	for want, attrs := range map[string]map[string]string{
		"":       {"user.tag": strings.Repeat("x", 3000)},
		"4 KiB":  {"user.a": strings.Repeat("x", 3000), "user.b": strings.Repeat("x", 3000)},
		"nfs4_a": {"system.nfs4_acl": "x"},
	} {
		if _, problem := attributeSpace(attrs); (problem == "") != (want == "") || !strings.Contains(problem, want) {
			t.Errorf("got %q, want %q", problem, want)
		}
	}
}

func TestSurveyCountsLinksOnceAndHolesNever(t *testing.T) {
	dir := t.TempDir()
	sh(t, dir, "echo data >file; ln file hard; truncate -s 1G sparse")
	if d, err := survey(t.Context(), []string{dir, dir + "/missing"}); err != nil || d.Inodes != 3 || d.Bytes != 2*blockSize {
		t.Errorf("%+v, %v", d, err)
	}
}
