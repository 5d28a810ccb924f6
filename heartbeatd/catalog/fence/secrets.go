package fence

import (
	"fmt"
	"slices"

	"example.org/classicha.git/internal/redact"
)

// SecretsFile is the parameter of an agent that names a file with further parameters, so that ha.cf needs no password.
const SecretsFile = "secrets_file"

// WithSecrets returns the device with the parameters of that file. It is read for each use, so a new password needs no reload.
func (d Device) WithSecrets(read func(path string) ([]byte, error)) (Device, error) {
	path := d.param(SecretsFile)
	if path == "" || !Agent(d.Type) {
		return d, nil
	}
	text, err := read(path)
	if err != nil {
		return d, fmt.Errorf("%s: %w; restore the file, or copy it from the peer", SecretsFile, err)
	}
	params, line, err := ReadFile(d.Type, nil, string(text))
	if err != nil {
		return d, fmt.Errorf("%s:%d: %w", path, max(line, 1), err)
	}
	d.Params = append(slices.DeleteFunc(slices.Clone(d.Params), func(p Param) bool { return p.Name == SecretsFile }), params...)
	return d, nil
}

// Secrets returns the passwords and keys among the device's parameters.
func (d Device) Secrets() (secrets []string) {
	for _, p := range d.Params {
		secrets = append(secrets, redact.Values(p.Name, p.Value)...)
	}
	return secrets
}
