# internal/release/release.go has the version of both programs and their packages.
VERSION := $(shell sed -n 's/^var Version = "\(.*\)"$$/\1/p' internal/release/release.go)

# Without the test for .git, an archive that is unpacked inside another repository would report that repository's commit.
BUILD_COMMIT = $(shell [ ! -e .git ] || git describe --always --dirty --abbrev=12 --exclude='*' 2>/dev/null)
LDFLAGS = -s -w $(addprefix -X example.org/classicha.git/internal/release.,Version=$(VERSION) $(addprefix commit=,$(BUILD_COMMIT)))

# The last release. The upgrade tests and version-check compare with it.
RELEASED = 571af659dc55093ece81334396effccfd7911733

.PHONY: version-check
version-check:
	@etc/packaging/version-check.sh '$(VERSION)' '$(RELEASED)'
