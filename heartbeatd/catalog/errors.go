package catalog

import "errors"

// ErrMasked is wrapped by the error about a masked systemd unit, after the unit's name.
var ErrMasked = errors.New("is masked, so it cannot be started")
