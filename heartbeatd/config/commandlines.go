package config

import "strings"

// hasCommand reports whether a directive of haext.cf may end in a command or in paths, in which quotes protect a #.
func hasCommand(directive string) bool {
	return strings.EqualFold(directive, "monitor") || strings.EqualFold(directive, "alert") || strings.EqualFold(directive, "announce") ||
		strings.EqualFold(directive, "backup") || hasPaths(directive)
}

// commandCommentStart returns the offset of the first # that is not between quotes of the command, or len(line).
func commandCommentStart(line string) int {
	inCommand := false
	for i := 0; i < len(line); i++ {
		switch c := line[i]; {
		case c == '#':
			return i
		case !inCommand:
			inCommand = i > 0 && isBlank(line[i-1]) && isProgram(line[i:])
			if inCommand {
				i-- // The program's name may begin with a quote.
			}
		case c == '"' || c == '\'':
			i += strings.IndexByte(line[i+1:], c) + 1
		}
	}
	return len(line)
}

// cutCommand warns about a # inside a word of such a directive. It is usually part of a password, which is not shown.
func cutCommand(directive, line string, at func(token) Pos) Findings {
	i := CommentStart(line)
	if !hasCommand(directive) || i == len(line) || isBlank(line[i-1]) {
		return nil
	}
	remedy := "put the argument of a program in quotes, write %23 in a URL, or write a space before a comment"
	if hasPaths(directive) {
		remedy = "put the path in quotes, or write a space before a comment"
	}
	return Findings{{Level: Warn, Stage: StageExt, Pos: at(token{col: i + 1}),
		Text:   directive + ": the # inside a word starts a comment, so the rest of the line is ignored",
		Remedy: remedy}}
}
