#!/bin/sh
# stores.sh: installs the S3 servers and a current restic for the tests from conda-forge, beside the test system. Debian 12 has neither.
set -eu
dir=${HA_TEST_CACHE:-/var/cache/classicha}/object-stores
[ ! -x "$dir/bin/weed" ] || [ ! -x "$dir/bin/minio" ] || [ ! -x "$dir/bin/restic" ] || exit 0
command -v micromamba >/dev/null || {
	echo "tests/stores.sh: install micromamba (https://mamba.readthedocs.io), which fetches the S3 servers for these tests" >&2
	exit 1
}
echo "Installing SeaweedFS, MinIO and restic in $dir."
[ -d "${dir%/*}" ] || install -d -m 700 "${dir%/*}"
flock "$dir.lock" micromamba create -y -q -p "$dir" --override-channels -c conda-forge seaweedfs=4.18 minio-server=2025.01.20.14.49.07 restic=0.18.1 >/dev/null
