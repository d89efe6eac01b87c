# Cases in which real servers are drained or fail. Tests/System/Kernel/cases reads this.
# shellcheck shell=bash disable=SC2154,SC2034

# drain_two HOST [OPTION...]: gives the command for the second server there.
drain_two() { "$programs/baton" drain s81 10.0.0.22 "${@:2}" --runtime-directory "$work/$1"; }

hears_beta() { "$programs/baton" status web --runtime-directory "$work/alpha" | grep -E "^beta +standby .* yes"; }

drained_server() {
  local more inside="10.0.0.1/24 on eth0" ways=("81 rr nat")
  farm
  more=$(services)
  begin eth0
  within 10 left one three two
  within 60 hears_beta
  drain_two alpha --for 1h
  power_off
  within 10 left one three

  # A node that has lost its state learns the drain before it serves.
  boot_alpha
  within 60 ip netns exec alpha grep -E '0A000016:0051 +Masq +0 ' /proc/net/ip_vs
  within 60 serves alpha
  left one three

  # A node that has missed the end does not bring the drain back.
  power_off
  drain_two beta --end | grep "not confirmed by alpha"
  ip -n switch link set alpha-eth0 up
  launch alpha
  within 90 serves alpha
  within 10 left one three two
}

# With many services, the emulated processors would miss the probes' timeouts.
patiently() { sed 's/interval: 1s/interval: 3s, timeout: 3s/'; }

# Whether every server has passed its probe on alpha.
all_pass() {
  "$programs/baton" services --json --runtime-directory "$work/alpha" >"$work/verdicts" &&
    ! grep -E '"verdict" *: *"(failing|unknown)"' "$work/verdicts"
}

# await_fates TARGET...: opens the connections of `clients fates`.
await_fates() {
  within 60 all_pass
  : >"$work/fates"
  ip netns exec client "$clients" fates "$@" >"$work/fates" &
  waiter=$!
  within 60 grep open "$work/fates"
}

end_fates() {
  kill "$waiter"
  wait "$waiter"
  cat "$work/fates"
}

# fated NUMBER PATTERN: whether so many connections have met such a fate.
fated() { [ "$(grep -cE "$2" "$work/fates")" = "$1" ]; }

# lacks_two HOST: whether the second server has left the service on port 81.
lacks_two() { ! ip netns exec "$1" grep -F 0A000016:0051 /proc/net/ip_vs; }
has_filter() { ip netns exec "$1" nft list table inet baton.kernel/stranded; }
lacks_filter() { ! has_filter "$1"; }

# Gives the farm and its client IPv6 addresses too.
add_ipv6() {
  local host number=21
  for host in one two three; do
    ip -n "$host" address add "2001:db8:1::$number/64" dev eth0 nodad
    ip -n "$host" route add default via 2001:db8:1::1
    number=$((number + 1))
  done
  number=11
  for host in alpha beta; do
    ip -n "$host" address add "2001:db8::$number/64" dev eth0 nodad
    ip -n "$host" address add "2001:db8:1::$number/64" dev eth0 nodad
    ip netns exec "$host" sysctl -qw net.ipv6.conf.all.forwarding=1
    # Clients and servers are on one link here, and are not to notice.
    ip netns exec "$host" nft 'add table ip6 quiet; add chain ip6 quiet out { type filter hook output priority 0; };
      add rule ip6 quiet out icmpv6 type nd-redirect drop'
    number=$((number + 1))
  done
  ip -n client address add 2001:db8::1/64 dev eth0 nodad
}

# The services of `failed_server` beyond those of $ways.
further_services() {
  local rest="scheduler: rr, probe: { tcp: 'server:81', interval: 1s, fall: 2 }" servers="servers: [10.0.0.21, 10.0.0.22, 10.0.0.23]"
  printf '      %s\n' "sticky: { port: 82, address: 192.0.2.10, persistence: 5m, $servers, $rest }" \
    "kept: { port: 83, address: 192.0.2.10, on-failure: drain, $servers, $rest }" \
    "marked: { mark: 7, $servers, $rest }" \
    "datagrams: { port: 81/udp, address: 192.0.2.10, $servers, $rest }" \
    "six: { port: 81, address: '2001:db8::10', servers: ['2001:db8:1::21', '2001:db8:1::22', '2001:db8:1::23'], $rest }"
}

# The server loses its cable, so it closes no connection. Port 85 belongs to another program's service with the same server.
failed_server() {
  local more inside="10.0.0.1/24 on eth0, 2001:db8::10/64 on eth0, 2001:db8:1::1/64 on eth0"
  local ways=("81 rr nat" "87 rr dr" "88 rr tunnel") waiter began
  local targets=("192.0.2.10,"{81,82,83,84,85,87,88}",tcp" "192.0.2.10,81,udp" "2001:db8::10,81,tcp")
  farm
  add_ipv6
  more=$({ services; further_services; } | patiently)
  ip netns exec alpha nft 'add table ip marks; add chain ip marks in { type filter hook prerouting priority -150; };
    add rule ip marks in ip daddr 192.0.2.10 tcp dport 84 ct state != invalid meta mark set 7'
  begin eth0
  many_clients
  ip netns exec alpha ipvsadm --add-service --tcp-service 192.0.2.10:85 --scheduler rr
  ip netns exec alpha ipvsadm --add-server --tcp-service 192.0.2.10:85 --real-server 10.0.0.22 --masquerading
  within 10 left one three two

  await_fates "${targets[@]}"
  ip -n switch link set two-eth0 nomaster
  within 20 lacks_two alpha
  ip -n switch link set two-eth0 master switch
  within 60 all_pass
  end_fates
  fated 54 alive

  await_fates "${targets[@]}"
  ip -n switch link set two-eth0 nomaster
  began=$SECONDS
  within 40 fated 12 "two reset" || { cat "$work/fates"; return 1; }
  echo "    waiting clients are reset $((SECONDS - began)) s after their server's failure" >>"$work/figures"
  ask return 82 192.0.2.{101..106} | grep "6 of 6: one three$"
  [ "$(ip netns exec alpha sysctl -n net.ipv4.vs.expire_nodest_conn)" = 0 ]
  ip -n switch link set two-eth0 master switch
  within 90 lacks_filter alpha
  end_fates
  fated 2 ",83,tcp two alive"
  fated 6 ",85,tcp two alive"
  fated 32 "(one|three) alive"
}

# The master dies with the server, so its successor has to reset the connections that were synced to it.
failed_server_and_master() {
  local more top="connection-sync: eth0" inside="10.0.0.1/24 on eth0" ways=("81 rr nat" "87 rr dr") waiter
  farm
  more=$({ services; further_services | grep datagrams; } | patiently)
  begin eth0
  many_clients
  within 10 left one three two
  await_fates "192.0.2.10,"{81,87}",tcp" "192.0.2.10,81,udp"
  # The kernel tells the other host of what is new within two seconds.
  sleep 3
  ip -n switch link set two-eth0 nomaster
  power_off
  within 40 fated 4 "two reset"
  sleep 3
  end_fates
  fated 2 "udp two refused"
  fated 12 "(one|three) alive"
  has_filter beta
  ip netns pids beta | sort -n | head -n 1 | xargs kill
  within 20 lacks_filter beta
}
