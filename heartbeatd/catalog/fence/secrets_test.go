package fence

import (
	"os"
	"slices"
	"strings"
	"testing"
)

func TestSecretsComeFromTheirFile(t *testing.T) {
	path := t.TempDir() + "/fence-a.secret"
	d := Device{Type: "fence_ipmilan", Params: []Param{{"ip", "bmc"}, {SecretsFile, path}}}
	if _, err := d.WithSecrets(os.ReadFile); err == nil {
		t.Error("a missing file is accepted")
	}
	for text, want := range map[string]string{"password=a b\r\n": "a b", "\ufeff# BMC\npassword=\"a #b\"": "a #b", "hidden\n": "", "": ""} {
		if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		got, err := d.WithSecrets(os.ReadFile)
		if want == "" && (err == nil || strings.Contains(err.Error(), "hidden")) || want != "" && !slices.Equal(got.Params, []Param{{"ip", "bmc"}, {"password", want}}) {
			t.Errorf("%q gives %v and %v", text, got.Params, err)
		}
	}
}
