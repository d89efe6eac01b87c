# shellcheck shell=bash
# A reload returns the daemon's verdict, on a node and on a witness. The package leaves a daemon alone whose file is not in force.

# try_reload PROGRAMS
try_reload() {
  try "verdict: a reload that the daemon refuses" reports_refusal
  try "verdict: the host name is awaited" reloads_while_waiting
  try "verdict: a host that is only a witness" is_only_witness "$1"
}

# try_package_guards PACKAGE
try_package_guards() {
  try "package: a file that is not in force" keeps_daemon "$1"
  limit=3000 try "package: a master without a standby" warns_of_outage "$1"
}

# prints HOST TEXT COMMAND...: whether the output has the text, whatever the exit status.
prints() {
  local output
  output=$(lab_on "$1" "${@:3}" 2>&1) || true
  echo "$output"
  [[ $output == *"$2"* ]]
}

misspell_cluster() { sed -i 's/^cluster: lab/cluster: lba/' "$1"; }

# The file itself is valid, so only the running daemon can refuse it.
reports_refusal() {
  local agent
  agent=$(process agent)
  misspell_cluster "$LAB/alpha/root/etc/baton/baton.yaml"
  fails lab_on alpha systemctl reload batond
  prints alpha "is not in force: cluster cannot change" baton status
  prints alpha 'cause="unsafe"} 1' baton metrics
  configure alpha
  lab_on alpha systemctl reload batond
  fails prints alpha "not in force" baton status
  # The agent cannot read the key by itself, and yet notices a change.
  lab_on alpha sh -c 'cp -p /etc/baton/key /srv/key && baton keygen --id 2 /srv/key2 && tail -n 1 /srv/key2 >>/etc/baton/key'
  within 5 prints alpha "/etc/baton/key is not in force" baton status
  lab_on alpha sh -c 'mv /srv/key /etc/baton/key && rm /srv/key2'
  lab_on alpha baton reload --check
  [ "$(process agent) $(property Result)" = "$agent success" ]
}

# Such a daemon has no control socket yet.
reloads_while_waiting() {
  lab_on alpha systemctl stop batond
  sed -i 's/alpha/alfa/g' "$LAB/alpha/root/etc/baton/baton.yaml"
  lab_on alpha systemctl start batond
  configure alpha
  lab_on alpha systemctl reload batond
  within 10 is_master alpha
}

# with_witness LINE...: the pair's files get a witness and these lines, and the witness a copy.
with_witness() {
  local host
  for host in beta alpha; do
    configure "$host" "$@"
    sed -i 's/^nodes: { /&voter: { address: 192.0.2.19, role: witness }, /' "$LAB/$host/root/etc/baton/baton.yaml"
    lab_on "$host" systemctl reload batond
  done
  cp "$LAB/alpha/root/etc/baton/baton.yaml" "$LAB/voter/root/etc/baton/witness"
}

witness_shows() {
  prints voter "$1" python3 -c 'from urllib.request import urlopen; print(urlopen("http://127.0.0.1:7113/metrics").read().decode())'
}

# is_only_witness PROGRAMS
is_only_witness() {
  local directory=$LAB/voter/root/etc/baton/witness process host
  lab_host voter 192.0.2.19
  # The tree forbids packages to stop and start services, which a real host allows.
  rm -f "$LAB/voter/root/usr/sbin/policy-rc.d"
  lab_boot voter
  if [ -f "$1" ]; then
    install_package "$1" voter
  else
    make --silent place PROGRAMS="$1" DESTDIR="$LAB/voter/root"
    lab_on voter sh -c 'systemd-sysusers && systemctl daemon-reload'
  fi
  # Before there is anything to show.
  lab_on voter systemctl start baton-web
  with_witness
  cp -p "$LAB/alpha/root/etc/baton/key" "$directory"
  chmod 700 "$directory"
  lab_on voter systemctl start baton-witness
  # Unlike rpm, dpkg leaves the units of a removed package enabled.
  if [[ $1 == *.deb ]]; then
    lab_on voter sh -c 'systemctl enable baton-web baton-witness && dpkg --remove baton'
    install_package "$1" voter
  fi
  process=$(lab_on voter systemctl show --property MainPID --value baton-witness)
  within 10 witness_shows 'baton_group_voters{cluster="lab",group="web"} 3'
  fails witness_shows "baton_guardian_present{"
  lab_on voter baton check
  prints voter "/etc/baton/witness/baton.yaml is valid and loaded" baton diagnose
  fails prints voter fault sh -c 'baton status web; baton why web; baton diagnose'
  # Members of the group may read the status, and not the key.
  fails lab_on voter setpriv --reuid daemon --regid daemon --groups baton test -w /run/baton-witness-helper

  with_witness "    preempt-delay: 1s"
  within 5 witness_shows 'cause="notReloaded"} 1'
  lab_on voter systemctl reload baton-witness
  within 5 witness_shows 'baton_peer_configuration_matches{cluster="lab",peer="alpha"} 1'
  misspell_cluster "$directory/baton.yaml"
  fails lab_on voter systemctl reload baton-witness
  prints voter "is not in force: cluster cannot change" baton status
  if [ -f "$1" ]; then
    install_package "$1" voter
    grep "baton-witness was not restarted" "$LAB/installation"
    fails grep "baton init" "$LAB/installation"
  fi
  [ "$(lab_on voter systemctl show --property MainPID --value baton-witness)" = "$process" ]
  fails prints voter "refused to" journalctl --unit baton-witness-helper

  lab_on voter systemctl stop baton-witness
  chmod 755 "$directory"
  prints voter "systemctl status baton-witness" baton status
  lab_halt voter
  for host in alpha beta; do
    configure "$host"
    within 5 lab_on "$host" baton reload
  done
}

# keeps_daemon PACKAGE
keeps_daemon() {
  local agent
  agent=$(process agent)
  misspell_cluster "$LAB/alpha/root/etc/baton/baton.yaml"
  install_package "$1" alpha
  grep "cluster cannot change" "$LAB/installation"
  grep "batond was not restarted" "$LAB/installation"
  [ "$(process agent)" = "$agent" ]
  configure alpha
  install_package "$1" alpha
  fails grep "baton: warning" "$LAB/installation"
  within 5 is_whole
  [ "$(process agent)" != "$agent" ]
}

# warns_of_outage PACKAGE
warns_of_outage() {
  lab_on beta systemctl stop batond
  install_package "$1" alpha
  grep "warning: group web has no standby" "$LAB/installation"
  within 5 is_master alpha
}
