// Package redact removes secrets from text before it is logged, shown or sent.
//
// Text recognises a secret by its context: the value of a parameter whose name says so (password=, api_key=, --token),
// the password of a URL, or an HTTP credential. A Set also knows the secrets of one configuration. It finds them without
// any context, for example in the output of a script, and gives each resource a public name that is unique.
//
// Text without a secret is returned unchanged, and redacting twice changes nothing more. The package is pure.
package redact

// Mark stands in place of a secret. A shell needs no quotes for it, so a redacted name can be typed in a command.
const Mark = "REDACTED"
