# What is done to the service on alpha. A function is a case; it fails with the first command that fails.
# Unless a case has another limit, clients may notice no more of it than of a handover.

try_all() {
  local deaths next most turn=0 sequels=(reloads restarts stops boots)
  try "start" starts
  try "boot" boots
  try "boot with a late address" boots_with_late_address
  try "boot before the address" boots_before_address
  try "reload" reloads
  try "reload of a wrong configuration" refuses_reload
  try "restart" restarts
  try "stop" stops
  try "another batond, by hand" refuses_second
  try "start without a configuration" misses_configuration
  try "start with a wrong configuration" refuses_start
  try "journal has levels and fields" logs
  try "hook, check, real-time and group baton" runs_programs
  try "locked memory" locks_memory
  try "status over HTTP" serves_http
  limit=$by_silence try "virtual MAC address" moves_mac_address
  # A backup waits for 0.6 s when the master says that it stops, and for 2.6 s at least when it falls silent.
  limit=1500 try "VRRP" speaks_vrrp
  try "witness" votes
  # Both agents are stopped, and the address is away until one has started again.
  limit=$((by_silence + 1000)) try "etcd in place of a witness" asks_etcd
  # The host has no address at all until networkd has started.
  limit=$by_silence try "networkd sets the interface up anew" survives_networkd
  limit=$by_silence try "agent hangs" survives_hanging agent
  try "guardian hangs" survives_hanging guardian
  limit=$by_silence try "agent dies while it replaces the guardian" survives_death_between
  # "+" is both at once.
  for deaths in guardian agent guardian+agent "guardian guardian" "agent agent" "guardian agent" \
    "agent guardian" "guardian+agent guardian" "guardian guardian+agent"; do
    # One of the two that lives tells beta.
    if [[ $deaths == *+* ]]; then most=$by_silence; else most=$by_handover; fi
    turn=$(((turn + 1) % ${#sequels[@]}))
    for next in "${sequels[@]}"; do
      # All combinations take minutes, so they run only when they are asked for.
      [ -n "$pattern" ] || [ "$next" = "${sequels[turn]}" ] || continue
      limit=$most try "kill -9 $deaths, then ${next%s}" after_deaths "$next" "$deaths"
    done
  done
}

# It is off until it is enabled, and does without any rights.
serves_http() {
  [ "$(lab_on alpha systemctl is-enabled baton-web || true)" = disabled ]
  lab_on alpha systemctl enable --now baton-web
  within 5 answers 200 /groups/web/master
  lab_on alpha systemctl stop batond
  within 2 answers 503 /groups/web/master
  lab_on alpha systemctl start batond
  within 5 answers 200 /groups/web/master
  lab_on alpha systemctl disable --now baton-web
}

# Interfaces and sysctls go by netlink, for the service may not write below /proc/sys.
moves_mac_address() {
  local host lines=("    virtual-mac: true" "    virtual-router: 51")
  for host in beta alpha; do
    configure "$host" "${lines[@]}"
    lab_on "$host" systemctl reload batond
  done
  within 5 has_mac_address alpha
  [ "$(lab_on alpha cat /proc/sys/net/ipv4/conf/eth0/arp_announce)" = 2 ]
  within 5 client_knows_mac_address
  hands_over lab_on alpha systemctl stop batond
  within 2 has_mac_address beta
  fails has_mac_address alpha
  [ "$(lab_on alpha cat /proc/sys/net/ipv4/conf/eth0/arp_announce)" = 0 ]
  client_knows_mac_address
  lab_on alpha systemctl start batond
  within 10 has_mac_address alpha
  lab_on alpha sh -c 'kill -KILL $(pgrep -x "batond|baton-guardian")'
  within 5 has_mac_address beta
  within 10 is_whole
  within 10 has_mac_address alpha
  within 2 fails has_mac_address beta
  client_knows_mac_address
  fails lab_on alpha sh -c "journalctl --unit batond --since -30s | grep -i 'denied\\|not permitted'"
  configure beta
  lab_on beta systemctl reload batond
}
has_mac_address() { [[ $(lab_on "$1" ip link show type macvlan) == *00:00:5e:00:01:33* ]]; }
client_knows_mac_address() {
  [[ $(ip -n "$LAB_ID-client" neighbour show 192.0.2.10) == *00:00:5e:00:01:33* ]]
}
speaks_vrrp() {
  local host
  for host in beta alpha; do
    configure "$host" "    protocol: vrrp" "    virtual-router: 51"
    lab_on "$host" systemctl reload batond
  done
  within 10 is_master alpha
  # Both say that they stop, or nobody would take over for three seconds.
  lab_on alpha systemctl stop batond
  within 2 is_master beta
  lab_on alpha systemctl start batond
  within 10 is_master alpha
  lab_on alpha pkill -KILL -x batond
  within 2 is_master beta
  within 10 is_master alpha
  fails lab_on alpha sh -c "journalctl --unit batond --since -30s | grep -i 'denied\\|not permitted'"
  configure beta
  lab_on beta systemctl reload batond
}

# A witness needs nobody's rights. The host serves another cluster besides, so this one has a port of its own.
votes() {
  local directory=/etc/baton/witness/other process
  fails lab_on beta systemctl start baton-witness
  lab_on beta mkdir -p "$directory"
  cat >"$LAB/beta/root$directory/baton.yaml" <<'YAML'
cluster: other
key-file: key
heartbeat: { port: 7114 }
control: { group: adm }
nodes: { a: { address: 192.0.2.13 }, b: { address: 192.0.2.14 }, beta: { address: 192.0.2.12, role: witness } }
groups: { web: { virtual-addresses: [192.0.2.20/24 on eth0], priority: { a: 200, b: 100 } } }
YAML
  lab_on beta baton keygen "$directory/key"
  lab_on beta systemctl start baton-witness
  within 5 lab_on beta baton status --runtime-directory /run/baton-witness/other
  lab_on beta setpriv --reuid daemon --regid daemon --groups baton baton status --runtime-directory /run/baton-witness/other
  process=$(lab_on beta systemctl show --property MainPID --value baton-witness)
  lab_on beta grep -q '^CapEff:[[:space:]]*0*$' "/proc/$process/status"
  [ "$(lab_on beta stat -c %U "/proc/$process")" != root ]
  [ "$(lab_on beta systemctl show --property LimitMEMLOCK --value baton-witness)" = infinity ]
  if may_lift_limits beta; then keeps_code beta "$process"; fi
  lab_on beta kill -KILL "$process"
  within 5 lab_on beta baton status --runtime-directory /run/baton-witness/other
  lab_on beta systemctl stop baton-witness
  [ "$(lab_on beta systemctl show --property Result --value baton-witness)" = success ]
  fails lab_on beta sh -c "journalctl --unit baton-witness | grep -i 'denied\\|not permitted'"
  lab_on beta rm -r "$directory"
}

# It removes every address that is not in its own files, Baton's too. The one that the host was given by hand has to go first: without
# the broadcast address that networkd would set, networkd 252 tries to add it for ever.
survives_networkd() {
  local file=/etc/systemd/network/10-eth0.network repairs
  printf '%s\n' "[Match]" Name=eth0 "[Network]" Address=192.0.2.11/24 >"$LAB/alpha/root$file"
  lab_on alpha ip address flush dev eth0
  lab_on alpha systemctl start systemd-networkd
  within 10 is_master alpha
  within 10 has_address_back 0
  repairs=$(count_repairs)
  lab_on alpha networkctl reconfigure eth0
  within 5 has_address_back "$repairs"
  is_master alpha
  lab_on alpha systemctl stop systemd-networkd.socket systemd-networkd
  lab_on alpha rm "$file"
}
count_repairs() { lab_on alpha journalctl --unit batond | grep -c 'another program removed 192.0.2.10'; }

# usage: has_address_back EARLIER_REPAIRS
has_address_back() { [ "$(count_repairs)" -gt "$1" ] && [[ $(lab_on alpha ip -4 address show eth0) == *192.0.2.10/32* ]]; }

# Only root may read the key with which the service asks etcd. What it was last told counts for two seconds.
asks_etcd() {
  local files=$LAB/etcd host
  mkdir "$files"
  openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:prime256v1 -nodes -days 1 -subj /CN=baton \
    -addext subjectAltName=IP:192.0.2.1 -keyout "$files/baton.key" -out "$files/baton.pem"
  ip netns exec "$LAB_ID-client" etcd --data-dir "$files/data" --listen-peer-urls http://192.0.2.1:2380 \
    --listen-client-urls https://192.0.2.1:2379 --advertise-client-urls https://192.0.2.1:2379 --client-cert-auth \
    --cert-file "$files/baton.pem" --key-file "$files/baton.key" --trusted-ca-file "$files/baton.pem" 2>"$LAB/etcd.log" &
  for host in alpha beta; do
    install -D --mode 600 --target-directory "$LAB/$host/root/etc/baton/etcd" "$files"/baton.*
    configure "$host" "arbiter:" "  etcd:" "    endpoints: [https://192.0.2.1:2379]" "    ca-file: /etc/baton/etcd/baton.pem" \
      "    client-certificate: /etc/baton/etcd/baton.pem" "    client-key: /etc/baton/etcd/baton.key"
    lab_on "$host" systemctl reload batond
  done
  within 10 has_arbiter
  lab_halt beta cut
  sleep 4
  is_master alpha
  ip netns exec "$LAB_ID-client" etcdctl --endpoints https://192.0.2.1:2379 --cacert "$files/baton.pem" \
    --cert "$files/baton.pem" --key "$files/baton.key" get --prefix /baton/lab/web/master | grep '^alpha '
  lab_boot beta
  within 10 has_standby
  fails lab_on alpha sh -c "journalctl --unit batond --unit baton-helper --since -30s | grep -i 'denied\|not permitted'"
  # While a majority decides, nobody may take the arbiter away.
  for host in alpha beta; do lab_on "$host" systemctl stop batond; done
  for host in alpha beta; do configure "$host"; done
  lab_on beta systemctl start batond
  kill %%
}
has_arbiter() { [[ $(lab_on alpha baton status web) == *"192.0.2.1:2379: responded"* ]]; }

# answers STATUS PATH: whether baton-web on alpha does.
answers() {
  # shellcheck disable=SC2016
  lab_on alpha bash -c 'exec 3<>/dev/tcp/127.0.0.1/7113 && printf "GET %s HTTP/1.1\r\n\r\n" "$1" >&3 &&
    read -r _ status _ <&3 && [ "$status" = "$0" ]' "$1" "$2"
}

# Root sees who has the host's part in the cluster, though that is a user with fewer rights.
refuses_second() {
  local output
  output=$(lab_on alpha baton check /etc/baton/baton.yaml 2>&1)
  [[ $output != *"is using UDP port"* ]]
  output=$(lab_on alpha timeout 10 batond --config /etc/baton/baton.yaml --state-directory /run 2>&1) && return 1
  echo "$output"
  [[ $output == *"another batond (process $(process agent))"* ]]
  is_whole
  is_master alpha
}

starts() {
  lab_on alpha systemctl stop batond
  lab_on alpha systemctl start batond
  within 5 is_whole
  within 5 is_master alpha
}

boots() {
  hands_over lab_halt alpha
  lab_boot alpha
  within 5 is_whole
  within 5 is_master alpha
  # How the service ended before that is in the journal of the boot before.
  lab_on alpha journalctl --boot -1 --unit batond --grep "Failed with|Deactivated" --output cat |
    tail -n 1 | grep Deactivated
}

# The service waits for the network, however long that takes.
boots_with_late_address() {
  local dropin=$LAB/alpha/root/etc/systemd/system/lab-network.service.d
  lab_halt alpha
  mkdir "$dropin"
  printf '[Service]\nExecStartPre=sleep 3\n' >"$dropin/late.conf"
  lab_boot alpha
  rm -r "$dropin"
  within 5 is_whole
  within 5 is_master alpha
  [ "$(property NRestarts)" = 0 ]
}

# It may also come when systemd thinks that the network is there, as from a slow DHCP server.
boots_before_address() {
  local root=$LAB/alpha/root
  lab_halt alpha
  systemctl --quiet --root "$root" disable lab-network
  lab_boot alpha
  systemctl --quiet --root "$root" enable lab-network
  sleep 3
  lab_on alpha systemctl start lab-network
  within 5 is_whole
  within 5 is_master alpha
}

# Without a configuration nothing starts and nothing fails, so that a host can boot before it has one.
misses_configuration() {
  lab_on alpha systemctl stop batond
  rm "$LAB/alpha/root/etc/baton/baton.yaml"
  fails lab_on alpha systemctl start batond
  [ "$(property ActiveState)" = inactive ]
}

refuses_start() {
  lab_on alpha systemctl stop batond
  configure alpha "    prioritty: 5"
  fails lab_on alpha systemctl start batond
  # Nor is it tried again.
  sleep 1
  [ "$(property ActiveState) $(property ExecMainStatus) $(property NRestarts)" = "failed 78 0" ]
  [[ $(lab_on alpha systemctl status batond --lines 20 --full) == *prioritty* ]]
}

logs() {
  local entries
  entries=$(lab_on alpha journalctl --unit batond --identifier batond --priority notice --output json \
    --output-fields PRIORITY,MESSAGE BATON_GROUP=web BATON_KIND=transition)
  grep '"PRIORITY":"5"' <<<"$entries" | grep '"MESSAGE":"web: [a-z]* -> '
  fails grep kind= <<<"$entries"
}

# What the unit forbids must not be in the way of what the configuration may ask for.
runs_programs() {
  local root=$LAB/alpha/root
  mkdir -p "$root/usr/local/lib/lab"
  # A hook does what an operator needs when an address has come.
  cat >"$root/usr/local/lib/lab/hook" <<'HOOK'
#!/bin/sh -e
systemctl reload nginx
ip route replace 198.51.100.0/24 via 192.0.2.1
echo $BATON_TO >/run/baton/hooked
HOOK
  cat >"$root/usr/local/lib/lab/check" <<'CHECK'
#!/bin/sh -e
[ "$(id -un)" = games ]
ping -c 1 127.0.0.1
CHECK
  chmod 755 "$root/usr/local/lib/lab"/*
  configure alpha "    probes: { mine: { exec: [/usr/local/lib/lab/check], user: games, interval: 1s } }" \
    "    hooks: { master: [/usr/local/lib/lab/hook] }" "realtime: true"
  lab_on alpha systemctl restart batond
  within 5 is_master alpha
  within 5 lab_on alpha grep master /run/baton/hooked
  [[ $(lab_on alpha ip route) == *198.51.100.0/24* ]]
  within 5 passes_probe
  lab_on alpha setpriv --reuid daemon --regid daemon --groups baton baton status
  fails lab_on alpha setpriv --reuid daemon --regid daemon --clear-groups baton status
  fails lab_on alpha sh -c "journalctl --unit batond --since -5s | grep 'real-time scheduling is configured'"
}

passes_probe() { [[ $(lab_on alpha baton probes) == *passing*passed* ]]; }

# survives_hanging PROCESS: the other one replaces it, and systemd has nothing to do.
survives_hanging() {
  local hanging
  hanging=$(process "$1")
  lab_on alpha kill -STOP "$hanging"
  within 10 fails lab_on alpha kill -0 "$hanging"
  within 10 is_whole
  within 10 is_master alpha
  [ "$(property NRestarts)" = 0 ]
}

reloads() {
  local agent since=$EPOCHREALTIME
  agent=$(process agent)
  configure alpha "    preempt-delay: 1s"
  lab_on alpha systemctl reload batond
  within 5 lab_on alpha sh -c "journalctl --unit batond --since @$since BATON_KIND=configuration | grep reloaded"
  # systemd needs a moment to do harm.
  sleep 0.5
  is_whole
  [ "$(process agent)" = "$agent" ]
  [ "$(property Result)" = success ]
}

refuses_reload() {
  local agent
  agent=$(process agent)
  configure alpha "    prioritty: 5"
  fails lab_on alpha systemctl reload batond
  lab_on alpha sh -c "journalctl --unit batond --since -5s | grep prioritty"
  sleep 0.5
  is_whole
  [ "$(process agent)" = "$agent" ]
}

restarts() {
  local agent
  agent=$(process agent)
  hands_over lab_on alpha systemctl restart batond
  within 5 is_whole
  within 5 is_master alpha
  [ "$(process agent)" != "$agent" ]
  [ "$(property Result)" = success ]
}

stops() {
  hands_over lab_on alpha systemctl stop batond
  [ "$(property ActiveState) $(property Result)" = "inactive success" ]
  is_gone
}

# Neither process, address nor gate is left.
is_gone() {
  local addresses tables
  fails process agent
  fails process guardian
  # Not within the comparison, where a command that fails would pass for one that finds nothing.
  addresses=$(lab_on alpha ip address)
  tables=$(lab_on alpha nft list tables)
  [[ $addresses != *192.0.2.10* && $tables != *baton* ]]
  is_master beta
}

# Replacing takes less than a ms to some ms. Whatever the agent has done by then, the next pair is whole and systemd knows it.
survives_death_between() {
  local turns
  for turns in $(seq 1000 50 3000); do
    # Counting is a wait that is shorter than sleep(1) can.
    # shellcheck disable=SC2016
    lab_on alpha sh -c 'kill -KILL "$1"; i=0; while [ $i -lt "$3" ]; do i=$((i + 1)); done; kill -KILL "$2"' - \
      "$(process guardian)" "$(process agent)" "$turns"
    sleep 0.3
    within 10 is_whole
  done
  # So many hiccups have cost alpha the group.
  within 10 takes_over_by_hand alpha
  within 5 is_master alpha
}
takes_over_by_hand() { is_master "$1" || lab_on "$1" baton handover web --to "$1"; }

# after_deaths NEXT "PROCESS[+PROCESS] ...": kills them one after the other, each time when the service is whole again.
after_deaths() {
  local next=$1 death processes
  for death in $2; do
    mapfile -t processes < <(for name in ${death//+/ }; do process "$name"; done)
    # Stopped first, so that none of them can still replace the other.
    lab_on alpha kill -STOP "${processes[@]}"
    lab_on alpha kill -KILL "${processes[@]}"
    sleep 0.3
    within 10 is_whole
  done
  within 10 is_master alpha
  "$next"
}
