package getopt

import "testing"

// TestTable: one row is parsed and explained.
func TestTable(t *testing.T) {
	table := Table{
		{Letter: 'C', Name: "config", Value: "DIR", Help: "look in DIR,\nand nowhere else"}, {Letter: 'j', Help: "JSON"}, {Letter: 'n', Value: "N", Help: "so often"},
		{Name: "old", Hidden: true, Help: "not told of"}, {Name: "colour", Value: "WHEN", May: true},
	}
	if got, want := table.Help(20), "  -C, --config=DIR  look in DIR,\n                    and nowhere else\n  -j                JSON\n  -n N              so often\n"; got != want {
		t.Errorf("help:\n%q, want\n%q", got, want)
	}
	p := table.Parse("x", []string{"-jC", "a", "--old", "--colour", "b", "--colour=c", "-n1"})
	got := ""
	for o, ok := p.Next(); ok; o, ok = p.Next() {
		if o.Err != nil {
			t.Error(o.Err)
		}
		got += o.Word + ":" + o.Arg + " "
	}
	if want := "-jC: -jC:a --old: --colour: --colour=c:c -n1:1 "; got != want || len(p.Operands()) != 1 {
		t.Errorf("%q %q, want %q", got, p.Operands(), want)
	}
}

func TestHelpOfALongOption(t *testing.T) {
	if got, want := (Table{{Name: "long", Value: "X", Help: "text"}}).Help(14), "      --long=X\n              text\n"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}
