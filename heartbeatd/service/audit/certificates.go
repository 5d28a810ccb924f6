package audit

import (
	"os"
	"path"
	"regexp"
	"slices"
	"strings"
	"unicode"

	"example.org/classicha.git/heartbeatd/catalog/services"
	"example.org/classicha.git/heartbeatd/config"
)

var (
	pathInText = regexp.MustCompile(`(?:^|[\s"'=:<>(;&|])(/[\w.@+,/-]+)`)
	aboutTLS   = regexp.MustCompile(`(?i)ssl|tls|crt|cert`)
	// Packages create these files on each node.
	nodeCertificate = regexp.MustCompile(`snakeoil|/ca-(certificates|bundle)\b|^/etc/pki/(ca-trust|dovecot|cyrus-imapd)/|^/usr/(share|lib)/`)
)

// pathsIn returns the absolute paths in a line of a configuration file or a script.
func pathsIn(line string) (paths []string) {
	if strings.HasPrefix(strings.TrimSpace(line), "#") {
		return nil
	}
	for _, m := range pathInText.FindAllStringSubmatch(line, -1) {
		paths = append(paths, path.Clean(m[1]))
	}
	return paths
}

// certificates returns the paths that give a standby the certificates and keys of a service, also after a renewal.
func (a *audit) certificates(s service, configuration []string) (paths []string) {
	var named []string
	for _, need := range a.startFiles(s) {
		if need.Kind == services.NeedsFile {
			named = append(named, need.Name)
		}
	}
	if s.is("haproxy") || s.is("dovecot") || s.is("cyrus") { // startFiles does not know their syntax.
		named = a.pemFiles(s, configuration)
	}
	if s.is("haproxy") {
		named = append(named, a.haproxyTLS(s, configuration).files...)
	}
	for _, name := range named {
		switch target := a.resolve(name).path; {
		case nodeCertificate.MatchString(target), generatedKey.MatchString(target), services.Within(target, services.Volatile...), strings.ContainsFunc(name+target, unicode.IsControl):
		case certbotLineage.MatchString(target):
			paths = append(append(paths, name), a.lineage(certbotLineage.FindStringSubmatch(target)[1])...)
		case a.isLink(name):
			paths = append(paths, name, target)
		default:
			paths = append(paths, name)
		}
	}
	return paths
}

const certbotDir = "/etc/letsencrypt"

var (
	certbotLineage = regexp.MustCompile(`^` + certbotDir + `/(?:archive|live)/([^/]+)/`)
	certbotAccount = regexp.MustCompile(`(?m)^account\s*=\s*(\w+)`)
)

// lineage returns the paths of one certificate of certbot. A renewal adds files to its directories, and changes the links
// to them. The peer may have other lineages and accounts of its own.
func (a *audit) lineage(name string) (paths []string) {
	renewal := "/renewal/" + name + ".conf"
	patterns := []string{"/live/" + name, "/archive/" + name, renewal, "/options-ssl-*.conf", "/ssl-dhparams.pem"}
	settings, _ := a.read(certbotDir + renewal)
	if m := certbotAccount.FindStringSubmatch(settings); m != nil {
		patterns = append(patterns, "/accounts/*/"+m[1], "/accounts/*/*/"+m[1])
	}
	for _, pattern := range patterns {
		matches, _ := a.glob(certbotDir + pattern)
		paths = append(paths, matches...)
	}
	return paths
}

// checkRenewal finds a timer of certbot that would renew a service's certificate on the standby too.
func (a *audit) checkRenewal(s service) {
	const timer = "certbot.timer"
	usesCertbot := slices.ContainsFunc(a.serviceCertificates(s), func(c CertificateFile) bool { return within(a.resolve(c.File).path, certbotDir) })
	if usesCertbot && a.loaded(timer).enabled() && !slices.Contains(a.managedUnits(), timer) {
		a.add(config.Info, s.Pos, "disable "+timer+" on all nodes and put it into the group, unless the nodes also have certificates of their own",
			"%s renews the certificate of %s even while %s is the standby", timer, s.name(), a.Name)
	}
}

func (a *audit) isLink(name string) bool {
	_, err := os.Readlink(a.Root + name)
	return err == nil
}

// configFiles returns the files that the paths of a configuration stand for.
func (a *audit) configFiles(configuration []string) (files []string) {
	for _, name := range slices.Compact(slices.Sorted(slices.Values(configuration))) {
		for _, below := range []string{"", "/*.c*", "/conf.d/*.c*"} {
			if path.IsAbs(name) {
				matches, _ := a.glob(name + below)
				files = append(files, matches...)
			}
		}
	}
	return files
}

// pemFiles returns those that the configuration names in a line about TLS.
func (a *audit) pemFiles(s service, configuration []string) (found []string) {
	for _, file := range a.configFiles(configuration) {
		for line := range strings.Lines(a.readFor(s, file)) {
			if aboutTLS.MatchString(line) {
				found = append(found, a.onlyPEM(pathsIn(withoutComments(line))...)...)
			}
		}
	}
	return found
}

func (a *audit) onlyPEM(names ...string) []string {
	return slices.DeleteFunc(names, func(name string) bool {
		text, _ := a.read(name)
		return !strings.Contains(text, "-----BEGIN ")
	})
}
