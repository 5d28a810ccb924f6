#!/bin/sh
# release.sh VERSION DIR: the signed release of the last commit. "make release" calls it with KEY, URL and MAINTAINER.
#
# All times are that of the commit, so with an RSA or Ed25519 key a second run gives the same bytes.
set -eu
umask 022
version=$1 out=$(realpath -m "$2")
: "${KEY:=}" "${URL:=}" "${MAINTAINER:=}" "${ARCHES:=amd64 arm64}"
URL=${URL%/}

fail() {
	echo "make release: $*" >&2
	exit 1
}

[ -n "$KEY" ] || fail "KEY is missing; give the fingerprint of a secret key that gpg has"
case $URL in *[[:space:]]*) false ;; http://?* | https://?* | file:///?*) ;; *) false ;; esac ||
	fail "URL must be the address at which you will publish the directory, beginning with https://"
case $MAINTAINER in ?*' <'?*@?*'>') ;; *) fail 'MAINTAINER must be the contact of the packages, as in MAINTAINER="NAME <ADDRESS>"' ;; esac
for tool in git=git gpg=gnupg rpmsign=rpm apt-ftparchive=apt-utils createrepo_c=createrepo-c sphinx-build=python3-sphinx; do
	command -v "${tool%=*}" >/dev/null || fail "${tool%=*} is missing; on Debian, install the package ${tool#*=}"
done
[ ! -e "$out" ] || fail "$out exists; remove it, or name another directory with RELEASE"
git diff --quiet HEAD -- || fail "a release is built from the last commit; commit or discard your changes"
keys=$(gpg --batch --with-colons --list-secret-keys -- "$KEY") || fail "gpg has no secret key $KEY; import it, or set GNUPGHOME"
[ "$(echo "$keys" | grep -c ^sec:)" = 1 ] || fail "$KEY matches several keys; give a fingerprint"
KEY=$(echo "$keys" | awk -F: '$1 == "fpr" { print $10; exit }')

SOURCE_DATE_EPOCH=$(git log -1 --format=%ct)
export SOURCE_DATE_EPOCH MAINTAINER LC_ALL=C TZ=UTC
unset GOFLAGS MAKEFLAGS GOAMD64 GOARM64
# Sequoia, which apt uses on Debian 13, needs a self-signature without SHA-1 that is not younger than the signature.
bindings=$(gpg --batch --export-options export-minimal --export "$KEY" | gpg --batch --with-colons --with-sig-list --show-keys)
[ -z "$(echo "$bindings" | awk -F: '$1 == "sig" && $16 == 2')" ] ||
	fail "$KEY has a self-signature with SHA-1, which Debian 13 rejects; renew it with sq cert lint --fix, or use another key"
signed_at=$(echo "$bindings" | awk -F: -v t="$SOURCE_DATE_EPOCH" '$1 ~ /^(pub|sub|sig)$/ && $6 > t { t = $6 } END { print t }')
sign() { gpg --quiet --local-user "$KEY" --digest-algo SHA256 --faked-system-time "$signed_at!" --armor "$@"; }

work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
trap 'exit 1' HUP INT TERM
tree=$work/tree
mkdir -p "$tree/apt/pool" "$tree/rpm" "$tree/archives"
git -c advice.detachedHead=false clone --quiet --no-tags . "$work/src"

make -s -C "$work/src" site SITE="$tree/manual" >/dev/null
for arch in $ARCHES; do
	GOARCH=$arch make -s -C "$work/src" packages VERSION="$version" PACKAGES="$tree/rpm" >/dev/null
	name=classicha-$version-linux-$arch
	mkdir "$work/$name"
	cp "$work/src/bin/heartbeatd" "$work/src/bin/drbdd" "$work/src/LICENSE" "$work/$name"
	tar -C "$work" --sort=name --mtime="@$SOURCE_DATE_EPOCH" --owner=0 --group=0 --numeric-owner -I 'gzip -n' -cf "$tree/archives/$name.tar.gz" "$name"
done
mv "$tree"/rpm/*.deb "$tree/apt/pool"

cd "$tree/apt"
for arch in $ARCHES; do
	mkdir -p "dists/stable/main/binary-$arch"
	for package in pool/*_"$arch".deb; do apt-ftparchive packages "$package"; done >"dists/stable/main/binary-$arch/Packages"
done
field=APT::FTPArchive::Release
apt-ftparchive -o $field::Origin=classicha -o $field::Suite=stable -o $field::Codename=stable -o $field::Components=main \
	-o "$field::Architectures=$ARCHES" -o "$field::Date=$(date -R -d "@$SOURCE_DATE_EPOCH")" release dists/stable >"$work/Release"
sign --output dists/stable/InRelease --clearsign "$work/Release"

cd "$tree/rpm"
rpmsign --addsign --define "_gpg_name $KEY" --define "__gpg $(command -v gpg)" --define '_gpg_digest_algo sha256' \
	--define "_gpg_sign_cmd_extra_args --quiet --faked-system-time $signed_at!" ./*.rpm >/dev/null
touch -d "@$SOURCE_DATE_EPOCH" ./*.rpm
createrepo_c --quiet --no-database --general-compress-type=gz --revision="$SOURCE_DATE_EPOCH" --set-timestamp-to-revision .
sign --detach-sign repodata/repomd.xml

cd "$tree"
gpg --armor --export-options export-minimal --export "$KEY" >classicha.asc
cat >classicha.sources <<END
Types: deb
URIs: $URL/apt
Suites: stable
Components: main
Signed-By: /usr/share/keyrings/classicha.asc
END
cat >classicha.repo <<END
[classicha]
name=heartbeatd and drbdd
baseurl=$URL/rpm
gpgcheck=1
repo_gpgcheck=1
gpgkey=file:///etc/pki/rpm-gpg/classicha.asc
END
sha256sum archives/* apt/pool/* rpm/*.rpm classicha.sources classicha.repo >SHA256SUMS
sign --detach-sign SHA256SUMS

mkdir -p "${out%/*}"
mv "$tree" "$out"
echo "Publish $out at $URL. Its key has the fingerprint $KEY."
