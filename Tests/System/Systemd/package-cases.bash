# What a package must do beside bringing the files.

# try_package FILE.deb
try_package() {
  try "package: upgrade" upgrades "$1"
  try "package: upgrade with a drain" drains 2 upgrades "$1"
  try "package: removal" is_removed "$1"
  try "package: installed again, with a configuration" is_installed_again "$1"
  try "package: purge" is_purged
}

# Installs the same files as a newer version.
upgrades() {
  local agent
  agent=$(process agent)
  dpkg-deb --raw-extract "$1" "$LAB/package"
  sed -i 's/^Version: .*/&+next/' "$LAB/package/DEBIAN/control"
  dpkg-deb --root-owner-group -Znone --build "$LAB/package" "$LAB/next.deb"
  rm -r "$LAB/package"
  hands_over install_package "$LAB/next.deb" alpha
  rm "$LAB/next.deb"
  within 5 is_whole
  within 5 is_master alpha
  [ "$(process agent)" != "$agent" ]
}

is_removed() {
  hands_over lab_on alpha dpkg --remove baton
  is_gone
  [ -e "$LAB/alpha/root/etc/baton/baton.yaml" ]
  # Later cases begin with an installed one.
  install_package "$1" alpha
}

is_installed_again() {
  lab_on alpha dpkg --remove baton
  install_package "$1" alpha
  within 5 is_whole
  within 5 is_master alpha
}

is_purged() {
  hands_over lab_on alpha dpkg --purge baton
  is_gone
  [ -z "$(lab_on alpha find / -xdev -path /proc -prune -o -name '*baton*' -print | tee /dev/stderr)" ]
}
