package s3

import (
	"errors"
	"fmt"
	"strings"

	"example.org/classicha.git/heartbeatd/config/secretfile"
	"example.org/classicha.git/internal/filetext"
)

type credentials struct{ id, key, token string }

func readSecrets(path string) (credentials, error) {
	data, err := secretfile.Read(path)
	if err != nil {
		return credentials{}, fmt.Errorf("the credentials cannot be read: %w", err)
	}
	c, err := parseSecrets(data)
	if err != nil {
		return c, fmt.Errorf("%s: %w; write the two lines aws_access_key_id = ID and aws_secret_access_key = KEY", path, err)
	}
	return c, nil
}

// parseSecrets reads one profile of an AWS credentials file, or the same names as shell variables. Its errors quote nothing.
func parseSecrets(data []byte) (c credentials, err error) {
	fields := map[string]*string{"aws_access_key_id": &c.id, "aws_secret_access_key": &c.key, "aws_session_token": &c.token}
	for _, line := range filetext.Read(data, filetext.Words).Lines {
		text := strings.TrimPrefix(strings.TrimSpace(line.Text), "export ")
		name, value, _ := strings.Cut(text, "=")
		field := fields[strings.ToLower(strings.TrimSpace(name))]
		if value = strings.TrimSpace(value); len(value) > 1 && strings.ContainsRune(`"'`, rune(value[0])) && value[0] == value[len(value)-1] {
			value = value[1 : len(value)-1]
		}
		switch {
		case field == nil: // This is a comment, the name of the profile, or a setting for another program.
		case *field != "":
			return c, fmt.Errorf("line %d repeats a name, but the file may have only one profile", line.Num)
		case strings.ContainsFunc(value, func(r rune) bool { return r <= ' ' || r > '~' }):
			return c, fmt.Errorf("the value in line %d has a space or a character that is not ASCII", line.Num)
		default:
			*field = value
		}
	}
	if c.id == "" || c.key == "" {
		return c, errors.New("the access key or its secret is missing")
	}
	return c, nil
}
