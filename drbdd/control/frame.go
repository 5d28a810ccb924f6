package control

import (
	"bufio"
	"encoding/json"
	"errors"
	"fmt"

	"example.org/classicha.git/internal/unixsock"
)

// A line is at most this long, in bytes with the newline. What a user can put
// into one command fits into the first; the second has room for the state of some
// thousand volumes.
const (
	maxRequest = 64 << 10
	maxAnswer  = 16 << 20
)

// readRequest reads the one request of a connection.
func readRequest(r *bufio.Reader) (Request, error) {
	req := Request{Minor: -1}
	if err := readJSON(r, maxRequest, "a request", &req); err != nil {
		return req, err
	}
	if req.Cmd == "" {
		return req, errors.New("invalid request: the command is missing")
	}
	return req, nil
}

// readAnswer reads one answer.
func readAnswer(r *bufio.Reader) (Answer, error) {
	var a Answer
	err := readJSON(r, maxAnswer, "an answer", &a)
	return a, err
}

// readJSON reads one line into v; what says what it should be.
func readJSON(r *bufio.Reader, limit int, what string, v any) error {
	line, err := unixsock.ReadLine(r, limit)
	if err != nil {
		return err
	}
	if err := json.Unmarshal(line, v); err != nil {
		return fmt.Errorf("not %s: %w", what, err)
	}
	return nil
}

// appendLine makes a line of a request or an answer.
func appendLine(v any) ([]byte, error) {
	b, err := json.Marshal(v)
	if err != nil {
		return nil, err
	}
	return append(b, '\n'), nil
}
