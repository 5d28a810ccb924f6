package scripts

import (
	"fmt"
	"os/exec"
	"strings"
	"testing"
	"time"

	"example.org/classicha.git/heartbeatd/node/resource"
	"example.org/classicha.git/heartbeatd/tools/convert"
	"example.org/classicha.git/tests/kit/testkit"
)

func execOut(args ...string) (string, error) {
	out, err := exec.Command(args[0], args[1:]...).CombinedOutput()
	return string(out), err
}

func TestMailTo(t *testing.T) {
	called() // Forget the calls of earlier tests.
	tool(t, "mail", `cat >>/run/mailed`)
	cycle(t, nil, "MailTo", "root,ops@example.org", "Web")
	testkit.Eventually(t, "a notice of each kind", func() bool {
		c := read(calls)
		return strings.Contains(c, "Takeover in progress at ") && strings.Contains(c, "Migrating resource away at ")
	})
	c := called()
	if !strings.Contains(c, "mail -s Web Takeover in progress at ") || !strings.Contains(c, " on node1 root ops@example.org\n") {
		t.Errorf("called: %s", c)
	}
	if n := strings.Count(c, "\n"); n != 2 {
		t.Errorf("%d notices, want one for the start and one for the stop:\n%s", n, c)
	}
	run(t, "MailTo").fails(t, "At least 1 Email address has to be given!")
	run(t, "MailTo", "a", "b", "c", "start").fails(t, "Additional parameters found: 4 but max. 3 are allowed!")
}

// A machine without a mail program still takes over.
func TestMailToWithoutMail(t *testing.T) {
	coverProgram(t, "mail", "/dev/null")
	coverProgram(t, "sendmail", "/dev/null")
	cycle(t, nil, "MailTo", "root")
	for _, notice := range []string{"Takeover in progress", "Migrating resource away"} { // A late one would reach the next test.
		testkit.Eventually(t, "the warning", func() bool {
			return strings.Contains(read("/run/ha-log"), `WARN: the notification "`+notice+`" to root could not be sent`)
		})
	}
}

// An address from a file is no option of the mail program.
func TestMailToHostileAddress(t *testing.T) {
	tool(t, "mail", "exit 0")
	called()
	run(t, "MailTo", "-A/etc/shadow", "start").ok(t)
	run(t, "MailTo", "root,-A/etc/shadow", "start").ok(t)
	testkit.Eventually(t, "the warning", func() bool { return strings.Contains(read("/run/ha-log"), "looks like an option") })
	if c := called(); c != "" {
		t.Errorf("called: %s", c)
	}
}

func TestDelay(t *testing.T) {
	begin := time.Now()
	cycle(t, nil, "Delay", "0.3", "0.2")
	if d := time.Since(begin); d < 500*time.Millisecond || d > 10*time.Second {
		t.Errorf("took %s, want one start of 0.3 s and one stop of 0.2 s", d)
	}
	run(t, "Delay", "x", "start").fails(t, `"x" is not a number of seconds`)
	run(t, "Delay", "x", "stop").ok(t)
}

// The file of an instance is read as the shell reads it, but nothing is run.
func TestOCFParameters(t *testing.T) {
	command(t, "mkdir", "-p", "/run/ocf/resource.d/heartbeat", "/run/ha.d/conf/OCF/Echo")
	put(t, "/run/ocf/resource.d/heartbeat/Echo", "#!/bin/sh\nprintf '[%s]\\n' \"$OCF_RESKEY_a\" >>"+calls+"\n")
	command(t, "chmod", "755", "/run/ocf/resource.d/heartbeat/Echo")
	for text, want := range map[string]string{
		`OCF_RESKEY_a="10.9.0.120" # the service`: "10.9.0.120",
		`a=10.9.0.120 # the service`:              "10.9.0.120",
		`a='it # is'	#x`:                          "it # is",
		`a="two words" ;`:                         "two words",
		`export OCF_RESKEY_a="x"`:                 "x",
		`a="say \"hi\"" # x`:                      `say "hi"`,
		`a=p#ss`:                                  "p#ss",
		`a=two words  `:                           "two words",
		`a="$(date) \\"`:                          `$(date) \\`,
		"a=\"x\"\r":                               "x",
		`a=`:                                      "",
		`a="a" "b"`:                               `a" "b`,
	} {
		put(t, "/run/ha.d/conf/OCF/Echo/one", text+"\n")
		called()
		runEnv(t, []string{"OCF_ROOT=/run/ocf"}, "OCF", "Echo", "one", "start").ok(t)
		if got := called(); !strings.HasPrefix(got, "["+want+"]\n") {
			t.Errorf("%s: %q, want %q", text, got, want)
		}
	}
}

// What hb_convert writes into the file of an instance is the value that Pacemaker gave.
func TestOCFConverted(t *testing.T) {
	command(t, "mkdir", "-p", "/run/ocf/resource.d/heartbeat", "/run/ha.d/conf/OCF/Echo")
	put(t, "/run/ocf/resource.d/heartbeat/Echo", "#!/bin/sh\nprintf '[%s]\\n' \"$OCF_RESKEY_a\" >>"+calls+"\n")
	command(t, "chmod", "755", "/run/ocf/resource.d/heartbeat/Echo")
	for _, want := range []string{" two  words ", "$(date) `id`; x", `C:\dir\`, `say "hi" # there`, "Bob's # place", "a::b", "--opt='x y'"} {
		source := "node a\nprimitive one ocf:heartbeat:Echo params a=\"" + strings.NewReplacer(`\`, `\\`, `"`, `\"`).Replace(want) + "\"\n"
		c, _, err := convert.Read([]convert.Source{{Name: "crm", Data: []byte(source)}}, convert.Options{})
		if err != nil {
			t.Fatal(err)
		}
		files, _ := c.Files(convert.Machine{})
		last := files[len(files)-1]
		if last.Name != "conf/OCF/Echo/one" {
			t.Errorf("%q stands in %s:\n%s", want, last.Name, files[0].Text)
			continue
		}
		put(t, "/run/ha.d/"+last.Name, last.Text)
		called()
		runEnv(t, []string{"OCF_ROOT=/run/ocf"}, "OCF", "heartbeat:Echo", "one", "start").ok(t)
		if got := called(); !strings.HasPrefix(got, "["+want+"]\n") {
			t.Errorf("%s gives %q, want %q", last.Text, got, want)
		}
	}
}

// OCF agents run through the script OCF, those of the distribution too.
func TestOCF(t *testing.T) {
	command(t, "mkdir", "-p", "/run/ocf/resource.d/heartbeat", "/run/ocf/resource.d/other", "/run/ha.d/conf/OCF/Lab")
	put(t, "/run/ocf/resource.d/heartbeat/Lab", `#!/bin/sh
echo "$OCF_RESOURCE_INSTANCE $OCF_RESKEY_a $OCF_RESKEY_b $1" >>`+calls+`
case $1 in
start) : >/run/lab.on;;
stop) rm -f /run/lab.on;;
monitor) [ -e /run/lab.on ] || exit 7;;
esac
`)
	put(t, "/run/ocf/resource.d/other/Lab", "#!/bin/sh\nexit 6\n")
	put(t, "/run/ha.d/conf/OCF/Lab/one", "# parameters\na=first value\nOCF_RESKEY_b='quoted $(date)'\n")
	env := []string{"OCF_ROOT=/run/ocf"}
	called()
	for _, op := range []string{"stop", "start", "start", "status", "stop"} {
		runEnv(t, env, "OCF", "Lab", "one", op).ok(t)
	}
	if c := called(); !strings.Contains(c, "Lab_one first value quoted $(date) start\n") || !strings.Contains(c, " monitor\n") {
		t.Errorf("called: %s", c)
	}
	runEnv(t, env, "OCF", "heartbeat:Lab", "two", "a=x", "start").ok(t)
	if c := called(); c != "Lab_two x  start\n" {
		t.Errorf("called: %s", c)
	}
	r := runEnv(t, env, "OCF", "Lab", "one", "status").ok(t)
	if !strings.Contains(r.out, "Running OK") {
		t.Errorf("status: %q", r.out)
	}
	runEnv(t, env, "OCF", "other:Lab", "two", "start").fails(t, "start failed")
	runEnv(t, env, "OCF", "NoSuch", "two", "start").fails(t, "there is no OCF agent NoSuch")
	runEnv(t, env, "OCF", "NoSuch", "two", "stop").ok(t)
	runEnv(t, env, "OCF", "../../etc", "two", "start").fails(t, "is not a valid agent and instance name")
	runEnv(t, env, "OCF", "Lab", "two", "a b=c", "start").fails(t, "is not NAME=VALUE")
}

// Only 7 means that an OCF agent has stopped its resource. A failure is no answer, and a resource
// that cannot be stopped then counts as one that runs. Agents hear what time they have.
func TestOCFMonitor(t *testing.T) {
	command(t, "mkdir", "-p", "/run/ocf/resource.d/heartbeat")
	put(t, "/run/ocf/resource.d/heartbeat/Code", `#!/bin/sh
echo "$1 $OCF_RESKEY_CRM_meta_timeout $OCF_RESKEY_CRM_meta_interval" >>`+calls+`
echo running OK
exit $OCF_RESKEY_code
`)
	for code, want := range map[int]struct {
		exit int
		up   bool
	}{0: {0, true}, 8: {0, true}, 190: {0, true}, 191: {0, true}, 7: {7, false}, 1: {4, false}, 2: {4, false}, 5: {4, false}, 6: {4, false}, 9: {4, false}, 137: {4, false}} {
		r := runEnv(t, []string{"OCF_ROOT=/run/ocf"}, "OCF", "Code", "one", fmt.Sprint("code=", code), "status")
		if r.exit != want.exit || resource.Running(r.out) != want.up {
			t.Errorf("monitor ends with %d: exit status %d, %q; want %d, running %v", code, r.exit, r.out, want.exit, want.up)
		}
	}
	called()
	runEnv(t, []string{"OCF_ROOT=/run/ocf", "OCF_RESKEY_CRM_meta_timeout=60000"}, "OCF", "Code", "one", "code=0", "stop").ok(t)
	runEnv(t, []string{"OCF_ROOT=/run/ocf"}, "OCF", "Code", "one", "code=0", "stop").ok(t)
	if c := called(); c != "stop 60000 0\nstop 900000 0\n" {
		t.Errorf("called: %s", c)
	}
}

func TestOCFOfTheDistribution(t *testing.T) {
	if _, err := execOut("test", "-x", "/usr/lib/ocf/resource.d/heartbeat/Dummy"); err != nil {
		t.Skip("resource-agents is not installed")
	}
	cycle(t, nil, "OCF", "heartbeat:Dummy", "d1", "state=/run/resource-agents/dummy.state")
}

// Every shell file is read by dash and, where installed, passes shellcheck.
func TestShellFiles(t *testing.T) {
	run, sourced := ours(t)
	if len(run) < 15 || len(sourced) < 2 {
		t.Fatalf("found %d scripts and %d sourced files", len(run), len(sourced))
	}
	for _, f := range append(run, sourced...) {
		if strings.HasPrefix(f, root+"/etc/init.d") || strings.Contains(read(f), "#!/bin/sh") || strings.Contains(f, "funcs") {
			if out, err := execOut("dash", "-n", f); err != nil {
				t.Errorf("dash -n %s: %s", f, out)
			}
		} else {
			t.Errorf("%s does not begin with #!/bin/sh", f)
		}
	}
	if _, err := exec.LookPath("shellcheck"); err != nil {
		t.Skip("shellcheck is not installed")
	}
	args := append([]string{"shellcheck", "-s", "sh", "-P", root + "/resource.d", "-e", "SC2317,SC2034,SC2154,SC2015,SC1091,SC2016"}, append(run, sourced...)...)
	if out, err := execOut(args...); err != nil {
		t.Errorf("shellcheck:\n%s", out)
	}
}
