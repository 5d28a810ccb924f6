package filetext

// Place is a position between two bytes of a Line's Text. The zero value is the end of the file.
type Place struct {
	Line   int // This counts from 1.
	Offset int
}

// Statement is a part of a file as its parser has read it.
type Statement struct {
	Words      []string // The keyword comes first, with its forgiven mistakes corrected.
	Begin, End Place    // End is after the last word, semicolon or brace.

	Col     int          // In drbd.conf, this is the column at which messages place Begin.
	Section bool         // In drbd.conf, this is set if braces follow the words.
	Body    []*Statement // These statements are between the braces.
}
