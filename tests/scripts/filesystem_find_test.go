package scripts

import (
	"testing"
)

// The find of BusyBox has no -lname. The stop must still end the users of the mount, and no other process.
func TestFilesystemWithoutGNUFind(t *testing.T) {
	dir := t.TempDir()
	source, www := dir+"/source", dir+"/www"
	command(t, "mkdir", source, www, www+"2")
	run(t, "Filesystem", source, www, "none", "bind", "start").ok(t)
	user, inSource, inSibling := work(t, www), work(t, source), work(t, www+"2")
	tool(t, "find", "echo 'find: unrecognized: -lname' >&2; exit 1")
	run(t, "Filesystem", source, www, "none", "bind", "stop").ok(t)
	if mounted(www)() {
		t.Fatalf("%s is still mounted", www)
	}
	<-user.ended
	if !inSource.alive() || !inSibling.alive() {
		t.Error("a process that did not use the mount was ended")
	}
}
