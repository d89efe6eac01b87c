# What a package must do beside bringing the files.

# try_package PACKAGE
try_package() {
  limit=$by_silence try "package: the master loses power" fails_over
  try "package: upgrade" upgrades "$1"
  try "package: upgrade with a drain" drains 2 upgrades "$1"
  try "package: upgrade of a stopped service" stays_stopped "$1"
  try "package: upgrade of a disabled service" stays_disabled "$1"
  try "package: removal" is_removed "$1"
  try "package: installed again, with a configuration" is_installed_again "$1"
  try "package: purge" is_purged "$1"
}

# The hosts have the package's files, and nothing of the checkout.
fails_over() {
  lab_halt alpha cut
  within 5 is_master beta
  lab_boot alpha
  within 10 is_master alpha
}

# Installs the same files as a newer version.
upgrades() {
  local agent next=$1
  agent=$(process agent)
  if [[ $1 == *.deb ]]; then
    next=$LAB/next.deb
    dpkg-deb --raw-extract "$1" "$LAB/package"
    sed -i 's/^Version: .*/&+next/' "$LAB/package/DEBIAN/control"
    dpkg-deb --root-owner-group -Znone --build "$LAB/package" "$next"
    rm -r "$LAB/package"
  fi
  hands_over install_package "$next" alpha
  rm -f "$LAB/next.deb"
  within 5 is_whole
  within 5 is_master alpha
  [ "$(process agent)" != "$agent" ]
}

stays_stopped() {
  lab_on alpha systemctl stop batond
  install_package "$1" alpha
  [ "$(property ActiveState) $(property UnitFileState)" = "inactive enabled" ]
}

# It runs, so it is restarted all the same.
stays_disabled() {
  local state
  lab_on alpha systemctl disable batond
  hands_over install_package "$1" alpha
  state=$(property UnitFileState)
  lab_on alpha systemctl enable batond
  [ "$state" = disabled ]
  within 5 is_whole
}

is_removed() {
  hands_over remove_package "$1"
  is_gone
  [ -e "$LAB/alpha/root/etc/baton/baton.yaml" ]
  # Later cases begin with an installed one.
  install_package "$1" alpha
}

is_installed_again() {
  remove_package "$1"
  install_package "$1" alpha
  within 5 is_whole
  within 5 is_master alpha
}

is_purged() {
  if [[ $1 == *.rpm ]]; then
    hands_over remove_package "$1"
    # rpm has no purge, so the manual has a command.
    lab_on alpha bash -c "$(sed -n 's|^    \(rm -rf /etc/baton .*\)|\1|p' Docs/Guide/Install.md)"
  else
    hands_over lab_on alpha dpkg --purge baton
  fi
  is_gone
  [ -z "$(lab_on alpha find / -xdev -path /proc -prune -o -name '*baton*' -print | tee /dev/stderr)" ]
}
