package daemon

import (
	"encoding/json"
	"reflect"
	"strings"
	"testing"

	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/internal/redact"
)

// fill puts text into every string that v can hold.
func fill(v reflect.Value, text string) {
	switch v.Kind() {
	case reflect.String:
		v.SetString(text)
	case reflect.Struct:
		for i := range v.NumField() {
			if v.Field(i).CanSet() {
				fill(v.Field(i), text)
			}
		}
	case reflect.Slice:
		v.Set(reflect.MakeSlice(v.Type(), 1, 1))
		fill(v.Index(0), text)
	case reflect.Pointer:
		v.Set(reflect.New(v.Type().Elem()))
		fill(v.Elem(), text)
	case reflect.Map:
		key, value := reflect.New(v.Type().Key()).Elem(), reflect.New(v.Type().Elem()).Elem()
		fill(key, text)
		fill(value, text)
		v.Set(reflect.MakeMap(v.Type()))
		v.SetMapIndex(key, value)
	}
}

func TestEveryStringOfTheViewIsRedacted(t *testing.T) {
	var v cluster.View
	fill(reflect.ValueOf(&v).Elem(), "Svc::password=one \x1b[2Jhunter22\n")
	before, _ := json.Marshal(v)
	shown, err := json.Marshal(public(redact.New(nil, []string{"hunter22"}), v))
	if err != nil {
		t.Fatal(err)
	}
	if want := strings.ReplaceAll(string(before), `one \u001b[2Jhunter22\n`, "REDACTED REDACTED "); string(shown) != want || want == string(before) {
		t.Errorf("got  %s\nwant %s", shown, want)
	}
	if after, _ := json.Marshal(v); string(after) != string(before) {
		t.Errorf("the original, which the core still uses, was changed: %s", after)
	}
}

func TestOutputIsCleanedWhereItEntersTheCore(t *testing.T) {
	secrets := redact.New(nil, []string{"swordfish"})
	const said, want = "\x1b[31mswordfish\x1b[0m is wrong|t=1\nOK", "REDACTED is wrong/t=1 OK"
	if got := cleanEvent(secrets, cluster.JobDone{Reason: said}).(cluster.JobDone).Reason; got != want {
		t.Errorf("script: got %q, want %q", got, want)
	}
	if got := cleanEvent(secrets, cluster.Answered{Reason: said}).(cluster.Answered).Reason; got != want {
		t.Errorf("check: got %q, want %q", got, want)
	}
}
