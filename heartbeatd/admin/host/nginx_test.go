package host

import (
	"os"
	"strings"
	"testing"

	"example.org/classicha.git/tests/kit/testkit"
)

func TestThePreviewOfNginxWritesNothing(t *testing.T) {
	testkit.NeedSystem(t)
	m, etc, sh := inTemporaryRoot(t)
	// The first test creates the PID file and the usual logs, which a running nginx has.
	sh(`mkdir bin out; printf '#!/bin/sh\nexec %s -c %s/nginx.conf "$@"\n' "$(command -v nginx)" "$PWD" >bin/nginx; chmod +x bin/nginx; nginx -t -q`)
	t.Setenv("PATH", etc+"/bin:"+os.Getenv("PATH"))
	for line, want := range map[string]string{
		"access_log $PWD/out/new.log;":                    "",
		"proxy_cache_path $PWD/out/cache keys_zone=a:1m;": "",
		"access_log $PWD/missing/new.log;":                "No such file",
		"acess_log off;":                                  "unknown directive",
	} {
		sh(`echo "pid /run/nginx.pid; events {} http { ` + line + ` }" >nginx.conf`)
		for _, preview := range []bool{true, false} {
			complaint, _, err := m.CheckService(t.Context(), "nginx", preview)
			if err != nil || !strings.Contains(complaint, want) || (complaint == "") != (want == "") {
				t.Errorf("%s (preview: %t): got %q and %v, want %q", line, preview, complaint, err, want)
			}
			if made := sh("ls out; rm -rf out/*"); (made != "") != (!preview && want == "") {
				t.Errorf("%s (preview: %t): the test has created %q", line, preview, made)
			}
		}
	}
}
