# Stand-ins for the packages of Enterprise Linux on which ours depend.
Name: system-release
Version: 9
Release: 1
Summary: the base system
License: Apache-2.0
BuildArch: noarch
Provides: /bin/sh

%description

%package -n chkconfig
Summary: the link /etc/init.d, and systemd's helper for init scripts

%description -n chkconfig

%install
cd %{buildroot}
mkdir -p etc/rc.d/init.d usr/lib/systemd
echo 'An imitation of Enterprise Linux 9' >etc/redhat-release
ln -s rc.d/init.d etc/init.d
ln -s ../../bin/true usr/lib/systemd/systemd-sysv-install

%files
/etc/redhat-release

%files -n chkconfig
/etc/rc.d
/etc/init.d
/usr/lib/systemd/systemd-sysv-install
