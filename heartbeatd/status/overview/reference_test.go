package overview

import (
	"cmp"
	"fmt"
	"os"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/tests/kit/testkit"
)

const jsonIntro = `<!-- "make docs" generates this page. -->
# JSON members

These are the objects of the two JSON outputs. A member with a question mark can be absent. [hb-status(8)](man/hb-status.8.md) and [hb-mon(8)](man/hb-mon.8.md#json) explain the values.
`

func TestGeneratedJSONReference(t *testing.T) {
	const head = "\n## %s\n\n| object | members |\n|---|---|\n%s"
	testkit.Generated(t, "../../../docs/reference/json.md", jsonIntro+
		fmt.Sprintf(head, "hb status -j", objects("", reflect.TypeFor[Status](), nil))+
		fmt.Sprintf(head, "hb mon -j", objects("", reflect.TypeFor[cluster.View](), nil)))
}

// objects returns a table row for a struct, and for each struct below it.
func objects(path string, typ reflect.Type, above []reflect.Type) string {
	if slices.Contains(above, typ) {
		return "| `" + path + "` | the same as its parent |\n"
	}
	var members, below []string
	for _, f := range reflect.VisibleFields(typ) {
		name, options, _ := strings.Cut(f.Tag.Get("json"), ",")
		if name == "-" || !f.IsExported() || f.Anonymous && name == "" {
			continue
		}
		name = cmp.Or(name, f.Name)
		inner := f.Type
		for slices.Contains([]reflect.Kind{reflect.Pointer, reflect.Slice, reflect.Map}, inner.Kind()) {
			name += map[reflect.Kind]string{reflect.Slice: "[]", reflect.Map: ".*"}[inner.Kind()]
			inner = inner.Elem()
		}
		if inner.Kind() == reflect.Struct && inner != reflect.TypeFor[time.Time]() {
			below = append(below, objects(path+"."+name, inner, append(slices.Clip(above), typ)))
		}
		if strings.Contains(options, "omit") {
			name += "?"
		}
		members = append(members, "`"+name+"`")
	}
	return "| `" + cmp.Or(path, ".") + "` | " + strings.Join(members, ", ") + " |\n" + strings.Join(below, "")
}

func TestReadmeShowsARealStatus(t *testing.T) {
	readme, _ := os.ReadFile("../../../README.md")
	recorded, _ := os.ReadFile("terminal/testdata/status")
	_, shown, _ := strings.Cut(string(readme), "```text\n")
	if shown, _, _ = strings.Cut(shown, "```"); shown == "" || !strings.Contains(string(recorded), shown) {
		t.Errorf("hb does not print this:\n%s", shown)
	}
}
