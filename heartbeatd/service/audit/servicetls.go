package audit

import (
	"crypto/x509"
	"encoding/pem"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"example.org/classicha.git/heartbeatd/catalog/services"
	"example.org/classicha.git/heartbeatd/config"
)

// This file reads where a stock service speaks TLS, and with which certificates.

// TLSSettings are those of a service.
type TLSSettings struct {
	Ports map[uint16]bool // The value is false for a port that expects something else first.
	Names []string        // Clients ask a web server or a proxy for these.
	Twins []string        // These names have both an RSA and an ECDSA certificate.

	proxied []string // These ports expect the PROXY protocol, whatever their other lines say.
}

const (
	maxNames     = 30         // This bounds TLSSettings.Names.
	namesPerFile = 3          // So many names of each certificate come before all other names.
	anyHost      = "hb-check" // This stands for the * of a name.
	everyPort    = "*"
)

var (
	listenLine  = regexp.MustCompile(`(?i)^\s*(?:listen|bind)\s+(?:\S*:)?(\d+)(\s.*|)$`)
	virtualHost = regexp.MustCompile(`(?is)<VirtualHost\s+\S*:(\d+)[^>]*>(.*?)</VirtualHost>`)
	engineIsOn  = regexp.MustCompile(`(?im)^\s*SSLEngine\s+on`)
	proxyIsOn   = regexp.MustCompile(`(?im)^\s*RemoteIPProxyProtocol\s+on`)
	serverNames = regexp.MustCompile(`(?:^|[;{}\s])server_name\s+([^;]*)|(?im:^\s*Server(?:Name|Alias)[ \t]+(.*))`)
	// hostName matches a server name that is no regular expression. Apache allows a scheme and a port.
	hostName = regexp.MustCompile(`^(?:https?://|\.)?((?:\*\.)?[a-z0-9][a-z0-9_.-]*)(?::\d+)?$`)
)

// TLS reads the configuration of the service.
func (i Instance) TLS() TLSSettings {
	a, s, t := i.audit, i.service, TLSSettings{Ports: map[uint16]bool{}}
	var configured []string
	switch {
	case s.is("redis"):
		conf, _ := a.redisSettings(s)
		t.set(conf.values["tls-port"].value, true)
		return t
	case s.is("nginx"), s.is("apache"):
		base, file := a.webFile(s)
		_ = a.load(&settings{}, file, func(text string, _ func(name, value string), include func(pattern string)) { // What cannot be read names no port.
			t.addPorts(text, s.is("apache"))
			for _, m := range serverNames.FindAllStringSubmatch(withoutComments(text), -1) {
				configured = append(configured, splitWords(m[1]+m[2])...)
			}
			webSyntax(base, webDirective)(text, func(string, string) {}, include)
		})
	case s.is("haproxy"):
		for _, file := range a.configFiles(s.stock.Config) {
			t.addPorts(a.readFor(s, file), false)
		}
		configured = a.haproxyTLS(s, s.stock.Config).names
	default:
		return t
	}
	t.chooseNames(hostNames(configured), a.serviceCertificates(s))
	return t
}

// hostNames returns a name that a client could send for each of the patterns that allow it.
func hostNames(patterns []string) (names []string) {
	for _, pattern := range patterns {
		if m := hostName.FindStringSubmatch(strings.ToLower(pattern)); m != nil {
			names = append(names, strings.Replace(m[1], "*", anyHost, 1))
		}
	}
	return names
}

// chooseNames prefers the names of the certificates that expire first. nginx and Apache choose a certificate by the
// configured name, and HAProxy by the names in the certificates.
func (t *TLSSettings) chooseNames(configured []string, files []CertificateFile) {
	var first, own []string
	for _, c := range files {
		covered := slices.DeleteFunc(slices.Clone(configured), func(name string) bool { return c.VerifyHostname(name) != nil })
		covered, own = append(covered, hostNames(c.DNSNames)...), append(own, hostNames(c.DNSNames)...)
		first = append(first, covered[:min(len(covered), namesPerFile)]...)
	}
	for _, name := range slices.Concat(first, configured, own) {
		if len(t.Names) == maxNames || slices.Contains(t.Names, name) {
			continue
		}
		t.Names = append(t.Names, name)
		has := func(key x509.PublicKeyAlgorithm) bool {
			return slices.ContainsFunc(files, func(c CertificateFile) bool { return c.PublicKeyAlgorithm == key && c.VerifyHostname(name) == nil })
		}
		if has(x509.RSA) && has(x509.ECDSA) {
			t.Twins = append(t.Twins, name)
		}
	}
}

func (t *TLSSettings) set(number string, speaks bool) {
	if port, err := strconv.ParseUint(number, 10, 16); err == nil && port > 0 {
		t.Ports[uint16(port)] = speaks
	}
}

// addPorts reads a file of nginx, HAProxy or Apache. A further line for a port need not repeat ssl.
func (t *TLSSettings) addPorts(text string, apache bool) {
	text = withoutComments(text)
	for statement := range strings.FieldsFuncSeq(text, func(c rune) bool { return strings.ContainsRune(";{}\n", c) }) {
		m := listenLine.FindStringSubmatch(statement)
		if m == nil {
			continue
		}
		options := strings.Fields(m[2])
		port, _ := strconv.ParseUint(m[1], 10, 16)
		switch {
		case slices.Contains(options, "proxy_protocol"), slices.Contains(options, "accept-proxy"):
			t.proxied = append(t.proxied, m[1])
		case slices.Contains(options, "ssl"), slices.Contains(options, "https"):
			t.set(m[1], true)
		case !apache && !slices.Contains(options, "quic"):
			t.set(m[1], t.Ports[uint16(port)])
		}
	}
	for _, m := range virtualHost.FindAllStringSubmatch(text, -1) {
		if engineIsOn.MatchString(m[2]) {
			t.set(m[1], true)
		}
		if proxyIsOn.MatchString(m[2]) {
			t.proxied = append(t.proxied, m[1])
		}
	}
	if proxyIsOn.MatchString(virtualHost.ReplaceAllString(text, "")) {
		t.proxied = append(t.proxied, everyPort)
	}
	for _, port := range t.proxied {
		t.set(port, false)
	}
	if slices.Contains(t.proxied, everyPort) {
		for port := range t.Ports {
			t.Ports[port] = false
		}
	}
}

// CertificateFile is a certificate that the configuration of a service names.
type CertificateFile struct {
	*x509.Certificate
	File string
}

// certificateIn returns the first certificate of a file, or nil.
func (a *audit) certificateIn(file string) *x509.Certificate {
	text, _ := a.read(file)
	for block, rest := pem.Decode([]byte(text)); block != nil; block, rest = pem.Decode(rest) {
		if block.Type == "CERTIFICATE" {
			c, _ := x509.ParseCertificate(block.Bytes)
			return c
		}
	}
	return nil
}

// serviceCertificates returns those that the configuration of a stock service names, by the end of their life.
func (a *audit) serviceCertificates(s service) (list []CertificateFile) {
	if s.stock == nil || s.custom {
		return nil
	}
	for _, name := range a.certificates(s, slices.Concat(s.stock.Config, s.stock.MoreConfig)) {
		files := []string{name}
		if a.isDir(name) && !within(name, certbotDir) { // HAProxy reads a whole directory. That of certbot has the old ones too.
			files, _ = a.glob(name + "/*")
		}
		for _, file := range files {
			c := a.certificateIn(file)
			if c != nil && !a.IsGenerated(c) && !slices.ContainsFunc(list, func(o CertificateFile) bool { return o.Equal(c) }) {
				list = append(list, CertificateFile{c, file})
			}
		}
	}
	slices.SortStableFunc(list, func(a, b CertificateFile) int { return a.NotAfter.Compare(b.NotAfter) })
	return list
}

// CertificateFiles returns the certificates that the service would load at its next start.
func (i Instance) CertificateFiles() []CertificateFile { return i.audit.serviceCertificates(i.service) }

// checkCertificates goes by the files, so it also covers the standby. The daemon asks the ports of the active node.
func (a *audit) checkCertificates(s service, now time.Time) {
	for _, c := range a.serviceCertificates(s) {
		when := "expires on"
		if now.After(c.NotAfter) {
			when = "has expired on"
		}
		if now.After(services.RenewalDue(c.NotBefore, c.NotAfter)) && !services.Within(c.File, a.excluded()...) {
			a.add(config.Warn, s.Pos, "renew it, reload the service, and run hb apply; if no client verifies it, "+addLine(config.ExcludeLine(c.File)),
				"the TLS certificate of %s in %s on %s %s %s", s.name(), c.File, a.Name, when, c.NotAfter.UTC().Format(time.DateOnly))
		}
	}
}

var (
	// generatedName matches the subjects that servers give the certificates that they make when they have none.
	generatedName = regexp.MustCompile(`^(MariaDB Server|MySQL_Server_.*_Auto_Generated_.*|TRAEFIK DEFAULT CERT|Kubernetes Ingress Controller Fake Certificate)$`)
	// generatedFiles are made by the packages of Debian and of the RHEL family.
	generatedFiles = []string{"/etc/ssl/certs/ssl-cert-snakeoil.pem", "/etc/dovecot/private/dovecot.pem", "/etc/dovecot/dovecot.pem",
		"/etc/pki/tls/certs/localhost.crt", "/etc/pki/tls/certs/postfix.pem", "/etc/pki/dovecot/certs/dovecot.pem", "/etc/pki/cyrus-imapd/cyrus-imapd.pem"}
)

// IsGenerated reports whether a package or a server has made a certificate for itself, so that no client trusts it. An operator
// may have put a real one into a package's file.
func (h *Host) IsGenerated(c *x509.Certificate) bool {
	if generatedName.MatchString(c.Subject.CommonName) {
		return true
	}
	ownIssuer := slices.Equal(c.RawIssuer, c.RawSubject) || slices.Contains(c.Issuer.Organization, "Unspecified")
	return ownIssuer && slices.ContainsFunc(generatedFiles, func(file string) bool { return c.Equal((&audit{Host: h}).certificateIn(file)) })
}
