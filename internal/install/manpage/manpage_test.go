package manpage

import (
	"slices"
	"strings"
	"testing"
	"testing/fstest"
)

const example = `# drbd.x(5)

## NAME

drbd.x, other - an example

## OPTIONS

* '-x FILE'\
  See [hb(8)](hb.8.md#files) and [the guide](../../how-to/nfs.md#mount).\
  Example: 'a -x'

  '''text
  one
    two
  .three
  '''

* A plain item.

'''text
  indented
'''
`

func TestPage(t *testing.T) {
	pages, err := All(fstest.MapFS{
		Dir + "/README.md":   {},
		Dir + "/drbd.x.5.md": {Data: []byte(strings.ReplaceAll(example, "'", "`"))},
	})
	if err != nil || len(pages) != 1 {
		t.Fatalf("%v, %v", pages, err)
	}
	p := pages[0]
	if !slices.Equal(p.Aliases(), []string{"other"}) || p.Link() != ".so man5/drbd.x.5\n" {
		t.Errorf("the aliases %q have the text %q", p.Aliases(), p.Link())
	}
	for _, want := range []string{
		`.TH DRBD.X 5 "" drbdd `,
		".SH NAME\ndrbd.x, other \\- an example\n",
		".TP\n\\fB\\-x FILE\\fR\nSee \\fBhb(8)\\fR and \\fB/usr/share/doc/drbdd/how\\-to/nfs.md\\fR\\&.\n.br\nExample: ",
		".EX\none\n  two\n\\&.three\n.EE\n",
		".EE\n\n.IP \\(bu 2\nA plain item.\n",
		".PP\n.EX\n  indented\n.EE\n",
	} {
		if !strings.Contains(p.Roff(), want) {
			t.Errorf("the page lacks %q:\n%s", want, p.Roff())
		}
	}
}
