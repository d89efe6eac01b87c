# What the agent must be able to do within the sandbox of its unit.

try_sandbox() {
  try "sandbox: IPv6 behind a virtual MAC address" switches_ipv6_on
  try "sandbox: BGP with a password" speaks_bgp
}

has_ipv6_address() { [[ $(lab_on alpha ip -6 address show dev vmac0) == *2001:db8::10/* ]]; }

# The new interface begins without IPv6, and only a file below /proc/sys changes that.
switches_ipv6_on() {
  local host
  # As on a real host, the settings of its own network are writable. A container's are not by default.
  lab_halt alpha
  SYSTEMD_NSPAWN_API_VFS_WRITABLE=network lab_boot alpha
  within 10 is_master alpha
  lab_on alpha sysctl --quiet --write net.ipv6.conf.default.disable_ipv6=1
  for host in alpha beta; do
    configure "$host" "  six:" "    virtual-addresses: [2001:db8::10/64 on eth0]" "    priority: { alpha: 200, beta: 100 }" \
      "    virtual-mac: true" "    virtual-router: 51"
    lab_on "$host" systemctl reload batond
  done
  within 10 has_ipv6_address
  for host in alpha beta; do
    configure "$host"
    lab_on "$host" systemctl reload batond
  done
  lab_on alpha sysctl --quiet --write net.ipv6.conf.default.disable_ipv6=0
}

has_bgp_route() { [[ $(ip -n "$LAB_ID-client" route show 203.0.113.10) == *"via ${1}"* ]]; }

# The client is the router. Only root may read the password, so the agent gets it from the helper.
speaks_bgp() {
  local host status since
  cat >"$LAB/bird.conf" <<BIRD
router id $LAB_CLIENT;
protocol device {}
protocol kernel { ipv4 { export all; }; }
template bgp baton { local as 65000; passive on; password "sesame"; ipv4 { import all; export none; }; }
protocol bgp from baton { neighbor 192.0.2.11 as 65001; }
protocol bgp from baton { neighbor 192.0.2.12 as 65001; }
BIRD
  ip netns exec "$LAB_ID-client" bird -c "$LAB/bird.conf" -s "$LAB/bird.socket" -P "$LAB/bird.pid"
  trap 'kill "$(cat "$LAB/bird.pid")"' EXIT
  for host in alpha beta; do
    (umask 077; echo sesame >"$LAB/$host/root/etc/baton/bgp-password")
    configure "$host" "  routed: { virtual-addresses: [203.0.113.10/32 on lo], priority: { alpha: 200, beta: 100 }, bgp: true }" \
      "bgp: { as: 65001, peers: [{ address: $LAB_CLIENT, as: 65000, password-file: /etc/baton/bgp-password }] }"
    lab_on "$host" systemctl reload batond
  done
  within 10 has_bgp_route 192.0.2.11
  ip netns exec "$LAB_ID-client" ping -c 1 -W 1 203.0.113.10
  status=$(lab_on alpha cat "/proc/$(lab_on alpha pgrep -u baton-prober -x baton-speaker)/status")
  [[ $status == *$'CapPrm:\t0000000000000000'* ]]
  # The speaker runs in the helper's service, and ends with it.
  since=$EPOCHREALTIME
  lab_on alpha systemctl restart baton-helper
  within 10 lab_on alpha journalctl --unit batond --since "@$since" --grep "BGP session .* is established"
  # The group may have moved meanwhile, and its failback would wait for 10 s.
  within 5 lab_on alpha sh -c 'baton is-master routed || baton handover routed --to alpha'
  within 10 has_bgp_route 192.0.2.11
  lab_on alpha systemctl stop batond
  within 5 has_bgp_route 192.0.2.12
}
