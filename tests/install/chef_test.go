package install

import (
	"encoding/json"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// chefSolo finds a Chef or Cinc client with all that belongs to it: INSTALL_CHEF names its directory, else it is where
// their packages put it. None: a script stands for it that knows the resources of the cookbook.
func chefSolo() (dir, program string) {
	for _, dir := range []string{os.Getenv("INSTALL_CHEF"), "/opt/cinc", "/opt/chef"} {
		for _, name := range []string{"cinc-solo", "chef-solo"} {
			if p := filepath.Join(dir, "bin", name); dir != "" && exec.Command("test", "-x", p).Run() == nil {
				return dir, p
			}
		}
	}
	return "", ""
}

// TestChef runs the cookbook of docs/examples on two machines, each by itself, as a server or a timer would.
func TestChef(t *testing.T) {
	needRecipes(t)
	if _, err := exec.LookPath("ruby"); err != nil {
		t.Skip("ruby is needed: make recipes installs it")
	}
	client, packages, mounts := []string{"ruby", "/root/chef/stand-in.rb"}, []string{"ruby"}, []string(nil)
	if dir, program := chefSolo(); dir != "" {
		// Without systemd Chef needs insserv to keep a service from starting at boot.
		client, packages, mounts = []string{program}, []string{"insserv"}, []string{dir}
	}
	t.Logf("the client is %q", client)
	s := newSite(t, packages, mounts...)
	file := pack(t, "heartbeatd", "deb")

	var cluster map[string]any
	read := func(name string) []byte {
		t.Helper()
		data, err := os.ReadFile(name)
		if err != nil {
			t.Fatal(err)
		}
		return data
	}
	if err := json.Unmarshal(read(repo+"/docs/examples/chef/cluster.json"), &cluster); err != nil {
		t.Fatal(err)
	}
	answers := cluster["heartbeatd"].(map[string]any)
	try := func(m machine, more ...string) (out string, ok bool) {
		t.Helper()
		text, err := json.Marshal(cluster)
		if err != nil {
			t.Fatal(err)
		}
		m.Write("/root/chef/cluster.json", string(text), 0o600)
		args := append(slices.Clone(client), "-c", "/root/chef/solo.rb")
		r := m.try(append(args, more...)...)
		return r.Out, r.Code == 0
	}
	converge := func(m machine, more ...string) (out string, updated string) {
		t.Helper()
		out, ok := try(m, more...)
		if !ok {
			t.Fatalf("%s: the run has failed:\n%s", m.node.Name(), out)
		}
		found := regexp.MustCompile(`(\d+)/\d+ resources (?:would have been )?updated`).FindStringSubmatch(out)
		if found == nil {
			t.Fatalf("%s: it does not say what was updated:\n%s", m.node.Name(), out)
		}
		if strings.Contains(out, "not-to-be-printed") {
			t.Errorf("%s: the secret was printed:\n%s", m.node.Name(), out)
		}
		t.Logf("%s: %s", m.node.Name(), found[0])
		return out, found[1]
	}
	for _, m := range s.both() {
		if out, err := exec.Command("cp", "-r", repo+"/docs/examples/chef", m.Path("/root/chef")).CombinedOutput(); err != nil {
			t.Fatalf("%v: %s", err, out)
		}
		m.Write("/root/chef/stand-in.rb", string(read("testdata/solo.rb")), 0o644)
		m.CopyIn(file)
	}

	if r := s.a.try(append(slices.Clone(client), "-c", "/root/chef/solo.rb")...); r.Code == 0 || !strings.Contains(r.Out, "hb_keygen prints its lines, and all nodes need the same") {
		t.Errorf("without a secret: exit code %d\n%s", r.Code, r.Out)
	}
	answers["authkeys"], answers["package"], answers["services"] = []string{"auth 1", "1 sha1 not-to-be-printed"}, "/root/"+filepath.Base(file), []string{"meter"}
	if len(mounts) > 0 { // the script has no dry run
		converge(s.a, "--why-run")
		s.a.Want(false, "/usr/sbin/hb_init", "/etc/ha.d")
	}
	addFenceAgent(s.a)
	answers["fence"] = []string{"serv-a=fence_note:ip=a", "serv-b=fence_note:ip=b"}
	if out, _ := converge(s.a); !strings.Contains(out, "could fence its peer") || s.a.try("heartbeatd", "-s").Code == 0 {
		t.Fatalf("a node that can fence was started alone:\n%s", out)
	}
	delete(answers, "fence")
	usual := answers["settings"]
	checkInstalledFiles(t, s.a, func(settings []string, drbd string) (string, bool) {
		answers["settings"] = settings
		if drbd != "" {
			answers["drbd"] = drbd
		}
		defer delete(answers, "drbd")
		return try(s.a)
	})
	answers["settings"] = usual
	for _, m := range s.both() {
		converge(m)
	}
	s.isCluster(t)
	for _, m := range s.both() {
		if out, updated := converge(m); updated != "0" {
			t.Errorf("%s: nothing was to be done, and %s resources were updated:\n%s", m.node.Name(), updated, out)
		}
	}

	answers["settings"] = []string{"deadtime 6", "initdead 20"}
	for _, m := range s.both() {
		if out, updated := converge(m); updated != "2" && updated != "3" { // A file has two resources, and Chef counts the reload.
			t.Errorf("%s: one file was to be changed, and %s resources were updated:\n%s", m.node.Name(), updated, out)
		}
	}
	s.isCluster(t)
	if !strings.Contains(s.a.must("hb_mon", "-j"), `"DeadtimeMS":6000`) {
		t.Error("the new deadtime does not count")
	}

	answers["settings"] = []string{"dedtime 6"}
	if out, ok := try(s.a); ok || !strings.Contains(out, `unknown directive "dedtime"`) {
		t.Errorf("a mistake: the run has succeeded: %v\n%s", ok, out)
	}
	s.isCluster(t)
}
