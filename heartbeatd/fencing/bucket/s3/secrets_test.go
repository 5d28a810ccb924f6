package s3

import (
	"strings"
	"testing"
)

var spellings = []string{
	"aws_access_key_id = ID\naws_secret_access_key = a/b+c=\n",
	"\ufeff[default]\r\n# a comment\r\naws_access_key_id=ID\r\nregion = eu\r\naws_secret_access_key=a/b+c=",
	"export AWS_ACCESS_KEY_ID='ID'\nexport AWS_SECRET_ACCESS_KEY=\"a/b+c=\"\n",
}

func TestSpellingsOfSecrets(t *testing.T) {
	for _, text := range spellings {
		if got, err := parseSecrets([]byte(text)); err != nil || got != (credentials{id: "ID", key: "a/b+c="}) {
			t.Errorf("%q: got %v, %v", text, got, err)
		}
	}
}

func TestErrorsQuoteNoSecret(t *testing.T) {
	for text, want := range map[string]string{
		"ID:hunter2\n": "is missing",
		"aws_access_key_id=hunter2\naws_access_key_id=hunter2\n": "line 2 repeats",
		"aws_secret_access_key=hunter2 # old\n":                  "line 1 has a space",
	} {
		if _, err := parseSecrets([]byte(text)); err == nil || !strings.Contains(err.Error(), want) || strings.Contains(err.Error(), "hunter2") {
			t.Errorf("%q: got %v, want %q", text, err, want)
		}
	}
}

func FuzzSecrets(f *testing.F) {
	for _, text := range spellings {
		f.Add([]byte(text))
	}
	f.Fuzz(func(t *testing.T, data []byte) {
		if c, err := parseSecrets(data); err == nil && (c.id == "" || c.key == "" || strings.ContainsAny(c.id+c.token, " \r\n")) {
			t.Errorf("%q is accepted as %q", data, c)
		}
	})
}

func FuzzRefusal(f *testing.F) {
	f.Add(403, []byte("<Error><Code>AccessDenied</Code></Error>"))
	f.Fuzz(func(t *testing.T, status int, body []byte) {
		if text := new(Store).refusal(status, body).Error(); len(text) > 250 || strings.ContainsAny(text, "\n\x1b") {
			t.Errorf("%q is not one short line", text)
		}
	})
}
