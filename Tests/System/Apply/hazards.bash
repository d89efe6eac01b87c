# shellcheck shell=bash
# The cases of Tests/System/Apply/run in which the change would do harm.

try_hazards() {
  try "hazard: a firewall on a stopped standby" refuses_firewall
  try "hazard: a misspelt interface" refuses_interface
  try "hazard: the client's address" refuses_address
  try "hazard: an interface without carrier" rolls_back_at_once
}

refuses_firewall() {
  lab_on beta systemctl stop batond
  trap 'ip netns exec "$LAB_ID-beta" nft delete table inet closed' EXIT
  ip netns exec "$LAB_ID-beta" nft 'add table inet closed; add chain inet closed in { type filter hook input priority 0; };
    add rule inet closed in udp dport 7112 drop'
  ends_with 5 operate baton apply
  has_said "inet closed"
  fails lab_on beta systemctl --quiet is-active batond
}

# A standby in maintenance has no eligibility to lose, so its step would reveal nothing.
refuses_interface() {
  trap 'lab_on beta baton maintenance off' EXIT
  lab_on beta baton maintenance on
  describe "tcp: 127.0.0.1:80" | sed s/eth0/eht0/ >"$LAB/alpha/root/srv/next.yaml"
  ends_with 5 operate baton apply /srv/next.yaml
  has_said "alpha and beta refuse"
  is_in_force alpha beta gamma
}

refuses_address() {
  describe "tcp: 127.0.0.1:80" "$LAB_CLIENT" >"$LAB/alpha/root/srv/next.yaml"
  ends_with 5 operate baton apply /srv/next.yaml
  has_said "is in use"
  operate baton apply /srv/next.yaml --force --dry-run
  is_in_force alpha beta gamma
}

# Only the daemon notices this one.
rolls_back_at_once() {
  local host
  trap 'lab_on alpha ip link delete eth1; lab_on beta ip link delete eth1' EXIT
  for host in alpha beta; do lab_on "$host" ip link add eth1 up type veth peer name eth1-end; done
  describe "tcp: 127.0.0.1:80" | sed s/eth0/eth1/ >"$LAB/alpha/root/srv/next.yaml"
  ends_with 1 operate baton apply /srv/next.yaml
  has_said "beta cannot use every VIP"
  is_in_force alpha beta gamma
}
