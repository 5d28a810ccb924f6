package config

import (
	"strings"
	"testing"
)

const bucketLine = "s3://example-ha/Shop endpoint=https://s3.example.org secrets=/etc/ha.d/key"

func TestSpellingsOfBucket(t *testing.T) {
	for _, text := range []string{bucketLine, "S3://example-ha/Shop/  Secrets=/etc/ha.d//key endpoint=S3.Example.org:443/"} {
		e, found := ParseExt(ExtName, []byte("witness "+text+"\nno_quorum freeze\n"))
		if want := "no_quorum freeze\nwitness " + bucketLine + "\n"; len(found) > 0 || e.Quorum.String() != want {
			t.Errorf("%s: got %q, %v", text, e.Quorum.String(), found)
		}
		if got := e.Quorum.WitnessAddr() + " " + e.Quorum.WitnessHost(); got != "https://s3.example.org/example-ha/Shop s3.example.org" {
			t.Errorf("%s: the address and the host are %s", text, got)
		}
	}
}

func TestBadBucketQuotesNoValue(t *testing.T) {
	for text, want := range map[string]string{
		"s3://example-ha":                      "needs endpoint= and secrets=",
		"s3://id:hunter2@example-ha":           "prefix is not valid",
		"s3://example-ha/../other":             "prefix is not valid",
		"s3://ha endpoint=https://a:hunter2@b": "endpoint= is not valid",
		"s3://ha endpoint=https://b/ha":        "without a bucket",
		"s3://ha endpoint=b:99999":             "endpoint= is not valid",
		"s3://ha secrets=hunter2":              "absolute path",
		bucketLine + " key=hunter2":            "put the credentials into that file",
		bucketLine + " secrets=/hunter2":       "given twice",
		bucketLine + "\nwitness hunter2":       "special character",
	} {
		if _, err := BucketWords(text); err == nil || !strings.Contains(err.Error(), want) || strings.Contains(err.Error(), "hunter2") {
			t.Errorf("%q: got %v, want %q", text, err, want)
		}
	}
}

func FuzzBucketWords(f *testing.F) {
	f.Add(bucketLine + " region=eu-1")
	f.Add("s3://ha endpoint=http://[2001:db8::1]:9000 secrets=/a")
	f.Fuzz(func(t *testing.T, text string) {
		if line, err := BucketWords(text); err == nil {
			if e, found := ParseExt(ExtName, []byte("witness "+line+"\n")); found.Refused() || strings.Join(e.Quorum.Bucket.words(), " ") != line {
				t.Errorf("%q is read as %+v, %v", line, e.Quorum.Bucket, found)
			}
		}
	})
}
