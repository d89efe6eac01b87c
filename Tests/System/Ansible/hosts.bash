# The pair of hosts that Tests/System/Ansible/run tries the role on, and what the cases ask of it.

# configure PACKAGE [LINE...]: the role's variables; more lines go into the configuration's group.
configure() {
  # With heartbeats every second, a machine that is busy with Ansible moves no group.
  cat >"$LAB/variables.yml" <<YAML
baton_package: $1
baton_configuration:
  cluster: lab
  heartbeat: { interval: 1s }
  groups:
    web:
      virtual-addresses: [192.0.2.10/24 on eth0]
      priority: { alpha: 200, beta: 100 }
YAML
  shift
  [ $# = 0 ] || printf '      %s\n' "$@" >>"$LAB/variables.yml"
}

# make_next FILE.deb: the same files as a newer version.
make_next() {
  local tree=$LAB/next version
  dpkg-deb --raw-extract "$1" "$tree"
  sed -i 's/^Version: .*/&+next/' "$tree/DEBIAN/control"
  version=$(sed -n 's/^Version: //p' "$tree/DEBIAN/control")
  dpkg-deb --root-owner-group -Znone --build "$tree" "$LAB/baton_${version}_all.deb" >&2
  rm -r "$tree"
  echo "$LAB/baton_${version}_all.deb"
}

# on_both COMMAND...: succeeds if it does on the last host.
on_both() { for host in alpha beta; do lab_on "$host" "$@"; done; }

# alpha is master, and beta could take over.
is_settled() { lab_on alpha baton status --verbose | grep -E "^web +alpha +beta "; }

# The processes of both agents.
agents() { on_both pgrep -x batond; }

# Who became master since the case began, and why.
moves() { on_both journalctl --unit batond --since "@$SINCE" --output cat --grep "backup -> master" || true; }
has_moved() { [ -n "$(moves)" ]; }

# Every master got its group from the one before, so at no time were both hosts away.
is_never_alone() { fails grep -v "handed over by" <<<"$(moves)"; }

# runs_installed HOST FILE.deb: this version is on the disk, and in both processes.
runs_installed() {
  [ "$(lab_on "$1" dpkg-query --show --showformat "\${Version}" baton)" = "$(dpkg-deb --field "$2" Version)" ]
  # shellcheck disable=SC2016
  fails lab_on "$1" sh -c 'for process in $(pgrep "^baton"); do readlink /proc/$process/exe; done | grep deleted'
}
