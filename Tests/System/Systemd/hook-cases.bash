# shellcheck shell=bash
# A `master` hook that restarts the service which the group probes. If that failed the probe, each move would cause the next.

try_hooks() {
  # Both agents are stopped to get the new file, and the address is away until one has started again.
  limit=10000 try "restarting hook: the probe of init" moves_once file_of_init
  limit=10000 try "restarting hook: imported files" moves_once file_of_import
}

# What `baton init` writes beside a running nginx, with the hook and the heartbeat of the other cases.
file_of_init() {
  local file=$LAB/alpha/root/etc/baton/init.yaml
  lab_on alpha baton init --yes --node alpha=192.0.2.11 --node beta=192.0.2.12 --address 192.0.2.10/24 --output /etc/baton/init.yaml >&2
  grep -q '^    probes:' "$file"
  sed -e 's/^cluster: .*/cluster: lab/' -e '/^    probes:/i\    hooks: { master: [/usr/bin/systemctl, restart, nginx] }' "$file"
  echo "heartbeat: { interval: ${interval}ms }"
  rm "$file"
}

file_of_import() {
  local priority
  for priority in 200 100; do
    cat >"$LAB/alpha/root/srv/keepalived-$priority.conf" <<CONF
global_defs {
  script_user root
}
vrrp_script nginx {
  script "/usr/bin/curl -sf http://127.0.0.1/"
  interval 2
  fall 2
  rise 2
}
vrrp_instance web {
  state BACKUP
  interface eth0
  virtual_router_id 51
  priority $priority
  virtual_ipaddress {
    192.0.2.10/24
  }
  track_script {
    nginx
  }
  notify_master "/usr/bin/systemctl restart nginx"
}
CONF
  done
  lab_on alpha baton import keepalived /srv/keepalived-{200,100}.conf --node alpha=192.0.2.11 --node beta=192.0.2.12 --name lab --output -
  rm "$LAB"/alpha/root/srv/keepalived-{200,100}.conf
}

# moves_once FUNCTION: with the configuration that the function prints.
moves_once() {
  local host term run
  trap 'stop_hooks; settle' EXIT
  term=$(newest_term)
  stop_hooks
  "$1" >"$LAB/hooks.yaml"
  for host in alpha beta; do cat "$LAB/hooks.yaml" >"$LAB/$host/root/etc/baton/baton.yaml"; done

  run=$(nginx_run alpha)
  for host in alpha beta; do lab_on "$host" systemctl start batond; done
  within 15 has_restarted_nginx alpha "$run"
  # The first master's hook can begin a loop as well.
  sleep 8
  has_moved_once "the start" "$term" alpha
  within 10 has_standby

  term=$(newest_term)
  run=$(nginx_run beta)
  lab_on alpha baton handover web
  within 5 has_restarted_nginx beta "$run"
  sleep 15
  has_moved_once "the handover" "$term" beta
}

# has_moved_once CAUSE TERM HOST: since that term, and to that host. No unit has suffered.
has_moved_once() {
  local host moves units
  moves=$(($(newest_term) - $2))
  units=$(failed_units)
  echo "moves since $1: $moves; failed units: ${units:-none}"
  [ "$moves" = 1 ]
  [ -z "$units" ]
  is_master "$3"
  for host in alpha beta; do lab_on "$host" systemctl --quiet is-active nginx; done
}

# Leaves nginx running and no unit failed, also after a loop of restarts has reached systemd's start limit.
stop_hooks() {
  local host
  for host in beta alpha; do lab_on "$host" systemctl stop batond; done
  for host in alpha beta; do lab_on "$host" sh -c 'systemctl reset-failed && systemctl start nginx'; done
}

nginx_run() { lab_on "$1" systemctl show --property InvocationID --value nginx; }
has_restarted_nginx() { [ "$(nginx_run "$1")" != "$2" ] && lab_on "$1" systemctl is-active nginx; }

# Each move begins a term.
newest_term() { lab_on beta baton status web --json | jq '[.term, .nodes[].term] | max'; }

failed_units() {
  local host
  for host in alpha beta; do
    lab_on "$host" systemctl --failed --plain --no-legend | awk -v host="$host" '{ printf "%s on %s ", $1, host }'
  done
}
