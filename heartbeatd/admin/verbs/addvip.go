package verbs

import (
	"context"
	"slices"
	"strings"

	drbd "example.org/classicha.git/drbdd/config"
	"example.org/classicha.git/heartbeatd/admin/change"
	"example.org/classicha.git/heartbeatd/admin/files"
	"example.org/classicha.git/heartbeatd/admin/setup"
	"example.org/classicha.git/heartbeatd/catalog"
	"example.org/classicha.git/heartbeatd/config"
)

// replacedVIP returns the only virtual IP of the group that the request names, if the request differs from that group in nothing else.
func (r groupRequest) replacedVIP(conf *config.Config, mirrors *drbd.Config) *config.Resource {
	wanted := catalog.DescribeWord(r.VIP).VIP.IP
	r.VIP = ""
	g, _ := r.existing(conf, mirrors)
	if g == nil || r.Name == "" || !strings.EqualFold(g.Name, r.Name) || !wanted.IsValid() {
		return nil
	}
	addresses := slices.DeleteFunc(slices.Clone(g.Resources), func(r config.Resource) bool { return !r.Spec().VIP.IP.IsValid() })
	if len(addresses) != 1 || addresses[0].Spec().VIP.IP == wanted {
		return nil
	}
	return &addresses[0]
}

// replaceVIP also edits the lines of haext.cf that name the resource or its address.
func (c *call) replaceVIP(ctx context.Context, current files.Set, old config.Resource, vip string) error {
	var a setup.Answers
	if err := a.SetAddress(vip); err != nil {
		return usageError("--vip: %v", err)
	}
	was, is, word := old.Spec().VIP.IP.String(), catalog.DescribeWord(a.Address).VIP.IP.String(), a.Address
	if script, _, named := strings.Cut(old.Raw, "::"+was); named {
		word = script + "::" + word
	}
	e := current.Edit(c.Env())
	for _, name := range []string{config.HaresourcesName, config.ExtName} {
		e.Rewrite(name, func(words []string) []string {
			for i, w := range words {
				switch w {
				case old.Raw:
					words[i] = word
				case was:
					words[i] = is
				default: // This is the URL of a health check.
					words[i] = strings.NewReplacer("//"+was+"/", "//"+is+"/", "//"+was+":", "//"+is+":").Replace(w)
				}
			}
			return words
		})
	}
	next, err := e.Done()
	if err != nil {
		return err
	}
	return change.Propose(ctx, c.Session, next)
}
