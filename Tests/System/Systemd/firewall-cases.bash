# Debian's firewalld and ufw, with the rules of Docs/Guide/Hosts.md. Each case begins with an election behind the firewall.

# try_firewalls SUITE PROGRAMS: replaces the hosts by a pair that has both firewalls, if one of these cases is to run.
try_firewalls() {
  local firewall current='' obstacle=''
  [[ $2 != *.rpm ]] || obstacle="needs hosts without rpm"
  for firewall in firewalld ufw "ufw, deny outgoing"; do
    try_behind "$1" "$2" diagnose names_closed_port
    try_behind "$1" "$2" handover resets_at_handover
    limit=$by_silence try_behind "$1" "$2" "cut cable" resets_after_silence
    # ufw drops all packets while it reloads, and a busy machine takes seconds for that.
    case $firewall in
      firewalld) try_behind "$1" "$2" reload survives_reload firewall-cmd --reload ;;
      *outgoing) limit=15000 try_behind "$1" "$2" reload survives_reload ufw reload ;;
    esac
  done
}

# try_behind SUITE PROGRAMS NAME FUNCTION...: one case behind $firewall.
try_behind() {
  local name="firewall: $firewall: $3"
  case_is_wanted "$name" || return 0
  if [ -z "$obstacle" ] && [ "$current" != "$firewall" ]; then
    [ -n "$current" ] || make_firewall_hosts "$1" "$2"
    on_both sh -ec "$(firewall_commands)" >"$LAB/output" 2>&1 || { cat "$LAB/output"; return 1; }
    current=$firewall
  fi
  try "$name" "${@:4}"
}

make_firewall_hosts() {
  local failures
  failures=$(cat "$LAB/failures" 2>/dev/null || true)
  lab_close
  lab_open "$1" firewalls
  [ -z "$failures" ] || echo "$failures" >"$LAB/failures"
  make_hosts "$2"
}

# on_both COMMAND...: on alpha and beta at the same time.
on_both() {
  local alpha status=0
  lab_on alpha "$@" &
  alpha=$!
  lab_on beta "$@" || status=$?
  wait "$alpha" && return "$status"
}

# What turns $firewall on, with port 80 open. Debian starts firewalld at boot, and leaves ufw off.
firewall_commands() {
  if [ "$firewall" = firewalld ]; then
    printf '%s\n' "firewall-cmd --add-service=http" "firewall-cmd --permanent --add-service=http"
    manual_rules firewalld
    return
  fi
  printf '%s\n' "systemctl stop firewalld" "ufw allow 80/tcp"
  manual_rules ufw
  if [[ $firewall == *outgoing ]]; then
    echo "ufw default deny outgoing"
    manual_rules "ufw with default deny outgoing, in addition"
  fi
  echo "ufw --force enable"
}

# manual_rules COMMENT: the manual's commands below that comment.
manual_rules() { sed -n "/^# $1\$/,/^\(\`\`\`\)\?\$/{/^[a-z]/p}" Docs/Guide/Hosts.md | grep . || echo "echo 'the manual has no rules for $1'; false"; }

# The firewall has port 80 open and port 81 closed, and forwards nothing.
names_closed_port() {
  local output remedy="ufw allow proto tcp to 192.0.2.10 port 81" forwarding="ufw route allow"
  [ "$firewall" != firewalld ] || { remedy="address=192.0.2.10 port port=81 protocol=tcp accept" forwarding=net.ipv4.vs.conntrack; }
  cat "$LAB/alpha/root/etc/baton/baton.yaml" - >"$LAB/alpha/root/etc/baton/trial.yaml" <<YAML
    probes: { open: { tcp: "127.0.0.1:80" }, closed: { tcp: "127.0.0.1:81" } }
    services: { http: { port: 80, servers: [192.0.2.31] } }
YAML
  output=$(lab_on alpha baton diagnose --config /etc/baton/trial.yaml || true)
  echo "$output"
  [[ $output == *"$remedy"* && $output == *"$forwarding"* && $output != *"TCP port 80"* ]] || return
  lab_on alpha sh -ec "$(grep -F "$remedy" <<<"$output" | grep -oP "\`\K(ufw|firewall-cmd) [^\`]+")" || return
  output=$(lab_on alpha baton diagnose --config /etc/baton/trial.yaml || true)
  # The next case with ufw needs the port closed again.
  [ "$firewall" = firewalld ] || lab_on alpha sh -c "ufw delete ${remedy#ufw }" || return
  [[ $output == *"$forwarding"* && $output != *"TCP port 81"* ]]
}

# Opens a connection to alpha that stays idle, and waits until beta knows of it.
connect_client() {
  within 5 has_one_master
  within 20 beta_lists 0
  : >"$LAB/client"
  ip netns exec "$LAB_ID-client" Tests/System/Systemd/waiting-client 192.0.2.10 >"$LAB/client" 2>&1 &
  client=$!
  # Each case is a subshell.
  trap 'kill "$client" 2>/dev/null || true; ip -n "$LAB_ID-switch" link set alpha up; cat "$LAB/client"' EXIT
  within 10 grep ^connected "$LAB/client"
  within 10 beta_lists 1
}
beta_lists() { status_holds beta ".connections.listed == $1" web; }
has_one_master() { is_master alpha && has_standby && has_vip alpha && ! has_vip beta; }
has_vip() { [ -n "$(lab_on "$1" ip -oneline address show to 192.0.2.10)" ]; }

resets_at_handover() {
  connect_client
  hands_over lab_on alpha baton handover web
  within 15 grep ^reconnected "$LAB/client"
  is_master beta
  # A manual handover outlasts the restarts with which the next case begins.
  lab_on beta baton handover web --to alpha
}

# Only beta's tickles can reach the client, so they must pass beta's firewall.
resets_after_silence() {
  connect_client
  ip -n "$LAB_ID-switch" link set alpha down
  within 20 grep ^reconnected "$LAB/client"
  is_master beta
}

# survives_reload COMMAND...: first on the standby, then on the master.
survives_reload() {
  local host tables
  connect_client
  for host in beta alpha; do
    tables=$(baton_tables "$host")
    lab_on "$host" "$@"
    within 15 has_one_master
    within 5 has_tables "$host" "$tables"
  done
  kill -s USR1 "$client"
  within 10 grep ^survived "$LAB/client"
}
baton_tables() { lab_on "$1" nft list tables | grep ' baton-' | sort; }
has_tables() { [ -n "$2" ] && [ "$(baton_tables "$1")" = "$2" ]; }
