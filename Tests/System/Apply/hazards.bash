# shellcheck shell=bash
# The cases of Tests/System/Apply/run in which the change would do harm.

try_hazards() {
  try "hazard: a firewall on a stopped standby" refuses_firewall
  try "hazard: a misspelt interface" refuses_interface
  try "hazard: the client's address" refuses_address
  try "VIP: a wrong digit" refuses_typo
  try "hazard: an interface without carrier" rolls_back_at_once
  # The VIP goes to the standby and back, and each move may cost the request that is under way.
  may_lose=4 try "VIP: removed by restarts" removes_by_restart
  may_lose=4 try "VIP: the successor lacks one" keeps_address
  may_lose=30 try "VIP: it keeps moving" stops_flapping
  # The service stays down until the case starts it again, so lost requests say nothing here.
  may_lose=1000000 try "VIP: a hook stops the service" notices_outage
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

refuses_typo() {
  vip=192.0.3.10 describe >"$LAB/alpha/root/srv/next.yaml"
  ends_with 5 operate baton apply /srv/next.yaml
  has_said "is in no network"
  has_said "removes $vip"
  operate baton apply /srv/next.yaml --force --dry-run
  is_in_force alpha beta gamma
  # Such a VIP may be added, and replaced by another.
  edit "tcp: 127.0.0.1:80" 192.0.3.10
  operate baton apply
  edit "tcp: 127.0.0.1:80" 192.0.4.10
  operate baton apply
  is_in_force alpha beta gamma
}

# Only the daemon notices this one.
rolls_back_at_once() {
  local host
  trap 'lab_on alpha ip link delete eth1; lab_on beta ip link delete eth1' EXIT
  for host in alpha beta; do
    lab_on "$host" ip link add eth1 up type veth peer name eth1-end
    # Without an address in the VIP's network, the file would be refused before the first step.
    lab_on "$host" ip address add 192.0.2.250/24 dev eth1 noprefixroute
  done
  describe "tcp: 127.0.0.1:80" | sed s/eth0/eth1/ >"$LAB/alpha/root/srv/next.yaml"
  ends_with 1 operate baton apply /srv/next.yaml
  has_said "beta cannot use every VIP"
  is_in_force alpha beta gamma
}

second=192.0.2.20
answers() { ip netns exec "$LAB_ID-client" ping -c 1 -W 1 "$1"; }
obstacle_is() { status_holds alpha "any(.groups[]; .stopObstacle == $1)"; }

# needing_restart [VIP...]: writes /srv/next.yaml on alpha.
needing_restart() {
  { describe "tcp: 127.0.0.1:80" "$@"; echo "control: { group: daemon }"; } | tee "$LAB/wanted" >"$LAB/alpha/root/srv/next.yaml"
}

# The standby has dropped the second VIP by the time that the master restarts.
removes_by_restart() {
  edit "tcp: 127.0.0.1:80" "$second"
  operate baton apply
  needing_restart
  operate baton apply /srv/next.yaml
  has_said "alpha: restart"
  is_in_force alpha beta gamma
  fails answers "$second"
}

# The standby never gets the second VIP, so the master restarts only with a file that drops it.
keeps_address() {
  edit "tcp: 127.0.0.1:80" "$second"
  operate baton apply --skip beta
  within 5 obstacle_is '"missing-addresses"'
  needing_restart "$second"
  ends_with 1 operate baton apply /srv/next.yaml --skip beta --timeout 1s
  has_said "its configuration lacks $second"
  answers "$second"
  needing_restart
  operate baton apply /srv/next.yaml --skip beta
  is_in_force alpha gamma
}

# A probe lowers the priority of whichever node has the VIP.
stops_flapping() {
  local host
  for host in alpha beta; do
    printf '#!/bin/sh\n! ip -o address | grep -qwF %s\n' "$vip" >"$LAB/$host/root/usr/local/bin/lacks-vip"
    chmod 755 "$LAB/$host/root/usr/local/bin/lacks-vip"
  done
  describe "exec: [/usr/local/bin/lacks-vip], weight: -150" >"$LAB/alpha/root/srv/next.yaml"
  ends_with 1 operate baton apply /srv/next.yaml
  has_said "web keeps moving"
  is_in_force alpha beta gamma
  # Once that file is in force, the repair is not blamed for the moves.
  for host in alpha beta; do
    cp "$LAB/alpha/root/srv/next.yaml" "$(file_of "$host" baton.yaml)"
    lab_on "$host" baton reload
  done
  edit
  lab_on alpha baton apply
  # Each move before the repair has doubled the delay of alpha's failback, up to 300 s.
  within 320 is_settled
  is_in_force alpha beta gamma
}

notices_outage() {
  trap 'lab_on alpha systemctl start nginx; lab_on beta systemctl start nginx' EXIT
  { describe; echo "    hooks: { master: [/usr/bin/systemctl, stop, nginx] }"; echo "control: { group: daemon }"; } \
    >"$LAB/alpha/root/srv/next.yaml"
  ends_with 1 operate baton apply /srv/next.yaml
  has_said "web is down"
  is_in_force alpha beta gamma
}
