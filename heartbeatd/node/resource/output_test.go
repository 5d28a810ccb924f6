package resource

import "testing"

func TestCause(t *testing.T) {
	for out, want := range map[string]string{
		"": "",
		"Starting web server: apache2 failed!\nOutput of config test was:\nAH00526: Syntax error on line 1 of /etc/apache2/apache2.conf:\n" +
			"Invalid command 'NoSuch', perhaps misspelled\nAction 'configtest' failed.\nThe Apache error log may have more information.\n": "AH00526: Syntax error on line 1 of /etc/apache2/apache2.conf: Invalid command 'NoSuch', perhaps misspelled",
		"mount: /user: special device /dev/drbd0 does not exist.\nERROR: Couldn't mount\n\n": "ERROR: Couldn't mount",
		"Starting database: mysqld . . . failed!\n":                                          "Starting database: mysqld . . . failed!",
		"Starting db (via systemctl): db.serviceJob for db.service failed because the control process exited with error code.\n" +
			"See \"systemctl status db.service\" for details.\n failed!\n": "Job for db.service failed because the control process exited with error code.",
		"the error log is:\n": "the error log is:",
	} {
		if got := Cause(out); got != want {
			t.Errorf("%q:\n got %s\nwant %s", out, got, want)
		}
	}
}

func TestEmptyGlobIsNoCause(t *testing.T) {
	const cause = "nginx: [emerg] bind() to 0.0.0.0:80 failed (98: Address already in use)"
	if got := Cause("ls: cannot access '/etc/nginx/modules-enabled/*.conf': No such file or directory\n" + cause); got != cause {
		t.Errorf("the cause is %q", got)
	}
}
