package files

// Memo remembers the results of the parsers. Only a machine that notices each change of its Env can be one. The twin in
// package hosttest is, because its tests parse the same texts thousands of times. Callers never change a parsed result.
type Memo interface {
	// Parsed returns what parse returns, or has returned for the same question and texts.
	Parsed(question string, texts Set, parse func() (any, error)) (any, error)
}

func parsed[T any](env Env, question string, texts Set, parse func() (T, error)) (T, error) {
	if env.Memo == nil {
		return parse()
	}
	value, err := env.Memo.Parsed(env.Dir+" "+question, texts, func() (any, error) { return parse() })
	return value.(T), err
}
