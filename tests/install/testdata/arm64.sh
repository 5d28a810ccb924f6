#!/bin/sh
# arm64.sh DIR: creates the kernel and the initramfs of an arm64 node from Debian's packages and ours. DIR/root/etc has its files.
set -eu
dir=$1
# shellcheck disable=SC2016 # The inner shell expands it.
GOARCH=arm64 flock Makefile sh -ec 'make -s install DESTDIR="$0/root"; env -u GOARCH make -s build' "$dir"
GOARCH=arm64 go test -c -o "$dir/root/sumfile.test" ./drbdd/metadata/sumfile
cd "$dir"
mkdir -p lists/partial debs/partial kernel
: >status
apt="apt-get -qq -o APT::Architecture=arm64 -o APT::Architectures=arm64 -o APT::Sandbox::User=root -o Dir::State=$dir -o Dir::State::status=$dir/status -o Dir::Cache=$dir -o Dir::Cache::archives=$dir/debs"
$apt update
$apt install --download-only --no-install-recommends dash coreutils grep sed mawk util-linux mount iproute2 e2fsprogs busybox-static linux-image-cloud-arm64
for name in bin sbin lib; do ln -s usr/$name root/$name; done
for deb in debs/*.deb; do
	case $deb in */linux-image*) to=kernel ;; *perl*) continue ;; *) to=root ;; esac
	dpkg-deb --fsys-tarfile "$deb" | tar -x --keep-directory-symlink --exclude=./usr/share -C "$to"
done
[ -e kernel/lib ] || ln -s usr/lib kernel/lib
version=$(ls kernel/lib/modules)
mv "kernel/boot/vmlinuz-$version" vmlinuz
depmod -b kernel "$version"
mkdir root/modules
modprobe -d kernel -S "$version" --show-depends -a virtio_pci virtio_net virtio_blk crc32c_generic ext4 loop fuse |
	awk '$1 == "insmod" && !seen[$2]++ { print 100 + NR, $2 }' | while read -r number file; do xzcat -f "$file" >"root/modules/$number.ko"; done

install /dev/stdin root/init <<'END'
#!/bin/dash
export PATH=/usr/sbin:/usr/bin:/busybox HA_EMERGENCY=log
mkdir -p /proc /sys /dev /run /tmp /srv /busybox /var/log /var/lock
mount -t proc proc /proc; mount -t sysfs sys /sys; mount -t devtmpfs dev /dev; mount -t tmpfs run /run
busybox --install -s /busybox; ln -sf dash /bin/sh; ln -s mawk /bin/awk; ln -s /run /var/run
for module in /modules/*; do busybox insmod $module; done
ln -s vda /dev/sdb
hostname serv-b; ip link set lo up; ip address add 192.0.2.12/24 broadcast + dev eth0; ip link set eth0 up
syslogd -O /dev/console
nc -ll -p 2000 -e /bin/sh
END
(cd root && find . | cpio --quiet -o -H newc) >initramfs
truncate -s 64M disk
