package install

import (
	"os/exec"
	"testing"

	"example.org/classicha.git/tests/kit/testkit"
)

// TestNeedrestartSkipsTheDaemons evaluates our files as needrestart does. The distribution's own entries must remain.
func TestNeedrestartSkipsTheDaemons(t *testing.T) {
	testkit.NeedPrograms(t, "perl")
	const script = `use strict;
		my %nrconf = (override_rc => {qr(^dbus) => 0});
		for my $name (qw(drbdd heartbeatd)) {
			open my $file, '<', "../../etc/needrestart/$name.conf" or die $!;
			eval join '', <$file>;
			die $@ if $@;
		}
		my $rules = $nrconf{override_rc};
		for my $unit (@ARGV) { print "$unit " unless grep { $unit =~ $_ && !$rules->{$_} } keys %$rules }`
	out, err := exec.Command("perl", "-e", script, "heartbeat", "heartbeat.service", "drbd", "drbd.service", "drbdd.service",
		"dbus.service", "heartbeat-witness.service", "ssh.service").CombinedOutput()
	if want := "heartbeat-witness.service ssh.service "; err != nil || string(out) != want {
		t.Errorf("needrestart would restart %q, want %q: %v", out, want, err)
	}
}
