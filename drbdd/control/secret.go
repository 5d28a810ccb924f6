package control

// drbdadm passes the shared secret to drbdsetup in the environment, because all users can read a command line. The value
// of --shared-secret is then SecretFromEnv, and the secret is in the variable SecretEnv.
const (
	SecretEnv     = "DRBD_SHARED_SECRET"
	SecretFromEnv = "env:" + SecretEnv
)
