package vm

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"

	"example.org/classicha.git/internal/infile"
	"example.org/classicha.git/internal/proc"
)

// Node is a host with libvirt.
type Node struct {
	Name string
	// Run runs a program and returns its output. If the program fails, the error has its message.
	Run func(ctx context.Context, words ...string) (string, error)
}

// Local returns this host.
func Local(name string) Node {
	return Node{name, func(ctx context.Context, words ...string) (string, error) {
		r := proc.Run(ctx, proc.Command{Path: words[0], Args: words[1:], Dir: "/", MaxOutput: infile.Config, DieWithCaller: true})
		err := r.Failure()
		if message := cmp.Or(r.Stderr, r.Stdout); err != nil && r.Err == nil && message != "" {
			err = errors.New(message)
		}
		return r.Stdout, err
	}}
}

// has reports whether a path exists. It asks the shell's builtin, because the program test differs between distributions.
func (n Node) has(ctx context.Context, path string) bool {
	_, err := n.Run(ctx, "sh", "-c", `test -e "$1"`, "sh", path)
	return err == nil
}

// virshCommand gets untranslated messages from the system's libvirt, whatever the caller's environment selects.
var virshCommand = []string{"env", "LC_ALL=C", "virsh", "--quiet", "--connect=qemu:///system"}

func (n Node) virsh(ctx context.Context, args ...string) (string, error) {
	out, err := n.Run(ctx, append(virshCommand[:len(virshCommand):len(virshCommand)], args...)...)
	if err != nil {
		return "", fmt.Errorf("virsh %s: %s", args[0], oneLine(err))
	}
	return strings.TrimSpace(out), nil
}

func oneLine(err error) string {
	return strings.Join(strings.Fields(strings.NewReplacer("\nerror: ", ": ", "error: ", "").Replace(err.Error())), " ")
}

// domain is what libvirt knows of a guest. Commands name it by its UUID, because virsh would take a name such as 101
// for the ID of another guest. The zero value is a guest that libvirt does not know.
type domain struct {
	uuid       string
	state      string // This is a text such as "paused (I/O error)".
	persistent bool
}

func (d domain) active() bool { return d.uuid != "" && !strings.HasPrefix(d.state, "shut off") }

// broken reports whether the guest can neither continue nor shut down.
func (d domain) broken() bool {
	return strings.HasPrefix(d.state, "crashed") || d.state == "paused (I/O error)" || d.state == "paused (watchdog)" || d.state == "paused (crashed)"
}

func (d domain) running() bool { return strings.HasPrefix(d.state, "running") }

// find fails if libvirt does not answer, and also if the guest disappears between two of its questions.
func (n Node) find(ctx context.Context, name string) (d domain, err error) {
	list, err := n.virsh(ctx, "list", "--all", "--uuid", "--name")
	if d.uuid = uuidOf(list, name); d.uuid == "" {
		return d, err
	}
	if list, err = n.virsh(ctx, "list", "--all", "--uuid", "--name", "--persistent"); err == nil {
		d.state, err = n.virsh(ctx, "domstate", "--reason", d.uuid)
	}
	d.persistent = uuidOf(list, name) != ""
	return d, err
}

// uuidOf reads the output of "virsh list --uuid --name".
func uuidOf(list, name string) string {
	for line := range strings.Lines(list) {
		if uuid, rest, _ := strings.Cut(strings.TrimSpace(line), " "); strings.TrimSpace(rest) == name && validUUID.MatchString(uuid) {
			return uuid
		}
	}
	return ""
}

func (n Node) dump(ctx context.Context, uuid string, options ...string) (*definition, error) {
	text, err := n.virsh(ctx, append([]string{"dumpxml", uuid}, options...)...)
	if err != nil {
		return nil, err
	}
	return parseDefinition(text + "\n")
}

// read returns the definition in a file.
func (n Node) read(ctx context.Context, file string) (*definition, error) {
	text, err := n.Run(ctx, "cat", file)
	if err != nil {
		return nil, fmt.Errorf("%w: %s", errNoDefinition, oneLine(err))
	}
	d, err := parseDefinition(text)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", file, err)
	}
	return d, nil
}

var errNoDefinition = errors.New("the definition cannot be read")

// undefine saves libvirt's own definition of a guest in a file and removes it, so that neither an operator, nor autostart,
// nor libvirt-guests can start the guest. A running guest continues. The NVRAM and the TPM state stay.
func (n Node) undefine(ctx context.Context, uuid, file string) error {
	script := `umask 077; file=$1; shift; "$@" >"$file.new"; sync -d "$file.new"; mv "$file.new" "$file"; sync -f "${file%/*}"`
	words := append([]string{"sh", "-ec", script, "sh", file}, virshCommand...)
	if _, err := n.Run(ctx, append(words, "dumpxml", "--inactive", "--security-info", uuid)...); err != nil {
		return err
	}
	if _, err := n.virsh(ctx, "undefine", "--keep-nvram", "--keep-tpm", "--snapshots-metadata", "--checkpoints-metadata", "--managed-save", uuid); err != nil {
		return err
	}
	_, err := n.Run(ctx, "sync", "-f", "/etc/libvirt") // Otherwise a power cut would bring the definition back.
	return err
}
