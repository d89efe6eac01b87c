# Four anycast balancers behind a router that spreads clients by ECMP. Tests/System/Kernel/cases reads this.
#
#     client ── router (BIRD) ── switch ── alpha, beta, gamma, delta
#                                   └───── one, two, three (real servers, which reply directly)
balancers=(alpha beta gamma delta)
anycast_address=203.0.113.10
# Port, scheduler, forwarding. `rr` shows what happens when the balancers choose differently.
anycast_ways=("81 mh dr" "82 mh tunnel" "83 rr dr")
# For each way, and each from an address of its own, since `mh` hashes the client's address.
talkers=250

# plug HOST NUMBER: puts a host on the switch, behind the router.
plug() {
  [ -e "/run/netns/$1" ] || add_host "$1"
  ip -n "$1" address add "192.0.2.$2/24" dev eth0
  [ "$1" = router ] || ip -n "$1" route add default via 192.0.2.1
}

start_router() {
  plug router 1
  ip -n client link delete eth0
  ip -n router link add eth1 up type veth peer name eth0 netns client
  ip -n router address add 10.1.0.1/24 dev eth1
  ip -n router route add 198.51.100.0/24 via 10.1.0.2
  ip netns exec router sysctl -qw net.ipv4.ip_forward=1 net.ipv4.fib_multipath_hash_policy=1
  ip -n client link set eth0 up
  ip -n client address add 10.1.0.2/24 dev eth0
  ip -n client route add default via 10.1.0.1
  ip -n client route add local 198.51.100.0/24 dev lo
  mkdir -p "$work/router"
  cat >"$work/router/bird.conf" <<CONF
log stderr all;
router id 192.0.2.1;
protocol device {}
protocol kernel { ipv4 { export all; }; merge paths on; }
template bgp balancer { local as 65000; passive; error wait time 1, 1; ipv4 { import all; export none; }; }
$(for number in 11 12 13 14; do echo "protocol bgp from balancer { neighbor 192.0.2.$number as 65001; }"; done)
CONF
  ip netns exec router bird -f -c "$work/router/bird.conf" -s "$work/router/socket" >"$work/router/log" 2>&1 &
  disown
}

start_real_servers() {
  local host number=21
  for host in one two three; do
    plug "$host" $((number++))
    ip netns exec "$host" sysctl -qw net.ipv4.conf.all.arp_ignore=1 net.ipv4.conf.all.arp_announce=2 \
      net.ipv4.conf.all.rp_filter=0 net.ipv4.conf.tunl0.rp_filter=0
    ip -n "$host" link set tunl0 up
    ip -n "$host" address add "$anycast_address/32" dev tunl0
    work "$host"
  done
}

# Four agents share two emulated processors, so their timers are long and they probe nothing.
configure_balancer() {
  local port scheduler forwarding
  mkdir -p "$work/$1"
  cp "$work/key" "$work/$1/key"
  cat >"$work/$1/baton.yaml" <<YAML
node: $1
cluster: kernel
key-file: key
heartbeat: { interval: 4s }
bgp: { as: 65001, hold-time: 20s, peers: [{ address: 192.0.2.1, as: 65000 }] }
nodes:
  alpha: { address: 192.0.2.11 }
  beta: { address: 192.0.2.12 }
  gamma: { address: 192.0.2.13 }
  delta: { address: 192.0.2.14 }
groups:
  web:
    mode: anycast
    drain: 3s
    bgp: true
    virtual-addresses: [$anycast_address/32 on lo]
    services:
YAML
  while read -r port scheduler forwarding; do
    echo "      s$port: { port: $port, servers: [192.0.2.21, 192.0.2.22, 192.0.2.23], scheduler: $scheduler, forwarding: $forwarding, probe: off }"
  done < <(printf '%s\n' "${anycast_ways[@]}") >>"$work/$1/baton.yaml"
}

# start_balancers SLOPPY: the whole network, with that value of sloppy_tcp.
start_balancers() {
  local host number=11
  modprobe -a ip_vs ipip
  start_router
  start_real_servers
  for host in "${balancers[@]}"; do
    plug "$host" $((number++))
    ip netns exec "$host" sysctl -qw "net.ipv4.vs.sloppy_tcp=$1"
    configure_balancer "$host"
    launch "$host"
    # One at a time: starting is what costs the emulator most.
    within 90 next_hops $((number - 11))
  done
}

# next_hops NUMBER: whether the router spreads clients over so many balancers.
next_hops() { sleep 0.5 && [ "$(ip -n router route show "$anycast_address" | grep -c via)" = "$1" ]; }

# kept EVENT HOPS COMMAND...: notes how many busy connections outlive the command, after which the router has so many next hops.
kept() {
  local talker
  ip netns exec client "$clients" talk "$anycast_address" 198.51.100 "$talkers" "${anycast_ways[@]%% *}" >"$work/kept" &
  talker=$!
  within 60 grep open "$work/kept"
  "${@:3}"
  within 60 next_hops "$2"
  kill "$talker"
  wait "$talker"
  printf '    %-20s' "$1" >>"$work/figures"
  printf '%s\n' "${anycast_ways[@]}" | join - <(sed 1d "$work/kept") | cut -d ' ' -f 2- | paste -s -d ';' | sed 's/;/; /g' >>"$work/figures"
}

# all_kept PORT... and some_lost PORT...: what the last `kept` must have found.
all_kept() { for port in "$@"; do grep -x "$port $talkers of $talkers" "$work/kept"; done; }
some_lost() { for port in "$@"; do awk -v port="$port" '$1 == port && $2 > 0 && $2 < $4' "$work/kept" | grep .; done; }

on_balancer() { "$programs/baton" "${@:2}" --runtime-directory "$work/$1"; }

unplug() {
  ip -n switch link set "$1-eth0" down
  namespace_kill "$1"
}

stop_balancer() { comm -12 <(ip netns pids "$1" | sort) <(pgrep -x batond | sort) | xargs kill; }

# The router hashes anew whenever a balancer leaves or joins. The one that gets a connection must find the same real server.
anycast_keeps_connections() {
  start_balancers 1
  kept "maintenance" 3 on_balancer beta maintenance on
  all_kept 81 82
  some_lost 83
  kept "end of maintenance" 4 on_balancer beta maintenance off
  all_kept 81 82
  some_lost 83
  kept "stop" 3 stop_balancer beta
  all_kept 81 82
  kept "start" 4 launch beta
  all_kept 81 82
  kept "power failure" 3 unplug beta
  all_kept 81 82
}

anycast_without_sloppy_tcp() {
  start_balancers 0
  ip netns exec alpha "$programs/baton" check --verbose "$work/alpha/baton.yaml" >"$work/check" 2>&1
  grep sloppy_tcp "$work/check"
  kept "maintenance" 3 on_balancer beta maintenance on
  some_lost 81 82 83
  kept "end of maintenance" 4 on_balancer beta maintenance off
  some_lost 81 82 83
}
