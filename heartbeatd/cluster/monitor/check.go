package monitor

// Kind is how a resource is asked.
type Kind uint8

// Kinds of Check.
const (
	Status  Kind = iota // the status of its script, or of its unit
	HTTP                // Target is a URL with http or https: an answer from 200 to 399 is good, redirects are not followed
	TCP                 // Target is HOST:PORT: it can be connected to
	PID                 // Target is a file: the process whose number it has lives; its end is noticed at once
	Program             // Target is a program, a monitor of Mon or a plugin of Nagios: exit code 0 is good
)

// Check is the question of a monitor.
type Check struct {
	Kind   Kind
	Target string
	Args   []string // of a Program
	Expect string   // With TCP, the server's greeting must begin with this text.
}

// Codes is the convention that the exit codes of a check program follow.
type Codes uint8

// Conventions for exit codes.
const (
	AutoCodes   Codes = iota // NagiosCodes if the path or the output of the program is that of a plugin
	PlainCodes               // every code but 0 is a failure
	NagiosCodes              // 1 is a warning, 2 is a failure, and higher codes mean unknown
)

func (c Codes) String() string { return [...]string{"auto", "plain", "nagios"}[c] }
