package availability

import (
	"fmt"
	"net/http"
	"os"
	"strings"
	"time"

	"example.org/classicha.git/tests/internal/machines"
	"example.org/classicha.git/tests/kit/s3test"
	"example.org/classicha.git/tests/kit/testkit"
)

const (
	bucketSecrets = "/etc/ha.d/bucket.secrets"
	bucketWitness = "s3://" + s3test.Bucket + "/shop endpoint=https://" + machines.StoreHost + " secrets=" + bucketSecrets
	bucketObject  = "shop/linux-ha.witness"
)

// addBucket starts the store, and gives its credentials to the node that runs the verbs.
func (c *cluster) addBucket(s setup) {
	c.store = c.AddObjectStore()
	if s == "BP" {
		c.usual = c.store.Lossy
	}
	c.store.Set(c.usual)
	must(c.t, os.WriteFile(c.Machine("serv-a").Path(bucketSecrets), []byte(s3test.Secrets), 0o600))
}

// bucketFaults must not disturb the service, and the status or the log must name each.
func bucketFaults() []fault {
	list := []fault{
		{name: "store-down", effect: storeFault(s3test.Silent, "does not answer within")},
		{name: "store-slow", effect: storeFault(s3test.Slow(3*time.Second), "too slow")},
		{name: "store-rate-limit", effect: storeFault(s3test.Refuse(http.StatusServiceUnavailable, "SlowDown"), "limits the rate")},
		{name: "store-409", effect: storeFault(s3test.Refuse(http.StatusConflict, "ConditionalRequestConflict"), "conflicting writes")},
		{name: "store-expired-key", effect: storeFault(s3test.Refuse(http.StatusBadRequest, "ExpiredToken"), "have expired")},
		{name: "store-wrong-clock", effect: storeFault(s3test.Refuse(http.StatusForbidden, "RequestTimeTooSkewed"), "set the clock")},
		{name: "store-no-dns", effect: noDNS},
		{name: "object-deleted", effect: replaceObject(http.MethodDelete)},
		{name: "object-restored", effect: replaceObject(http.MethodPut)},
	}
	for i := range list {
		list[i].role, list[i].watch, list[i].stays = both, briefly, true
	}
	return list
}

// awaitText waits until a command prints a text on a node. A node must never show the credentials.
func (c *cluster) awaitText(m *machines.Machine, command, text string) error {
	if c.inPair { // The other fault may have stopped the node.
		return nil
	}
	var out string
	if !testkit.Poll(90*time.Second, func() bool {
		time.Sleep(time.Second)
		out, _ = m.Try("sh", "-c", command)
		return strings.Contains(strings.Join(strings.Fields(out), " "), text) // The status wraps its lines.
	}) {
		return fmt.Errorf("%s on %s does not print %q:\n%s", command, m.Name(), text, out)
	}
	if out += m.Journal(); strings.Contains(out, s3test.AccessKey) || strings.Contains(out, s3test.SecretKey) {
		return fmt.Errorf("the status or the journal of %s contains the credentials", m.Name())
	}
	return nil
}

func storeFault(f s3test.Fault, cause string) effect {
	return func(c *cluster, m *machines.Machine, on bool) error {
		if !on {
			c.store.Set(c.usual)
			return nil
		}
		c.store.Set(f)
		return c.awaitText(m, "hb status", cause)
	}
}

func noDNS(c *cluster, m *machines.Machine, on bool) error {
	from, to := machines.StoreHost, "unknown-name"
	if !on {
		from, to = to, from
	}
	hosts, err := os.ReadFile(m.Path("/etc/hosts"))
	if err == nil {
		err = os.WriteFile(m.Path("/etc/hosts"), []byte(strings.ReplaceAll(string(hosts), from, to)), 0o644)
	}
	if err != nil {
		return err
	} else if !on {
		return c.awaitText(m, "hb_mon -s | grep -c 'cannot resolve'", "0")
	}
	return c.awaitText(m, "hb status", "cannot resolve the witness "+machines.StoreHost)
}

// replaceObject deletes the witness's object, or uploads a copy of it.
func replaceObject(method string) effect {
	return func(c *cluster, _ *machines.Machine, on bool) error {
		if !on {
			return nil
		}
		time.Sleep(25 * time.Second) // Both nodes have now read the object.
		start := time.Now()
		content, err := c.store.Do(http.MethodGet, bucketObject, "")
		if err == nil {
			_, err = c.store.Do(method, bucketObject, content)
		}
		if err != nil {
			return err
		}
		return testkit.Wait(time.Minute, "a node logs the loss of the object", func() bool {
			time.Sleep(time.Second)
			return c.inPair || strings.Contains(c.journals(start), "the nodes are rebuilding it")
		})
	}
}
