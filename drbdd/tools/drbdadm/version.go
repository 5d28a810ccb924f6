package drbdadm

import (
	"fmt"

	"example.org/classicha.git/drbdd/status"
	"example.org/classicha.git/internal/release"
)

// What -V and the usage say we are: the tools of the 8.4 family.
const (
	version     = "8.4.11"
	versionCode = 0x08040b // of the module and the tools; scripts compare it with 0x080400
	apiVersion  = 1
)

// buildTag names what was built: our own version stands here, the others are compared by scripts.
var buildTag = status.Build + " " + release.Version

func (t *tool) printVersion() {
	fmt.Fprintf(t.out, "DRBDADM_BUILDTAG=%s\nDRBDADM_API_VERSION=%d\nDRBD_KERNEL_VERSION_CODE=0x%06x\nDRBDADM_VERSION_CODE=0x%06x\nDRBDADM_VERSION=%s\n",
		status.ShellWord(buildTag), apiVersion, versionCode, versionCode, version)
}
