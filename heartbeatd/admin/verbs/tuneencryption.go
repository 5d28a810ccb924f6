package verbs

import (
	"context"
	"slices"

	drbd "example.org/classicha.git/drbdd/config"
	"example.org/classicha.git/drbdd/peer/tlskeys"
	"example.org/classicha.git/heartbeatd/admin/design"
	"example.org/classicha.git/heartbeatd/admin/files"
	"example.org/classicha.git/heartbeatd/admin/run"
	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/heartbeatd/config/check"
	"example.org/classicha.git/heartbeatd/wire/seal"
)

// This file is the part of hb tune that turns encryption on. It is not in package design, because it makes secrets.

// encryptSetting is the name under which --keep and --reset know the encryption of heartbeats. That of the mirrors is tls.
const encryptSetting = "encrypt"

// mayChoose reports whether hb tune may change a setting. The value no is the operator's.
func (c *call) mayChoose(name, value string) bool {
	if value == "no" && !slices.Contains(c.options["reset"], name) {
		c.Printf(`Note: your "%s no" is kept. To replace it, add --reset=%[1]s.`, name)
		return false
	}
	return !slices.Contains(c.options["keep"], name)
}

// encryptHeartbeats returns the steps to encrypt require, and the files after them.
func (c *call) encryptHeartbeats(set files.Set, conf *config.Config) (steps []run.Step, _ files.Set, _ error) {
	present := "no encrypt line"
	var value string
	if lines := set.Find(config.ExtName, encryptSetting); len(lines) > 0 {
		value = string(conf.Ext.Encrypt)
		present = "encrypt " + value
	}
	switch wanted := (config.Ext{Encrypt: seal.Require}); {
	case conf.Ext.Encrypt == seal.Require, !c.mayChoose(encryptSetting, value):
		return nil, set, nil
	case wanted.CheckKeys(conf.Keys).Refused():
		c.Printf(`Note: heartbeats stay in clear text, because authkeys has a crc key. Run "hb rekey" first.`)
		return nil, set, nil
	case !conf.Ext.Encrypt.On() && slices.ContainsFunc(conf.HA.Media, func(m config.MediaSpec) bool { return m.EncryptedHeartbeatTime() > conf.HA.Keepalive }):
		c.Printf("Note: heartbeats stay in clear text, because a serial line is too slow for encrypted ones.")
		return nil, set, nil
	}
	c.Printf("Now:  %s in haext.cf\nCost: a host on the network can read heartbeats\nNew:  encrypt require in haext.cf\n", present)
	change := func(text string, mode seal.Mode) error {
		e := set.Edit(c.Env())
		e.Set(config.ExtName, "encrypt "+string(mode))
		next, err := e.Done()
		steps, set = append(steps, c.applyStep(text, set, next)...), next
		return err
	}
	if !conf.Ext.Encrypt.On() {
		if err := change("Encrypt the heartbeats.", seal.Yes); err != nil {
			return nil, nil, err
		}
		steps = append(steps, c.awaitOnAll("Wait until all nodes encrypt.", sendsClearText))
	}
	err := change("Encrypt from the first heartbeat on.", seal.Require)
	return steps, set, err
}

func sendsClearText(v cluster.View) string {
	if !v.Encrypted() {
		return v.Node + " does not encrypt its heartbeats yet"
	}
	return ""
}

// requireTLS returns a step for each mirror that gets tls yes, and the files after them. A secret that is too weak for
// that is replaced.
func (c *call) requireTLS(ctx context.Context, set files.Set, has design.Cluster) (steps []run.Step, _ files.Set, _ error) {
	mirrors, err := set.DRBD(c.Env(), c.Local)
	if err != nil || has.NoDrbdd {
		return nil, set, err
	}
	older, err := hasOlderNode(ctx, c.Session)
	if err != nil || older { // 0.6.0 reads no secret from a file of its own, and drbd.conf may be public.
		return nil, set, err
	}
	for _, r := range mirrors.Resources {
		net := mirrors.Merged(r, drbd.SectionNet)
		tls, chosen := drbd.Last(net, drbd.OptionTLS)
		if !slices.Contains(has.Mirrors, r.Name) || chosen && tls.Yes() || !c.mayChoose(drbd.OptionTLS, tls.Value) || c.foreignHost(r) != "" {
			continue
		}
		e, wanted := set.Edit(c.Env()), "tls yes"
		e.SetOption(r.Name, drbd.SectionNet, drbd.OptionTLS, "yes")
		if secret, _ := drbd.Last(net, "shared-secret"); tlskeys.CheckSecret(secret.Value) != nil || check.IsPublishedSecret(secret.Value) {
			wanted += " and a new shared-secret"
			e.SetOption(r.Name, drbd.SectionNet, "shared-secret", newSecret())
			e.SeparateSecret(r.Name)
		}
		if _, authenticates := drbd.Last(net, "cram-hmac-alg"); !authenticates {
			e.SetOption(r.Name, drbd.SectionNet, "cram-hmac-alg", "sha1")
		}
		next, err := e.Done()
		if err != nil {
			return nil, nil, err
		}
		c.Printf("Now:  the mirror %s does not require TLS\nCost: a host that can change its traffic can read and overwrite the disk\nNew:  %s; the mirror reconnects\n", r.Name, wanted)
		steps, set = append(steps, c.applyStep("Require TLS for the mirror "+r.Name+".", set, next)...), next
	}
	return steps, set, nil
}
