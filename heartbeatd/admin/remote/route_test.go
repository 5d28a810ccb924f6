package remote

import (
	"errors"
	"os"
	"strings"
	"testing"
)

// fakeSSH runs commands on this machine. It logs each login, and refuses what $DOWN, $BLOCKED and $DENIED name.
const fakeSSH = `#!/bin/sh
address=name alias=
while [ "$1" != -- ]; do
	case $1 in
	-G) printf 'user %s\nhostname 192.0.2.12\nport 2222\n' "$ACCOUNT"; exit ;;
	-O) exit ;;
	HostName=*) address=${1#*=} ;;
	HostKeyAlias=*) alias=${1#*=} ;;
	esac
	shift
done
case " $DOWN " in *" $address "*) echo "ssh: connect to host $address port 2222: No route to host" >&2; exit 255 ;; esac
case " $BLOCKED " in *" $address "*) printf 'Connection closed by 192.0.2.12 port 2222\r\n' >&2; exit 255 ;; esac
[ $address = name ] || [ "$alias" = '[192.0.2.12]:2222' ] || { echo "Host key verification failed." >&2; exit 255; }
printf '%s ' "${2%@*}@$address" >>"$LOGINS"
[ "${2%@*}" != "$DENIED" ] || { echo "$2: Permission denied (publickey)." >&2; exit 255; }
HERE=$address exec sh -c "$3"
`

func fakeHost(t *testing.T, account, sudo string) (logins func() string) {
	dir := t.TempDir()
	for name, text := range map[string]string{"ssh": fakeSSH, "sudo": "#!/bin/sh\n" + sudo} {
		if err := os.WriteFile(dir+"/"+name, []byte(text), 0o700); err != nil {
			t.Fatal(err)
		}
	}
	for name, value := range map[string]string{"PATH": dir + ":" + os.Getenv("PATH"), "FAKE_SSH": dir + "/ssh", "LOGINS": dir + "/logins", "ACCOUNT": account, "SUDO_USER": ""} {
		t.Setenv(name, value)
	}
	return func() string {
		text, _ := os.ReadFile(dir + "/logins")
		return strings.TrimSpace(string(text))
	}
}

func TestAConfiguredAccountComesBeforeRoot(t *testing.T) {
	for _, c := range []struct{ account, sudo, denied, want string }{
		{"admin", `shift; exec "$@"`, "root", "admin@name"},
		{"deploy", "exit 1", "", "deploy@name root@name"},
		{"reader", "exit 1", "root", "reader@name root@name reader@name"},
		{"gone", "exit 1", "gone", "gone@name root@name"},
		{"root", "exit 1", "", "root@name"},
	} {
		logins := fakeHost(t, c.account, c.sudo)
		t.Setenv("DENIED", c.denied)
		if _, err := Open(false).Run(t.Context(), "b", ":"); err != nil || logins() != c.want {
			t.Errorf("%+v: %v after the logins %s", c, err, logins())
		}
	}
}

func TestAHostIsReachedOverAnyLinkThatIsLeft(t *testing.T) {
	fakeHost(t, "root", "")
	s := Open(false)
	defer s.Close()
	s.UseLinks("b", []string{"third-node", "eth1", "eth2"}, `[ "$HERE" != third-node ]`)
	for _, c := range []struct{ down, want string }{{"", "name"}, {"name", "eth1"}, {"name eth1", "eth2"}, {"eth1 eth2", "name"}, {"name eth1 eth2", ""}} {
		t.Setenv("DOWN", c.down)
		if out, _, err := s.Exec(t.Context(), "b", "echo $HERE", Patience); strings.TrimSpace(out) != c.want || (err != nil) != (c.want == "") {
			t.Errorf("%+v: %q, %v", c, out, err)
		}
	}
}

func TestAnAccountIsRejectedOnlyOnceAtEachAddress(t *testing.T) {
	logins, s := fakeHost(t, "root", ""), Open(false)
	defer s.Close()
	s.UseLinks("b", []string{"192.0.2.12", "198.51.100.12"}, ":")
	t.Setenv("DENIED", "root")
	if _, err := s.Run(t.Context(), "b", ":"); !errors.Is(err, ErrNoLogin) || logins() != "root@name root@198.51.100.12" {
		t.Errorf("%v after the logins %s", err, logins())
	}
}

func TestAPenaltyOfSSHDLeadsToTheNextAddress(t *testing.T) {
	fakeHost(t, "root", "")
	s := Open(false)
	defer s.Close()
	s.UseLinks("b", []string{"eth1"}, ":")
	for _, c := range []struct{ blocked, want string }{{"name", "eth1"}, {"eth1", "name"}} {
		t.Setenv("BLOCKED", c.blocked)
		if out, _, err := s.Exec(t.Context(), "b", "echo $HERE", Patience); err != nil || strings.TrimSpace(out) != c.want {
			t.Errorf("%+v: %q, %v", c, out, err)
		}
	}
	t.Setenv("BLOCKED", "name eth1")
	if _, err := s.Run(t.Context(), "b", ":"); !errors.Is(err, ErrNoLogin) || !strings.Contains(err.Error(), "PerSourcePenalties") {
		t.Errorf("with all addresses blocked: %v", err)
	}
}

func TestTrustPassesOnTheAccountAndThePort(t *testing.T) {
	logins := fakeHost(t, "root", `shift; exec "$@"`)
	dir := t.TempDir()
	for name, text := range map[string]string{
		"getent":     "echo root:x:0:0::" + dir + ":/bin/sh",
		"runuser":    `shift 3; exec "$@"`,
		"ssh-keygen": "echo ssh-ed25519 KEY",
		"sshd":       "echo listenaddress [::]:2200",
		"cut":        `case $* in *ssh_host*) echo ssh-ed25519 HOST ;; *) exec /usr/bin/cut "$@" ;; esac`,
		"ssh":        `case $1 in -G) printf 'user root\nport 22\n'; exit ;; esac; exec "$FAKE_SSH" "$@"`, // The peer has no configuration.
	} {
		if err := os.WriteFile(dir+"/"+name, []byte("#!/bin/sh\n"+text), 0o700); err != nil {
			t.Fatal(err)
		}
	}
	t.Setenv("PATH", dir+":"+os.Getenv("PATH"))
	t.Setenv("SSH_AUTH_SOCK", "")
	s, a, b := Open(false), Machine{Name: "a"}, Machine{Name: "b", Host: "admin@b"}
	s.remember(b.Host, route{login: b.Host})
	err := errors.Join(s.Trust(t.Context(), a, b), s.Trust(t.Context(), b, a))
	config, _ := os.ReadFile(dir + "/.ssh/config")
	const want = "Host b User admin Host b Port 2222 Host a User admin Host a Port 2200"
	if got := strings.Join(strings.Fields(string(config)), " "); err != nil || got != want || strings.Count(logins(), "@") != strings.Count(logins(), "admin@") {
		t.Errorf("%v: the configuration is %q after the logins %s", err, got, logins())
	}
}
