# Of both programs and their packages: what --version, hb_mon and the logs name beside the release that they behave as.
VERSION = 0.1.0
LDFLAGS = -s -w -X example.org/classicha.git/internal/release.Version=$(VERSION)

# The last release. Upgrade tests and apidiff compare with it.
RELEASED = 0e8be240d667c873b9bdf2767212cbf7bfd45b3b
