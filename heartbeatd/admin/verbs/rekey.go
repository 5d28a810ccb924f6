package verbs

import (
	"cmp"
	"context"
	"crypto/rand"
	"encoding/hex"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	drbd "example.org/classicha.git/drbdd/config"
	"example.org/classicha.git/heartbeatd/admin/change"
	"example.org/classicha.git/heartbeatd/admin/files"
	"example.org/classicha.git/heartbeatd/admin/run"
	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/heartbeatd/wire/message"
)

var rekeyVerb = verb{
	Name: "rekey", Summary: "replace the secrets of the cluster",
	Details: `This verb replaces the key in authkeys on all nodes, in three phases, so that no heartbeat is lost. A witness gets a key that is derived from it.
It then gives each mirror a new shared-secret. The services keep running, but an encrypted mirror reconnects, and writes may wait for that.
For a witness that was added as HOST:PORT, it twice writes a file and waits until you have copied it there.
All nodes must be up. To change the password of a fence device, edit the file that has it and run "hb apply".`,
	Run: func(ctx context.Context, c *call) error { return c.conclude(ctx, c.rekey(ctx)) },
}

func newSecret() string {
	secret := make([]byte, 24)
	_, _ = rand.Read(secret) // It never returns an error.
	return hex.EncodeToString(secret)
}

// keyPhases returns the three versions of authkeys that lead to a single new key. They can start from any state that an
// interrupted run has left.
func keyPhases(set files.Set, env files.Env, keys *message.Keys, secret string) (phases [3]string, err error) {
	e, free := set.Edit(env), strconv.Itoa((keys.Current+1)%(message.MaxKeyNum+1))
	for i, phase := range []func(){
		func() {
			e.Set(config.AuthkeysName, "auth "+strconv.Itoa(keys.Current)) // An ignored auth line must not select the new key.
			e.Remove(config.AuthkeysName, free)
			e.Add(config.AuthkeysName, free+" sha1 "+secret)
		},
		func() { e.Set(config.AuthkeysName, "auth "+free) },
		func() {
			for number := range keys.ByNum {
				if old := strconv.Itoa(number); old != free {
					e.Remove(config.AuthkeysName, old)
				}
			}
		},
	} {
		phase()
		if set, err = e.Done(); err != nil {
			return phases, err
		}
		phases[i] = set[config.AuthkeysName]
	}
	return phases, nil
}

// requireAllActive is for a change that would lock out a node that misses it.
func (c *call) requireAllActive(ctx context.Context) error {
	if len(c.Without) > 0 {
		return usageError("this verb needs all nodes, so it cannot be used with --without")
	}
	for _, node := range c.Nodes {
		if _, err := c.View(ctx, node); err != nil {
			return fmt.Errorf("%w\nNothing was changed, because this verb needs a running heartbeatd on all nodes", err)
		}
	}
	return nil
}

func (c *call) rekey(ctx context.Context) error {
	files, conf, mirrors, err := c.describe(ctx)
	if err != nil {
		return err
	}
	hosts, byHand := slices.Clone(c.Nodes), false
	if conf.Ext.Quorum.HasBucket() { // Its object must get the new signature.
		if err := c.checkBucket(ctx, conf); err != nil {
			return err
		}
	} else if host := conf.Ext.Quorum.Witness; host != "" {
		if byHand, err = c.ReachWitnessForKeys(ctx, conf.Ext.Quorum); err != nil {
			return fmt.Errorf("nothing was changed, because the witness needs the new key too: %w", err)
		}
		if byHand {
			if answers, err := c.Here.WitnessAnswers(ctx, conf); err != nil || !answers {
				return cmp.Or(err, fmt.Errorf(`nothing was changed, because the witness %s does not answer; start it, or give it the present key with "hb witness %[1]s"`, conf.Ext.Quorum.WitnessAddr()))
			}
			c.Printf("hb has no login on the witness %s, so it will twice ask you to copy a file there.", host)
		} else {
			hosts = append(hosts, host)
		}
	}
	var steps []run.Step
	step := func(text string) {
		next := maps.Clone(files)
		steps = append(steps, run.Step{Text: text, Run: func(ctx context.Context) error {
			return change.Apply(ctx, c.Session, next, change.Options{Inverse: `old secrets are not brought back, but you can run "hb rekey" again`})
		}})
	}
	phases, err := keyPhases(files, c.Env(), conf.Keys, newSecret())
	if err != nil {
		return err
	}
	for i, text := range []string{"Add a new key to authkeys on " + change.List(hosts) + ".", "Sign with the new key.", "Remove the old keys."} {
		if byHand && i == 1 { // The nodes refuse to sign with a key that the witness lacks.
			steps = append(steps, run.Step{Text: "Wait until you have given the witness the new key.", Run: func(ctx context.Context) error {
				return c.CarryKeys(ctx, conf, phases[0], phases[1])
			}})
		}
		files[config.AuthkeysName] = phases[i]
		step(text)
	}
	var reconnecting []string
	for _, r := range mirrors.Resources {
		if _, has := drbd.Last(mirrors.Merged(r, drbd.SectionNet), "shared-secret"); !has {
			c.Printf("The mirror %s has no shared-secret, and does not get one.", r.Name)
			continue
		}
		e := files.Edit(c.Env())
		e.SetOption(r.Name, drbd.SectionNet, "shared-secret", newSecret())
		if files, err = e.Done(); err != nil {
			return err
		}
		if host := c.foreignHost(r); host != "" {
			return fmt.Errorf("the mirror %s also runs on %s, which is not a node and would be locked out; change the secrets by hand", r.Name, host)
		}
		if len(r.Hosts) > 1 {
			reconnecting = append(reconnecting, r.Name)
		}
		step("Give the mirror " + r.Name + " a new secret.")
	}
	if len(reconnecting) > 0 { // A Primary may depend on the peer's disk.
		if err := c.requireInSync(ctx, reconnecting); err != nil {
			return err
		}
	}
	files[config.AuthkeysName] = phases[0] // The daemons accept the later phases only in their order.
	if _, err := change.Prepare(ctx, c.Session, files, change.Options{}); err != nil {
		return err
	}
	return c.Do(ctx, steps)
}

// foreignHost returns a host of a mirror that is not a node, or "".
func (c *call) foreignHost(r *drbd.Resource) string {
	for _, h := range r.Hosts {
		if !slices.Contains(c.Nodes, strings.ToLower(h.Name())) {
			return h.Name()
		}
	}
	return ""
}
