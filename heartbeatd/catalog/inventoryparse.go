package catalog

import "strings"

const spaces = " \t\n\v\f\r"

// parseParameters reads a parameter file as resource.d/OCF does.
func parseParameters(text string) map[string]string {
	params := map[string]string{}
	for line := range strings.Lines(text) {
		line = strings.TrimSuffix(strings.Trim(line, " \t\n"), "\r")
		name, value, ok := strings.Cut(strings.TrimPrefix(strings.TrimPrefix(line, "export "), "OCF_RESKEY_"), "=")
		if ok && name != "" && line[0] != '#' {
			params[name] = parameterValue(value)
		}
	}
	return params
}

// parameterValue is the function conf_value of resource.d/OCF.
func parameterValue(text string) string {
	isQuoted := text != "" && (text[0] == '"' || text[0] == '\'')
	if isQuoted {
		if value, ok := quotedValue(text[:1], text[1:]); ok {
			return value
		}
	}
	for i := 1; i < len(text); i++ {
		if text[i] == '#' && strings.IndexByte(spaces, text[i-1]) >= 0 {
			text = text[:i]
		}
	}
	if text = strings.TrimRight(text, spaces); isQuoted && len(text) > 1 && text[len(text)-1] == text[0] {
		return text[1 : len(text)-1]
	}
	return text
}

// quotedValue returns the text before the closing quote, and whether at most a comment follows that.
func quotedValue(quote, text string) (string, bool) {
	var value strings.Builder
	for {
		part, rest, closed := strings.Cut(text, quote)
		if !closed {
			return "", false
		}
		before, escaped := strings.CutSuffix(part, `\`)
		if !escaped || quote == "'" {
			rest = strings.TrimLeft(rest, spaces+";")
			return value.String() + part, rest == "" || rest[0] == '#'
		}
		value.WriteString(before + quote)
		text = rest
	}
}

var mountSettings = map[string]string{"What": "device", "Type": "fstype", "Options": "options"}

// parseMountUnit adds the settings of a unit file or a drop-in to params. See systemd.syntax(7).
func parseMountUnit(text string, params map[string]string) {
	section, continued := "", []string(nil)
	for line := range strings.Lines(text + "\n\n") {
		if line = strings.TrimSpace(line); line != "" && (line[0] == '#' || line[0] == ';') {
			continue
		}
		line, goesOn := strings.CutSuffix(line, `\`)
		if continued = append(continued, line); goesOn {
			continue
		}
		line, continued = strings.Join(continued, " "), nil
		if strings.HasPrefix(line, "[") {
			section = line
		}
		key, value, ok := strings.Cut(line, "=")
		if name := mountSettings[strings.TrimSpace(key)]; ok && name != "" && section == "[Mount]" {
			params[name] = strings.ReplaceAll(strings.TrimSpace(value), "%%", "%")
		}
	}
}
