package alert

import (
	"net"
	"os"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/tests/kit/testkit"
)

func withGroup(words string) *config.Config {
	g := config.Group{Home: "serv-a", Key: "mail"}
	for word := range strings.FieldsSeq(words) {
		g.Resources = append(g.Resources, config.ParseResource(word, config.Env{}))
	}
	return &config.Config{HA: &config.HA{}, Resources: &config.Haresources{Groups: []config.Group{g}}}
}

func TestWhichGroupHasTheMailServer(t *testing.T) {
	for words, want := range map[string]bool{
		"postfix": true, "postfix@-.service": true, "exim4": true, "opensmtpd.service": true, "OCF::heartbeat:postfix::mail": true,
		"Filesystem::/dev/drbd0::/var/spool/postfix::ext4 own-mta": true,
		"Filesystem::/dev/drbd0::/var/mail::ext4 dovecot":          false,
		"postfix@second": false, "nginx": false,
	} {
		if got := FindMailGroup(withGroup(words), nil) != nil; got != want {
			t.Errorf("%s: got %t, want %t", words, got, want)
		}
	}
}

func TestMailFollowsTheGroupOfTheMailServer(t *testing.T) {
	server, mails := mailServer(t)
	peer, port, _ := net.SplitHostPort(server)
	var view atomic.Pointer[cluster.View]
	show := func(owner, peerStatus string) {
		view.Store(&cluster.View{Nodes: []cluster.NodeView{{Name: peer, Status: peerStatus}},
			Groups: []cluster.GroupView{{Home: "serv-a", Key: "mail", Owner: owner, State: "running"}}})
	}
	group := FindMailGroup(withGroup("postfix"), view.Load)
	group.port = port
	sendmail, queued := script(t, "cat")
	q := New(Options{Lines: []config.AlertLine{{Address: "root@localhost"}}, Node: "serv-b", Mail: sendmail, MailGroup: group,
		Env: []string{"PATH=" + os.Getenv("PATH")}, Log: &lines{}, Start: start, limit: time.Second, retry: time.Millisecond})
	t.Cleanup(q.Close)

	show(peer, "active")
	q.Tell(cluster.Alert{Reason: "from the standby"})
	testkit.Eventually(t, "the mail by SMTP", func() bool { return mails.has("from the standby") && len(q.Unsent()[0].Waiting) == 0 })

	show(peer, "dead")
	q.Tell(peerIsDead)
	testkit.Eventually(t, "the failure", func() bool { return strings.Contains(q.Unsent()[0].Failure, "runs on no node") })
	if got := read(queued); got != "" {
		t.Errorf("sendmail of the standby has got %q", got)
	}

	show("serv-b", "dead")
	if awaitEmpty(t, q, false); !strings.Contains(read(queued), peerIsDead.Reason) {
		t.Errorf("after the failover, sendmail has got %q", read(queued))
	}
}
