# etc/packaging/rpm/build fills in the files, the version and the packager.

# The files are stripped and compressed already, and stay as the Debian package has them.
%global __os_install_post %{nil}
%global debug_package %{nil}
%global _build_id_links none

Name: baton
Version: %{baton_version}
Release: 1
Summary: Keeps a virtual IP address answering when its host fails
# With the libraries that are linked in; see NOTICE.
License: Apache-2.0 AND Apache-2.0 WITH Swift-exception AND BSD-2-Clause AND ISC AND MIT AND LGPL-2.1-only AND LGPL-2.1-or-later AND GPL-3.0-or-later WITH GCC-exception-3.1
# The programs are static, and only the cloud providers and some hooks need Python.
AutoReqProv: no
Requires(posttrans): findutils gawk grep
Requires(preun): gawk
OrderWithRequires: systemd
Suggests: bash-completion nftables openssh-clients python3-boto3 python3-hcloud

%description
Baton is a failover agent. It runs on two or more hosts, probes the local
service, and together with the other hosts chooses the one that holds the
address. It needs no cluster manager, no quorum device and no multicast.

This package has the daemon batond with its systemd service, the command
baton, which inspects and controls it, and the service baton-web, which
shows the same in a browser once it is enabled.

%install
cp -a "%{_sourcedir}/tree/." "%{buildroot}"

%pre
%include %{_sourcedir}/services.sh
# The argument counts the versions that will be installed when this step is done.
[ "$1" = 1 ] || before_upgrade

%post
%include %{_sourcedir}/services.sh
create_users
# Enabled when it is installed. An administrator who disables it later has the last word.
[ "$1" != 1 ] || systemctl --quiet --no-reload enable batond.service || true

%preun
%include %{_sourcedir}/services.sh
[ "$1" = 0 ] || exit 0
before_removal
systemctl --quiet --no-reload disable batond.service baton-web.service baton-witness.service || true

%postun
%include %{_sourcedir}/services.sh
[ "$1" != 0 ] || after_removal

%posttrans
%include %{_sourcedir}/services.sh
# Not sooner, while files of the old version are still there.
after_installation

%files -f %{_sourcedir}/files
