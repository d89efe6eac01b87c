# What is done with the Ansible role. A function is a case; it fails with the first command that fails.

# try_all FILE.deb
try_all() {
  local package=$1 next
  next=$(make_next "$package")
  configure "$package"
  try_aside "check mode, nothing installed" checks_only
  try "first run" installs
  try_aside "second run" changes_nothing
  try "configuration: a reload" reloads
  try "configuration: a restart is needed" restarts
  try_aside "VIP: kept while the successor lacks it, then removed" keeps_address
  try_aside "VIP: added by an upgrade" adds_address "$next"
  try_aside "wrong configuration, in check mode" refuses_configuration --check
  try_aside "wrong configuration" refuses_configuration
  try_aside "configuration: refused for safety" refuses_for_safety
  try_aside "upgrade in check mode" checks_upgrade
  try "upgrade" installs_version "$next"
  try "rollback" installs_version "$package"
  try "upgrade without a standby" refuses_restart
  try "the next run does what was left" restarts_later
  try "a lost host gets configuration and key again" restores_host
  try_aside "a foreign key" refuses_key
  try "another port while both run" refuses_to_part "$next"
  try "another port after both were stopped" changes_port
  try "witness and baton-web" adds_witness
  try "witness: a reload" reloads_witness
  try "witness: removed again" removes_witness
  try "removal" removes
  try_aside "removal again" changes_nothing
  try "package from a repository" installs_from_repository "$package" "$next"
  try "upgrade from a repository" installs_version "$next" "baton=$(dpkg-deb --field "$next" Version)"
}

checks_only() {
  play --check --diff
  for host in alpha beta; do
    fails lab_on "$host" dpkg-query --show baton
    fails test -e "$LAB/$host/root/etc/baton"
  done
}

installs() {
  play
  within 5 is_settled
  within 5 ip netns exec "$LAB_ID-client" ping -c 1 -W 1 192.0.2.10
  [ "$(on_both md5sum /etc/baton/key | uniq | wc -l)" = 1 ]
  [ "$(on_both md5sum /etc/baton/baton.yaml | uniq | wc -l)" = 1 ]
  [ "$(stat -c '%a %u' "$LAB/beta/root/etc/baton/key")" = "600 0" ]
  [ "$(stat -c %a "$LAB/beta/root/etc/baton/baton.yaml")" = 600 ]
  fails grep virtual-addresses <<<"$(on_both journalctl --quiet --grep 'Invoked with')"
}

changes_nothing() {
  play
  [ "$(grep -c "changed=0 .* failed=0" "$LAB/play")" = 2 ]
}

reloads() {
  local before
  before=$(agents)
  configure "$package" "preempt-delay: 1s"
  lab_on alpha chmod 600 /etc/baton/baton.yaml
  lab_on beta chmod 644 /etc/baton/baton.yaml
  play
  [ "$(stat -c %a "$LAB/alpha/root/etc/baton/baton.yaml")" = 600 ]
  [ "$(stat -c %a "$LAB/beta/root/etc/baton/baton.yaml")" = 644 ]
  [ "$(agents)" = "$before" ]
  fails has_moved
  lab_on alpha journalctl --unit batond --since "@$SINCE" --grep "configuration reloaded"
  changes_nothing
}

# The group that may read the status cannot change while the agent runs.
restarts() {
  configure "$package"
  echo "  control: { group: baton }" >>"$LAB/variables.yml"
  play
  has_moved
  is_never_alone
  within 5 is_settled
  lab_on alpha setpriv --reuid daemon --regid daemon --groups baton baton status
  changes_nothing
}

# with_addresses PACKAGE GROUP [VIP]: the configuration has this `control.group`, and perhaps a second VIP.
with_addresses() {
  configure "$1"
  echo "  control: { group: $2 }" >>"$LAB/variables.yml"
  [ $# = 2 ] || sed -i "s|on eth0|&, $3/24 on eth0|" "$LAB/variables.yml"
}

answers() { ip netns exec "$LAB_ID-client" ping -c 1 -W 1 "$1"; }

keeps_address() {
  with_addresses "$package" baton 192.0.2.20
  play --limit alpha
  with_addresses "$package" daemon 192.0.2.20
  fails play --limit alpha
  grep "no other host can take web with all its addresses" "$LAB/play"
  fails has_moved
  answers 192.0.2.20
  play --limit beta
  play
  # The standby drops the VIP first, which must not hold the master up.
  with_addresses "$package" baton
  play --limit beta
  play
  is_never_alone
  within 5 is_settled
  on_both baton reload --check
  fails answers 192.0.2.20
}

# adds_address FILE.deb: the master comes first, and can restart only once the standby has the new VIP too.
adds_address() {
  with_addresses "$1" baton 192.0.2.20
  play
  for host in alpha beta; do runs_installed "$host" "$1"; done
  answers 192.0.2.20
  with_addresses "$package" baton
  play
  is_never_alone
  within 5 is_settled
}

refuses_configuration() {
  local before
  before=$(agents; on_both cat /etc/baton/baton.yaml)
  configure "$package" "prioritty: 5"
  fails play "$@"
  grep prioritty "$LAB/play"
  configure "$package"
  echo "  control: { group: baton }" >>"$LAB/variables.yml"
  [ "$(agents; on_both cat /etc/baton/baton.yaml)" = "$before" ]
  fails has_moved
}

# With a witness that does not run, the pair is two of three voters. Two more at once could form a majority of their own.
refuses_for_safety() {
  local before
  with_voters gamma
  play
  before=$(agents; on_both cat /etc/baton/baton.yaml)
  with_voters gamma delta epsilon
  # On its own, this would be answered with a restart.
  echo "  realtime: true" >>"$LAB/variables.yml"
  fails play
  grep "was not restarted: .*several voters" "$LAB/play"
  [ "$(agents; on_both cat /etc/baton/baton.yaml)" = "$before" ]
  on_both baton reload --check
  configure "$package"
  echo "  control: { group: baton }" >>"$LAB/variables.yml"
  play
  fails has_moved
}

# with_voters WITNESS...: the configuration has these beside the pair.
with_voters() {
  local name number=12
  configure "$package"
  printf '  %s\n' "control: { group: baton }" nodes: "  alpha: { address: 192.0.2.11 }" "  beta: { address: 192.0.2.12 }" \
    >>"$LAB/variables.yml"
  for name in "$@"; do echo "    $name: { address: 192.0.2.$((++number)), role: witness }"; done >>"$LAB/variables.yml"
}

checks_upgrade() {
  local before
  before=$(agents)
  configure "$next"
  play --check
  [ "$(agents)" = "$before" ]
  grep "Copy the package" --after-context 2 "$LAB/play" | grep "changed: .alpha"
}

# installs_version FILE.deb [NAME=VERSION]: from the file, or what is the same in the hosts' repository.
installs_version() {
  configure "${2-$1}"
  play
  is_never_alone
  within 5 is_settled
  for host in alpha beta; do runs_installed "$host" "$1"; done
  changes_nothing
}

refuses_restart() {
  lab_on beta baton maintenance on
  configure "$next"
  fails play --limit alpha
  grep "no other host can take web" "$LAB/play"
  fails has_moved
}

restarts_later() {
  lab_on beta baton maintenance off
  play
  is_never_alone
  within 5 is_settled
  runs_installed alpha "$next"
}

restores_host() {
  lab_on beta dpkg --purge baton
  rm -rf "$LAB/beta/root/etc/baton"
  installs
}

refuses_key() {
  local before
  before=$(cat "$LAB/alpha/root/etc/baton/key")
  fails play --extra-vars "{ baton_key: '1 $(printf '%064d' 5)' }"
  grep "Replace a key in three steps" "$LAB/play"
  [ "$(cat "$LAB/alpha/root/etc/baton/key")" = "$before" ]
  # The present one is no change.
  printf 'baton_key: |\n%s\n' "$(sed 's/^/  /' "$LAB/alpha/root/etc/baton/key")" >>"$LAB/variables.yml"
  changes_nothing
}

# refuses_to_part FILE.deb
refuses_to_part() {
  configure "$1"
  sed -i "s/interval: 1s/interval: 1s, port: 7113/" "$LAB/variables.yml"
  fails play
  grep "would not hear each other" "$LAB/play"
  fails grep 7113 <<<"$(on_both cat /etc/baton/baton.yaml)"
  fails has_moved
}

changes_port() {
  on_both systemctl stop batond
  play
  within 10 is_settled
}

adds_witness() {
  lab_host gamma 192.0.2.13
  lab_boot gamma
  cp "$LAB/inventory.yml" "$LAB/pair.yml"
  sed -i 's/hosts: { /&gamma: { baton_address: 192.0.2.13 }, /' "$LAB/inventory.yml"
  echo "baton_witnesses: { hosts: { gamma: } }" >>"$LAB/inventory.yml"
  echo "baton_web: true" >>"$LAB/variables.yml"
  play
  within 10 shows gamma 'baton_group_voters{cluster="lab",group="web"} 3'
  shows alpha 'baton_group_master{cluster="lab",group="web"} 1'
  lab_on gamma systemctl is-enabled baton-witness
  fails lab_on gamma systemctl is-active batond
  fails has_moved
  play
  [ "$(grep -c "changed=0 .* failed=0" "$LAB/play")" = 3 ]
}

# shows HOST LINE: whether its baton-web has this line among the metrics.
shows() {
  lab_on "$1" python3 -c 'from urllib.request import urlopen; print(urlopen("http://127.0.0.1:7113/metrics").read().decode())' |
    grep --fixed-strings "$2"
}

reloads_witness() {
  local before
  before=$(lab_on gamma pgrep -x batond)
  sed -i 's/beta: 100/beta: 90/' "$LAB/variables.yml"
  play
  [ "$(lab_on gamma pgrep -x batond)" = "$before" ]
  within 5 shows gamma 'baton_peer_configuration_matches{cluster="lab",peer="alpha"} 1'
  fails has_moved
}

removes_witness() {
  lab_halt gamma
  mv "$LAB/pair.yml" "$LAB/inventory.yml"
  sed -i 's/^baton_web: .*/baton_web: false/' "$LAB/variables.yml"
  play
  fails lab_on alpha systemctl is-active baton-web
  fails has_moved
}

removes() {
  echo "baton_state: absent" >>"$LAB/variables.yml"
  play
  for host in alpha beta; do
    # The package is known for as long as its configuration is there.
    [ "$(lab_on "$host" dpkg-query --show --showformat='${db:Status-Status}' baton)" != installed ]
    [[ $(lab_on "$host" ip address) != *192.0.2.10* ]]
    test -s "$LAB/$host/root/etc/baton/key"
  done
}

# installs_from_repository FILE.deb...: the first of them.
installs_from_repository() {
  local file
  for host in alpha beta; do
    mkdir "$LAB/$host/root/srv/apt"
    echo "deb [trusted=yes] file:/srv/apt ./" >"$LAB/$host/root/etc/apt/sources.list"
    for file in "$@"; do
      cp "$file" "$LAB/$host/root/srv/apt"
      dpkg-deb --field "$file"
      echo "Filename: ./$(basename "$file")"
      echo "Size: $(stat -c %s "$file")"
      echo "SHA256: $(sha256sum "$file" | cut -d ' ' -f 1)"
      echo
    done >"$LAB/$host/root/srv/apt/Packages"
  done
  configure "baton=$(dpkg-deb --field "$1" Version)"
  play --check
  installs
  runs_installed beta "$1"
}
