package resources

import (
	"reflect"
	"testing"

	"example.org/classicha.git/heartbeatd/wire/message"
)

func TestStringFields(t *testing.T) {
	m := message.New("t", "status", "st", "dead")
	m.SetBin("srcuuid", []byte("0123456789abcdef"))
	m.Add("st", "up")
	want := [][2]string{{"t", "status"}, {"st", "dead"}, {"st", "up"}}
	if got := stringFields(m); !reflect.DeepEqual(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}
