# shellcheck shell=bash
# The cases of Tests/System/Rehearsal/run.

try_all() {
  local fault
  try "all faults, beside an independent client" agrees
  try "finds a firewall on the standby" finds_firewall
  try "finds a firewall with only an exec probe" finds_firewall_without_port
  try "says so if a firewall leaves it only pings" only_pings
  try "forecasts the time of a hook" forecasts_hook
  try "finds a client that ignores gratuitous ARP" finds_stale_client
  try "finds a failing hook" finds_hook
  try "refuses what is not safe" refuses
  try "with a drain and no quorum, and on a node" runs_on_node
  try "killed at the handover" survives KILL 1
  try "killed at the return from the handover" survives KILL 2
  for fault in stop kill stall unit=nginx loss; do
    try "killed at $fault" survives KILL 3 --faults "$fault"
    try "killed at the return from $fault" survives KILL 4 --faults "$fault"
  done
  try "Ctrl-C at loss" survives INT 3 --faults loss
  try "connections lost at loss" survives ssh 3 --faults loss
  try "suspended at loss, until the deadline" survives STOP 3 --faults loss
}

# make_desk FILE.deb: a workstation with the package, whose user admin may use sudo on the nodes only.
make_desk() {
  make_workstation "$1" admin
  lab_on alpha baton keygen >/dev/null
}

# configure [LINE]: brings the usual file into force, with a further key in its group, and with $probe if that is set.
configure() {
  { describe "${probe-http: \"http://127.0.0.1/\"}"; echo "    ${1-}"; } >"$LAB/desk/root/baton.yaml"
  if cmp -s "$LAB/desk/root/baton.yaml" "$(file_of alpha baton.yaml)"; then return; fi
  cp "$LAB/desk/root/baton.yaml" "$(file_of alpha baton.yaml)"
  lab_on alpha baton apply
}

prepare() {
  lab_on alpha nft delete table inet broken 2>/dev/null || true
  lab_on beta nft delete table inet broken 2>/dev/null || true
  lab_on desk nft delete table arp broken 2>/dev/null || true
  configure
  within 30 is_restored
}

holds_vip() { [ -n "$(lab_on "$1" ip -o address show to "$vip")" ]; }

# alpha alone is master, and nothing of a drill is left.
is_restored() {
  [ -z "$(lab_on alpha systemctl list-units --all --no-legend baton-drill.service)" ] &&
    [[ $(lab_on alpha nft list tables) != *baton_drill* ]] &&
    lab_on alpha systemctl --quiet is-active nginx && is_settled && holds_vip alpha && ! holds_vip beta &&
    [[ $(lab_on alpha baton status) != *failback* ]]
}

drill_command=(setpriv --reuid admin --regid admin --clear-groups baton drill --config /baton.yaml)

# drill ARGUMENT...: leaves the JSON in $LAB/report, and the text in $LAB/said.
drill() {
  local status=0
  lab_on desk "${drill_command[@]}" --json "$@" >"$LAB/report" 2>"$LAB/said" || status=$?
  cat "$LAB/said"
  sed -n '/^STEP/,$p' "$LAB/said" >>"$LAB/shown"
  return "$status"
}

# reports KEY PATTERN: whether a value of that key, at any depth, begins with the regular expression.
reports() {
  json_holds "any(.. | objects | select(has(\$key)); .[\$key] | tostring | test(\$start))" \
    --arg key "$1" --arg start "^$2" <"$LAB/report"
}

# beside_client COMMAND...: runs a drill, whose times an independent client must confirm.
beside_client() {
  local channel client status=0
  exec {channel}< <(exec ip netns exec "$LAB_ID-client" Tests/System/Rehearsal/client "$vip" "$LAB/report")
  client=$!
  read -r -u "$channel" _
  "$@" || status=$?
  kill "$client"
  cat <&"$channel" >>"$LAB/shown"
  wait "$client" && return "$status"
}

agrees() {
  beside_client drill --yes --faults stop,kill,stall,unit=nginx,loss
  fails reports hung '[1-9]'
  [ -n "$(lab_on beta baton events --json --kind drill)" ]
}

# finds CAUSE ARGUMENT...: the drill fails for this cause, and does not go on to its fault.
finds() {
  ends_with 1 drill --yes --faults kill "${@:2}" && reports cause "$1" && fails reports action kill
}

# block_service HOST
block_service() {
  lab_on "$1" nft 'table inet broken { chain input { type filter hook input priority 0; iif eth0 tcp dport 80 drop; }; }'
}

finds_firewall() {
  block_service beta
  beside_client finds firewall
  reports ended true
}

exec_probe='exec: [/usr/bin/pgrep, --exact, nginx]'

finds_firewall_without_port() {
  probe=$exec_probe configure
  within 30 is_restored
  # ssh listens on another port too, behind a name that does not give it away.
  lab_on alpha cp /usr/sbin/sshd /usr/local/sbin/relay
  lab_on alpha systemd-run --quiet --collect --unit relay /usr/local/sbin/relay -D -p 2222 -o PidFile=none
  finds_firewall
  lab_on alpha systemctl stop relay
  sed -n '/^Measured from/,/^\[1/p' "$LAB/said" >>"$LAB/shown"
  has_said "tcp $vip:80, every"
  has_said "tcp $vip:22: ssh"
  has_said "tcp $vip:2222: ssh"
}

only_pings() {
  probe=$exec_probe configure
  within 30 is_restored
  block_service alpha
  drill --yes
  has_said "Passed, but only pings were measured"
}

forecasts_hook() {
  configure "hooks: { before-promote: [/usr/bin/sleep, '2'] }"
  within 30 is_restored
  refused "web --allow-hooks --yes" --faults loss
  has_said "the command lacks \`web\`"
  drill --faults loss web --allow-hooks --yes
  python3 - "$LAB/report" <<'PYTHON'
import json, sys
(step,) = (step for step in json.load(open(sys.argv[1]))["steps"] if step["forecastMilliseconds"])
assert step["action"] == "loss" and 2000 < step["outageMilliseconds"] < step["forecastMilliseconds"] + 150, step
PYTHON
}

finds_stale_client() {
  # desk believes only answers to its own questions.
  lab_on desk nft "table arp broken { chain input { type filter hook input priority 0;
    arp saddr ip $vip arp operation request drop; arp saddr ip $vip arp daddr ip $vip drop; }; }"
  lab_on desk ip neighbour flush to "$vip"
  finds announcement
}

finds_hook() {
  install /dev/stdin "$LAB/alpha/root/usr/local/sbin/promote" <<<$'#!/bin/sh\nexit 0'
  install /dev/stdin "$LAB/beta/root/usr/local/sbin/promote" <<<$'#!/bin/sh\nexit 1'
  configure "hooks: { master: [/usr/local/sbin/promote] }"
  refused "baton drill web" --yes
  refused --allow-hooks web --yes --faults kill
  finds hook web --allow-hooks
}

# refused TEXT ARGUMENT...
refused() {
  ends_with 1 drill "${@:2}"
  has_said "$1"
  fails has_said "[1/"
}

refuses() {
  refused --yes
  refused "through the VIP" --yes --host "alpha=$vip"
  refused "never stopped" --yes --faults unit=ssh
  refused "port 81" --yes --port 81
  ends_with 64 drill --faults flood
}

runs_on_node() {
  configure $'drain: 10s\n    safety: available'
  drill --yes --faults stop,loss
  reports kept 1
  lab_on alpha baton drill --yes --json >"$LAB/report"
  reports onNode alpha
}

is_armed() { lab_on alpha systemctl --quiet is-active baton-drill; }

# survives WAY STEP ARGUMENT...: ends the drill during this step. WAY is a signal, or "ssh" to end its connections.
survives() {
  local way=$1 step=$2 channel process line deadline began found status=0
  # shellcheck disable=SC2016
  exec {channel}< <(trap - ERR; lab_on desk setsid --fork env --default-signal sh -c 'echo $$; exec "$@"' sh "${drill_command[@]}" --yes "${@:3}" 2>&1)
  read -r -u "$channel" process
  while IFS= read -r -u "$channel" line && [[ $line != "[$step/"* ]]; do
    echo "$line"
    if [[ $line =~ starts\ within\ ([0-9]+) ]]; then deadline=${BASH_REMATCH[1]}; fi
  done
  [[ $line == "[$step/"* ]]
  if ((step % 2)); then within 10 is_armed; else sleep 0.2; fi
  began=$SECONDS
  case $way in
    KILL | STOP) lab_on desk kill -s "$way" "$process" ;;
    INT) lab_on desk kill -s INT -- "-$process" ;;
    ssh)
      mapfile -t found < <(lab_on desk pgrep --parent "$process" --exact ssh)
      lab_on desk kill -s KILL "${found[@]}"
      ;;
  esac
  # A suspended drill keeps its lock, so the undoing only begins at the deadline.
  if [ "$way" = STOP ]; then
    within $((deadline + 15)) is_restored || status=1
    lab_on desk kill -s KILL "$process"
  else
    within "$deadline" is_restored || status=1
  fi
  echo "restored after $((SECONDS - began)) s; deadline $deadline s" >>"$LAB/shown"
  cat <&"$channel"
  return "$status"
}
