package host

import (
	"context"
	"strings"

	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/heartbeatd/fencing/bucket"
	"example.org/classicha.git/heartbeatd/fencing/witness"
)

// Witness sets up a witness host, and checks what a node needs for one.
type Witness interface {
	// WitnessState says whether the host can become a witness.
	WitnessState(ctx context.Context) (WitnessState, error)
	// StartWitness starts the unit heartbeat-witness, now and at boot.
	StartWitness(ctx context.Context) error
	// Resolves reports whether the host finds an address for a name.
	Resolves(ctx context.Context, name string) (bool, error)
}

// WitnessClient contacts the witness of a configuration from the local machine.
type WitnessClient interface {
	// WitnessAnswers reports whether a witness host answers with these keys.
	WitnessAnswers(ctx context.Context, conf *config.Config) (bool, error)
	// CheckBucket tests the store, and returns why it cannot be used.
	CheckBucket(ctx context.Context, conf *config.Config) error
}

// WitnessState is what decides whether a host can become a witness.
type WitnessState struct {
	Installed bool // It has the unit heartbeat-witness.
	IsNode    bool // heartbeat runs there.
}

func (m *machine) WitnessState(ctx context.Context) (WitnessState, error) {
	out, err := m.read(ctx, "witness.witness_state")
	return WitnessState{Installed: strings.Contains(out, "installed"), IsNode: strings.Contains(out, "node")}, err
}

func (m *machine) StartWitness(ctx context.Context) error {
	return m.change(ctx, "witness.start_witness")
}

func (m *machine) Resolves(ctx context.Context, name string) (bool, error) {
	out, err := m.read(ctx, "witness.resolves", name)
	return err == nil && out != "", err
}

func (l *local) WitnessAnswers(_ context.Context, conf *config.Config) (bool, error) {
	return witness.Reached(conf), nil
}

func (l *local) CheckBucket(ctx context.Context, conf *config.Config) error {
	return bucket.Check(ctx, conf)
}
