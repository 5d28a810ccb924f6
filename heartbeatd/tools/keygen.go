package tools

import (
	"crypto/rand"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strconv"

	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/heartbeatd/fencing/witness"
	"example.org/classicha.git/heartbeatd/node/state"
	"example.org/classicha.git/heartbeatd/wire/message"
	"example.org/classicha.git/internal/getopt"
	"example.org/classicha.git/internal/infile"
)

var keygenOptions = getopt.Table{
	{Letter: 'n', Name: "number", Value: "NUMBER", Help: "key number, 0 to 15 [1]"},
	{Letter: 'w', Name: "witness", Help: "derive a witness's keys from this node's authkeys"},
	{Letter: 'o', Name: "output", Value: "FILE", Help: "write to FILE, readable only by its owner"},
	{Letter: 'f', Name: "force", Help: "overwrite FILE if it exists; its keys are lost"},
	{Letter: 'h', Name: "help", Help: "show this help"},
}

var keygenUsageText = `usage: hb_keygen [-n NUMBER | -w] [-o FILE [-f]]
Generates an authkeys file with a new random secret, or one for the witness, and prints it or writes it to FILE.

` + keygenOptions.Help(24) + `
Exit code: 0 success; 1 a file cannot be read or written; 2 usage error.
`

// Exit codes of hb_keygen.
const (
	keygenDone   = 0
	keygenFailed = 1
)

// secretBytes make a secret as long as the digest of sha1: a longer one signs no better.
const secretBytes = 20

// HbKeygen is hb_keygen. args is without the program's name, and conf is the directory of authkeys. It returns the exit code.
func HbKeygen(args []string, conf string, stdout, stderr io.Writer) int {
	number, file, force, forWitness := 1, "", false, false
	p := keygenOptions.Command("hb_keygen", keygenUsageText, args, stdout, stderr)
	for o := range p.Options {
		switch {
		case o.Short == 'f':
			force = true
		case o.Short == 'w':
			forWitness = true
		case o.Short == 'o' && o.Arg == "":
			return p.Refuse("-o \"\": the file name is empty; use for example -o /etc/ha.d/authkeys")
		case o.Short == 'o':
			file = o.Arg
		case o.Short == 'n':
			n, err := strconv.ParseUint(o.Arg, 10, 8)
			if err != nil || n > message.MaxKeyNum {
				return p.Refuse("-n %q is not a valid key number; use 0 to %d", o.Arg, message.MaxKeyNum)
			}
			number = int(n)
		}
	}
	if p.Done {
		return p.Exit
	}
	if words := p.Operands(); len(words) > 0 {
		return p.Refuse("unexpected argument %q; to write a file, use -o %s", words[0], words[0])
	}
	text := newKeys(number)
	if forWitness {
		var err error
		if text, err = witnessKeys(filepath.Join(conf, config.AuthkeysName), file); err != nil {
			_, _ = fmt.Fprintf(stderr, "hb_keygen: %v\n", err)
			return keygenFailed
		}
	}
	if file == "" {
		return printKeys(text, stdout, stderr)
	}
	if err := writeKeys(file, text, force); err != nil {
		_, _ = fmt.Fprintf(stderr, "hb_keygen: %v\n", err)
		return keygenFailed
	}
	return keygenDone
}

// newKeys is an authkeys with one key.
func newKeys(number int) []byte {
	secret := make([]byte, secretBytes)
	_, _ = rand.Read(secret) // ends the program if the system has no random numbers
	return fmt.Appendf(nil, "auth %d\n%d sha1 %s\n", number, number, hex.EncodeToString(secret))
}

// witnessKeys derives a witness's file from authkeys. output is where it will be written, or "".
func witnessKeys(authkeys, output string) ([]byte, error) {
	source, err := os.Stat(authkeys)
	if err != nil {
		return nil, fmt.Errorf("%w; run this as root on a node of the cluster", err)
	}
	if target, err := os.Stat(output); err == nil && os.SameFile(source, target) {
		return nil, fmt.Errorf("%s has the keys of this node; write those of the witness to another file", output)
	}
	data, err := infile.Read(authkeys, infile.Config)
	if err != nil {
		return nil, fmt.Errorf("%w; run this as root on a node of the cluster", err)
	}
	keys, _ := config.ParseAuthkeys(authkeys, data, source.Mode())
	if keys == nil {
		return nil, fmt.Errorf(`%s has a mistake; "hb check" names it`, authkeys)
	}
	return []byte(witness.KeyFile(keys)), nil
}

func printKeys(text []byte, stdout, stderr io.Writer) int {
	if _, err := stdout.Write(text); err != nil {
		_, _ = fmt.Fprintf(stderr, "hb_keygen: %v\n", err)
		return keygenFailed
	}
	// "hb_keygen >authkeys" makes a file that heartbeat refuses.
	if f, ok := stdout.(*os.File); ok {
		if st, err := f.Stat(); err == nil && st.Mode().IsRegular() && st.Mode().Perm()&0o044 != 0 {
			_, _ = fmt.Fprintln(stderr, "hb_keygen: other users can read the output file, so heartbeat will refuse it; run chmod 600 on it, or use -o FILE")
		}
	}
	return keygenDone
}

// writeKeys makes the file, or replaces it in one step.
func writeKeys(file string, text []byte, force bool) error {
	f, err := os.OpenFile(file, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	switch {
	case errors.Is(err, fs.ErrExist) && !force:
		return fmt.Errorf("%s exists, and nodes that use it would reject a new key; use -f to replace it", file)
	case errors.Is(err, fs.ErrExist):
		target, err := filepath.EvalSymlinks(file)
		if err != nil {
			return err
		}
		if st, err := os.Stat(target); err != nil || !st.Mode().IsRegular() {
			return fmt.Errorf("%s is not a regular file; it was not changed", file)
		}
		return state.WriteDurably(target, text, 0o600)
	case err != nil:
		return err
	}
	_, err = f.Write(text)
	err = errors.Join(err, f.Sync(), f.Close())
	if err != nil {
		_ = os.Remove(file) // half a key is worse than none
	}
	return err
}
