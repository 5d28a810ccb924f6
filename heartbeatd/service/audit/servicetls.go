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
	Names []string        // A web server or a proxy has a certificate for each of these.
}

// maxNames bounds TLSSettings.Names. The certificates that expire first count.
const maxNames = 15

var (
	listenLine  = regexp.MustCompile(`(?i)^\s*(?:listen|bind)\s+(?:\S*:)?(\d+)(\s.*|)$`)
	virtualHost = regexp.MustCompile(`(?is)<VirtualHost\s+\S*:(\d+)[^>]*>(.*?)</VirtualHost>`)
	engineIsOn  = regexp.MustCompile(`(?im)^\s*SSLEngine\s+on`)
)

// TLS reads the configuration of the service.
func (i Instance) TLS() TLSSettings {
	a, s, t := i.audit, i.service, TLSSettings{Ports: map[uint16]bool{}}
	switch {
	case s.is("redis"):
		conf, _ := a.redisSettings(s)
		t.set(conf.values["tls-port"].value, true)
		return t
	case s.is("nginx"), s.is("apache"):
		base, file := a.webFile(s)
		_ = a.load(&settings{}, file, func(text string, _ func(name, value string), include func(pattern string)) { // What cannot be read names no port.
			t.addPorts(text, s.is("apache"))
			webSyntax(base, webDirective)(text, func(string, string) {}, include)
		})
	case s.is("haproxy"):
		for _, file := range a.configFiles(s.stock.Config) {
			t.addPorts(a.readFor(s, file), false)
		}
	default:
		return t
	}
	for _, c := range a.serviceCertificates(s) {
		if len(c.DNSNames) > 0 && len(t.Names) < maxNames {
			t.Names = append(t.Names, strings.Replace(c.DNSNames[0], "*", "www", 1))
		}
	}
	return t
}

func (t TLSSettings) set(number string, speaks bool) {
	if port, err := strconv.ParseUint(number, 10, 16); err == nil && port > 0 {
		t.Ports[uint16(port)] = speaks
	}
}

// addPorts reads a file of nginx, HAProxy or Apache. A further line for a port need not repeat ssl.
func (t TLSSettings) addPorts(text string, apache bool) {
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
			t.set(m[1], false)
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
