package fence

import "example.org/classicha.git/internal/redact"

// Secrets returns the passwords and keys among the device's parameters.
func (d Device) Secrets() (secrets []string) {
	for _, p := range d.Params {
		secrets = append(secrets, redact.Values(p.Name, p.Value)...)
	}
	return secrets
}
