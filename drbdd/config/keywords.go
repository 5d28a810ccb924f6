package config

import "maps"

// keywordNumbers maps every reserved word of drbdadm 8.4 to the number that drbd-utils 9.22 prints
// for it in "(TK n)".
var keywordNumbers = func() map[string]int {
	numbers := maps.Clone(grammarTokens)
	for _, d := range Options {
		// The options of the section global have a number each, and a name that the section proxy
		// shares with the section net belongs to the class of the net option.
		if _, known := numbers[d.Name]; !known {
			numbers[d.Name] = tokenClass(d) | tokenGroup(d.Name)
		}
	}
	for _, old := range OldWords {
		if _, known := numbers[old.Name]; known || !old.Accepted {
			continue
		}
		class := tokenClass(Lookup(old.To, old.ToName))
		if old.Invert {
			class++ // The class of the no-... flags follows that of the section's flags.
		}
		numbers[old.Name] = class | tokenGroup(old.Name)
	}
	for _, name := range droppedOptions {
		numbers[name] = droppedToken
	}
	return numbers
}()

// tokenClasses has the token numbers that the options of a section share: one for those that take
// yes or no, and one for those that take another value.
var tokenClasses = map[Section]struct{ flag, value int }{
	SectionDisk:     {flag: 284, value: 286},
	SectionNet:      {flag: 287, value: 289},
	SectionStartup:  {flag: 292, value: 293},
	SectionHandlers: {value: 295},
	SectionProxy:    {value: 306},
	SectionOptions:  {value: 326},
}

const (
	droppedToken = 321
	// drbd-utils adds these bits to the class of a word that is also valid in the section syncer or proxy.
	syncerGroup = 0x2000
	proxyGroup  = 0x3000
)

func tokenClass(d *OptionDef) int {
	if d.Type == Bool {
		return tokenClasses[d.Section].flag
	}
	return tokenClasses[d.Section].value
}

func tokenGroup(name string) int {
	switch {
	case Lookup(SectionProxy, name) != nil:
		return proxyGroup
	case LookupOld(SectionSyncer, name) != nil:
		return syncerGroup
	}
	return 0
}

// grammarTokens are the reserved words whose number does not follow from a row of the option tables.
var grammarTokens = map[string]int{
	"global":                  258,
	"resource":                259,
	"on":                      260,
	"stacked-on-top-of":       261,
	"ignore-on":               262,
	"net":                     263,
	"disk":                    264,
	"skip":                    265,
	"syncer":                  266,
	"startup":                 267,
	"disable-ip-verification": 268,
	"dialog-refresh":          269,
	"handlers":                271,
	"common":                  272,
	"address":                 273,
	"alternate-link-address":  274,
	"device":                  275,
	"minor":                   276,
	"meta-disk":               277,
	"flexible-meta-disk":      278,
	"minor-count":             279,
	"become-primary-on":       294,
	"stacked-timeouts":        294,
	"usage-count":             296,
	"ask":                     297,
	"yes":                     298,
	"no":                      299,
	"_this_host":              300,
	"_remote_host":            301,
	"proxy":                   302,
	"inside":                  303,
	"outside":                 304,
	"plugin":                  307,
	"sci":                     311,
	"sdp":                     312,
	"ssocks":                  313,
	"ipv4":                    314,
	"ipv6":                    315,
	"discard-my-data":         317,
	"include":                 318,
	"floating":                320,
	"volume":                  322,
	"cmd-timeout-short":       323,
	"cmd-timeout-medium":      324,
	"cmd-timeout-long":        325,
	"options":                 327,
	"udev-always-use-vnr":     328,
}
