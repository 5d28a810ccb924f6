package config_test

import (
	"testing"

	"example.org/classicha.git/heartbeatd/network/netaddr/nstest"
)

func TestMain(m *testing.M) { nstest.Alone(m) }
