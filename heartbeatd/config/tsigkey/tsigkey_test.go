package tsigkey

import (
	"fmt"
	"strings"
	"testing"
)

const (
	secret    = "//8xMjM0NTY3ODkwYWJjZGVmZ2hpamtsbW5vcHFyc3Q="
	generated = "key \"Cluster.example\" {\n\talgorithm hmac-sha256;\n\tsecret \"" + secret + "\";\n};\n"
)

func TestParse(t *testing.T) {
	want := Key{Name: "cluster.example.", Algorithm: "hmac-sha256.", Secret: secret}
	for _, text := range []string{
		generated,
		"# one\r\n// two\r\nkey cluster.example. /* three\n*/{secret \"" + secret + "\";ALGORITHM \"HMAC-SHA256\";};",
	} {
		if got, err := Parse([]byte(text)); got != want || err != nil {
			t.Errorf("%q: got %+v, %v; want %+v", text, got, err, want)
		}
	}
}

func TestErrorsDoNotQuoteTheSecret(t *testing.T) {
	for text, want := range map[string]string{
		"":                    "exactly one statement",
		secret:                "exactly one statement",
		generated + generated: "exactly one statement",
		strings.Replace(generated, "algorithm", "secret", 1):          "exactly one statement",
		strings.Replace(generated, "hmac-sha256", "hmac-md5", 1):      "the algorithm is not one of",
		strings.Replace(generated, "hmac-sha256", `"`+secret+`"`, 1):  "the algorithm is not one of",
		strings.Replace(generated, "Cluster.example", secret, 1):      "not a valid DNS name",
		strings.Replace(generated, secret, secret[:len(secret)-2], 1): "not valid Base64",
	} {
		if _, err := Parse([]byte(text)); err == nil || !strings.Contains(err.Error(), want) || strings.Contains(err.Error(), secret[4:20]) {
			t.Errorf("%q: got %v, want %q without the secret", text, err, want)
		}
	}
}

func FuzzParse(f *testing.F) {
	for _, text := range []string{generated, `key a{algorithm hmac-sha1;secret "";};`, `key "`, "/*"} {
		f.Add(text)
	}
	f.Fuzz(func(t *testing.T, text string) {
		key, err := Parse([]byte(text))
		if err != nil {
			return
		}
		printed := fmt.Sprintf("key %q { algorithm %s; secret %q; };", key.Name, strings.TrimSuffix(key.Algorithm, "."), key.Secret)
		if again, err := Parse([]byte(printed)); again != key || err != nil {
			t.Errorf("%q gives %+v, and printed and read again %+v, %v", text, key, again, err)
		}
	})
}
