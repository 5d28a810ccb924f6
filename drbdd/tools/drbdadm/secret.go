package drbdadm

import (
	"os"
	"os/exec"
	"slices"
	"strings"

	"example.org/classicha.git/drbdd/control"
)

const secretOption = "--shared-secret"

// replaceSecret returns a command line with another value in place of the shared secret, and the secret if there was one.
func replaceSecret(argv []string, with string) (replaced []string, secret string) {
	replaced = slices.Clone(argv)
	for i, arg := range argv {
		if value, ok := strings.CutPrefix(arg, secretOption+"="); ok && value != "" {
			replaced[i], secret = secretOption+"="+with, value
		}
	}
	return replaced, secret
}

// withSecretInEnv moves the shared secret from the command line to the environment. Only our own drbdsetup looks for it
// there, so the call of any other program stays as it is.
func withSecretInEnv(c Call) Call {
	argv, secret := replaceSecret(c.Argv, control.SecretFromEnv)
	if secret != "" && isOwnProgram(c.Argv[0]) {
		c.Argv, c.Env = argv, append(slices.Clone(c.Env), control.SecretEnv+"="+secret)
	}
	return c
}

func isOwnProgram(name string) bool {
	path, err := exec.LookPath(name)
	if err != nil {
		return false
	}
	program, err := os.Stat(path)
	if err != nil {
		return false
	}
	self, err := os.Stat("/proc/self/exe")
	return err == nil && os.SameFile(program, self)
}
