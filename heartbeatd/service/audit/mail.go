package audit

import (
	"cmp"
	"errors"
	"maps"
	"path"
	"regexp"
	"slices"
	"strings"
)

// cyrusPath matches the settings of imapd.conf that name data. The other databases are caches.
var cyrusPath = regexp.MustCompile(`^(sievedir|.*partition-.*|(mboxlist|annotation|quota|userdeny)_db_path)$`)

func (a *audit) cyrusSettings(s service) (conf settings, err error) {
	err = a.load(&conf, cmp.Or(s.unit.option("-C"), "/etc/imapd.conf"), parseCyrus)
	return conf, err
}

// cyrus returns the databases, mail partitions and Sieve scripts of Cyrus.
func (a *audit) cyrus(s service) ([]location, error) {
	conf, err := a.cyrusSettings(s)
	if err != nil {
		return nil, err
	}
	list := []location{conf.location("configdirectory")}
	for _, name := range slices.Sorted(maps.Keys(conf.values)) {
		l := conf.location(name)
		if !cyrusPath.MatchString(name) || !path.IsAbs(l.dir) { // It may begin with {configdirectory}.
			continue
		}
		if strings.HasSuffix(name, "_db_path") && !a.exists(l.dir+"/quota") {
			l.dir = path.Dir(l.dir)
		}
		// Search indexes can be rebuilt, and Debian defines a partition for news that few servers use.
		l.optional = strings.Contains(name, "searchpartition") || name == "partition-news"
		list = append(list, l)
	}
	return list, nil
}

func parseCyrus(text string, set func(name, value string), include func(pattern string)) {
	for line := range strings.Lines(strings.ReplaceAll(text, "\\\n", "")) {
		switch name, value, ok := strings.Cut(strings.TrimSpace(line), ":"); {
		case !ok || strings.HasPrefix(name, "#"):
		case name == "@include":
			include(strings.TrimSpace(value))
		default:
			set(strings.ToLower(name), strings.TrimSpace(value))
		}
	}
}

// dovecot returns the mailboxes and Sieve scripts of Dovecot.
func (a *audit) dovecot(s service) ([]location, error) {
	args := []string{"-n"}
	if file := s.unit.option("-c"); file != "" {
		args = append(args, "-c", file)
	}
	text, err := a.ask("doveconf", args...)
	if err != nil {
		return nil, err
	}
	d := parseDovecot(text)
	if !d.located { // Dovecot then looks in the usual places.
		d.add("/var/mail", "the default location")
		d.add("~", "the default location")
	}
	if d.inHome == "" {
		return d.list, nil
	}
	if d.unixUsers {
		d.homes = append(d.homes, a.homeParents()...)
	}
	slices.Sort(d.homes)
	for _, dir := range slices.Compact(d.homes) {
		d.list = append(d.list, location{dir: dir, source: "the home directories, because of " + d.inHome, guide: homeGuide})
	}
	if len(d.homes) == 0 {
		err = errors.New("mail is in the home directories, which only its user database knows")
	}
	return d.list, err
}

// dovecotPaths is what the output of doveconf -n says about the places of mail.
type dovecotPaths struct {
	list      []location
	homes     []string
	inHome    string // the first setting that puts data into the home directories
	located   bool   // the place of the mailboxes is set
	unixUsers bool   // /etc/passwd is a user database
}

var (
	dovecotPath = regexp.MustCompile(`^(mail_location|location|sieve|sieve_dir|mail_attachment_dir|mail_(inbox_|index_|index_private_|control_|alt_|ext_attachment_)?path)$`)
	dovecotHome = regexp.MustCompile(`^(~|%%?h|%\{(owner_)?home)`)
	// dovecotField matches a variable or a character, up to a separator in a location such as mbox:~/mail:INBOX=/var/mail/%u.
	dovecotField = regexp.MustCompile(`(%\{[^}]*\}|[^:;])+`)
)

func (d *dovecotPaths) add(value, source string) {
	for _, field := range dovecotField.FindAllString(value, -1) {
		key, dir, named := strings.Cut(field, "=")
		if !named {
			dir = field
		}
		switch {
		case key == "VOLATILEDIR", key == "INDEXCACHE":
		case dovecotHome.MatchString(dir):
			d.inHome = cmp.Or(d.inHome, source)
		case path.IsAbs(dir):
			// The indexes of mbox and Maildir can be rebuilt.
			rebuilt := key == "INDEX" && !strings.Contains(value, "dbox:")
			d.list = append(d.list, location{dir: fixedPart(dir), source: source, optional: rebuilt})
		}
	}
}

// parseDovecot reads the output of doveconf -n of Dovecot 2.3 or 2.4.
func parseDovecot(text string) (d dovecotPaths) {
	section := ""
	for line := range strings.Lines(text) {
		if !strings.HasPrefix(line, " ") {
			section = line
		}
		name, value, _ := strings.Cut(strings.TrimSpace(line), " = ")
		value = strings.Trim(value, `"`)
		userdb := strings.HasPrefix(section, "userdb")
		switch {
		case name == "userdb passwd {", userdb && name == "driver" && value == "passwd":
			d.unixUsers = true
		case name == "mail_home", userdb && strings.TrimSuffix(name, ":default") == "home":
			d.homes = append(d.homes, fixedPart(value))
		case dovecotPath.MatchString(name), name == "path" && strings.HasPrefix(section, "sieve_script personal"):
			d.located = d.located || value != "" && (name == "mail_location" || name == "mail_path" || strings.HasPrefix(section, "namespace inbox"))
			d.add(value, name+" in the output of doveconf")
		case userdb:
			d.homes = append(d.homes, fixedPart(lastWithPrefix(strings.Fields(value), "home=")))
			d.add(lastWithPrefix(strings.Fields(value), "mail="), "userdb in the output of doveconf")
		}
	}
	d.homes = slices.DeleteFunc(d.homes, func(dir string) bool { return !path.IsAbs(dir) })
	return d
}
