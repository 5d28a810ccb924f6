package resource

import (
	"os"

	"example.org/classicha.git/heartbeatd/config"
)

// AgentOf names the script of a word of haresources as crm_mon names agents: lsb:apache2.
func AgentOf(word string) string {
	r := ParseWord(word)
	if s := r.Spec(); s.IsOCF() {
		return "ocf::" + s.Agent
	}
	for _, d := range []struct{ dir, class string }{{config.HADir + "/resource.d/", "resource.d"}, {"/etc/init.d/", "lsb"}} {
		if fi, err := os.Stat(d.dir + r.Script); err == nil && fi.Mode().IsRegular() && fi.Mode()&0o111 != 0 {
			return d.class + ":" + r.Script
		}
	}
	return "systemd:" + r.Script
}
