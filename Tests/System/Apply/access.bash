# shellcheck shell=bash
# The cases of Tests/System/Apply/run about how the operator logs in, and what a run may cost people on the hosts.

password="it's a \$ecret \\ $RANDOM$RANDOM"
# A second address of the operator's host, which a route can cut off without touching the heartbeats.
desk=192.0.2.113

try_access() {
  given=bare try "access: set-up with sudo password and port" sets_up_with_password
  try "access: a wrong password, and a new key" rotates_with_password
  try "access: an edited file is kept" keeps_edit
  try "access: a reload cuts the run off" undoes_reload
  try "access: a reload cuts the login off" undoes_for_login
  # These move the VIP, or take it down again.
  may_lose=4 try "access: a restart cuts the run off" undoes_restart
  may_lose=8 try "access: an undo repeats a manual handover" undoes_with_handover
  may_lose=4 try "access: no undo takes the VIP down" keeps_last_master
  given=bare may_lose=1000000 try "access: a first start cuts the run off" undoes_start
  may_lose=4 try "access: logged in through the VIP" warns_of_session
}

# Hosts with nothing but the package.
bare() {
  local host
  for host in alpha beta gamma; do
    lab_on "$host" systemctl --quiet disable --now "${unit_of[$host]}"
    rm -f "$(file_of "$host" "")"{baton.yaml,.baton.yaml.loaded,key}
    find "$LAB/$host/root/var/lib" -path "*/baton*" -name state.json -delete
  done
}

# set_logins PORT RULE: where sshd listens, and what sudo lets admin do.
set_logins() {
  local host
  for host in alpha beta gamma; do
    echo "admin:$password" | lab_on "$host" chpasswd
    printf '%s\n' "admin ALL=(ALL) $2" "Defaults log_input, !compress_io" >"$LAB/$host/root/etc/sudoers.d/admin"
    echo "Port $1" >"$LAB/$host/root/etc/ssh/sshd_config.d/port.conf"
    lab_on "$host" systemctl restart ssh
  done
}

harden_logins() {
  trap 'set_logins 22 "NOPASSWD: ALL"' EXIT
  set_logins 2222 ALL
}

# type_in COMMAND...: admin runs it on a terminal of alpha, and types the passwords that are on standard input.
type_in() {
  echo "alpha\$ $*" | tee -a "$LAB/commands"
  Tests/System/Apply/typist "$LAB"/{alpha,beta,gamma}/init -- \
    nsenter --target "$(cat "$LAB/alpha/init")" --all env -i PATH=/usr/sbin:/usr/bin runuser -u admin -- "$@" \
    --host "beta=${address_of[beta]}:2222" --host "gamma=admin@${address_of[gamma]}:2222" | tee "$LAB/said"
}

# has_trace TEXT: whether it is on the terminal, or in a host's journal or changed files, sudo's log of input included.
has_trace() {
  local host
  for host in alpha beta gamma; do lab_on "$host" journalctl --all --output export; done >"$LAB/journals"
  for host in alpha beta gamma; do
    if lab_on "$host" grep -rqsF -D skip -f - /run /tmp /dev/shm <<<"$1"; then return; fi
  done
  grep -rqF -D skip -f - "$LAB"/{said,journals} "$LAB"/{alpha,beta,gamma}/files <<<"$1"
}

sets_up_with_password() {
  local own
  own=$(lab_on alpha runuser -u admin -- mktemp -d -p /var/tmp)
  harden_logins
  operate runuser -u admin -- baton init --output "$own/baton.yaml" --address "$vip/24" \
    --node "alpha=${address_of[alpha]}" --node "beta=${address_of[beta]}" --witness "gamma=${address_of[gamma]}"
  echo "heartbeat: { interval: 500ms }" >>"$LAB/alpha/root$own/baton.yaml"
  cp "$LAB/alpha/root$own/baton.yaml" "$LAB/wanted"
  type_in baton apply "$own/baton.yaml" <<<"$password"
  [ "$(grep -c ^Password "$LAB/said")" = 1 ]
  is_in_force alpha beta gamma
  within 10 is_settled
  has_trace "for tool in baton"
  fails has_trace "$password"
}

rotates_with_password() {
  harden_logins
  describe >"$LAB/alpha/root/srv/next.yaml"
  cp "$(file_of alpha key)" "$LAB/old-key"
  ends_with 64 operate baton rotate-key --host beta=beta:ssh
  # Without a password, the typist presses Ctrl-C.
  fails type_in baton rotate-key /srv/next.yaml </dev/null
  has_said interrupted
  type_in baton rotate-key /srv/next.yaml <<<"not $password"$'\n'"$password"
  has_said "alpha has refused the password"
  has_new_key
  fails has_trace "$password"
}

keeps_edit() {
  local host copy
  for host in beta gamma; do echo "# edited on $host" >>"$(file_of "$host" baton.yaml)"; done
  lab_on gamma baton reload
  edit "$by_http"
  operate baton apply
  is_in_force alpha beta gamma
  for host in beta gamma; do
    copy=$LAB/$host/root$(sed -n "s/^$host: .* is kept as //p" "$LAB/said")
    diff <(describe; echo "# edited on $host") "$copy"
    [ "$(stat -c %a "$copy")" = 600 ]
  done
  [ "$(grep -c "is kept as" "$LAB/said")" = 2 ]
}

# at_desk COMMAND...: root runs it on gamma, whose ssh connects from the second address.
at_desk() {
  if [ ! -e "$LAB/gamma/root/root/.ssh/id_ed25519" ]; then lab_trust gamma root alpha beta; fi
  echo "BindAddress $desk" >"$LAB/gamma/root/root/.ssh/config"
  lab_on gamma ip address replace "$desk/24" dev eth0
  echo "gamma# $*" | tee -a "$LAB/commands"
  lab_on gamma "$@" 2>&1 | tee "$LAB/said"
}

# A configuration whose master sends its answers to the desk to a router that does not exist.
cutting() {
  describe
  echo "    routes: [$desk/32 via 192.0.2.99]"
}

# has_decided TEXT SINCE
has_decided() { lab_on alpha journalctl --unit "baton-undo-*" --since "@$2" | grep "$1"; }

# is_cut_and_undone: applies /srv/next.yaml from the desk, which loses alpha and gets it back.
is_cut_and_undone() {
  local since=$EPOCHSECONDS
  ends_with 1 at_desk baton apply /srv/next.yaml
  has_said "alpha undoes its unconfirmed"
  within 70 has_decided "is undone" "$since"
  at_desk ssh -o ConnectTimeout=10 "${address_of[alpha]}" true
}

undoes_reload() {
  cutting >"$LAB/gamma/root/srv/next.yaml"
  is_cut_and_undone
  is_in_force alpha
  describe >"$LAB/gamma/root/srv/next.yaml"
  at_desk baton apply /srv/next.yaml
  is_in_force alpha beta gamma
}

# The operator has edited the file on alpha too, and finds it there afterwards.
undoes_restart() {
  { cutting; echo "realtime: true"; } | tee "$(file_of alpha baton.yaml)" >"$LAB/gamma/root/srv/next.yaml"
  is_cut_and_undone
  cmp "$LAB/gamma/root/srv/next.yaml" "$(file_of alpha baton.yaml)"
  cmp "$LAB/wanted" "$(file_of alpha .baton.yaml.loaded)"
}

# alpha is master by a manual handover, which the new priorities end. With its old priority it is preempted, and asks for the group.
undoes_with_handover() {
  local since=$EPOCHSECONDS
  describe | sed 's/alpha: 200, beta: 100/alpha: 50, beta: 150/' >"$LAB/gamma/root/srv/next.yaml"
  at_desk baton apply /srv/next.yaml
  within 20 lab_on beta baton is-master web
  lab_on alpha baton handover web --to alpha
  cutting >"$LAB/gamma/root/srv/next.yaml"
  is_cut_and_undone
  has_decided "web moved from beta to alpha" "$since"
  lab_on alpha baton is-master web
}

# The standby is gone by the time that alpha would restart again.
keeps_last_master() {
  local since=$EPOCHSECONDS
  { cutting; echo "realtime: true"; } | tee "$LAB/wanted" >"$LAB/gamma/root/srv/next.yaml"
  ends_with 1 at_desk baton apply /srv/next.yaml
  lab_on beta systemctl stop batond
  within 70 has_decided stays "$since"
  is_in_force alpha
}

undoes_start() {
  cutting >"$LAB/gamma/root/srv/next.yaml"
  lab_on gamma baton keygen /srv/key
  is_cut_and_undone
  fails lab_on alpha systemctl --quiet is-active batond
  fails lab_on alpha systemctl --quiet is-enabled batond
}

# The run is on alpha and keeps all its connections, so it can put the old file back everywhere.
undoes_for_login() {
  cutting >"$LAB/alpha/root/srv/next.yaml"
  ends_with 1 at_desk timeout 90 ssh "${address_of[alpha]}" sudo baton apply /srv/next.yaml
  has_said "has cut your ssh session"
  is_in_force alpha beta gamma
}

warns_of_session() {
  local warning="ssh session goes through"
  vip=192.0.2.20 describe | tee "$LAB/gamma/root/srv/next.yaml" >"$LAB/alpha/root/srv/next.yaml"
  at_desk ssh "$vip" baton apply --dry-run /srv/next.yaml
  has_said "$warning"
  at_desk baton apply --dry-run /srv/next.yaml --host "alpha=$vip"
  has_said "ssh session to alpha goes through"
  at_desk ssh "$vip" "baton reload && baton maintenance off"
  fails has_said "$warning"
  at_desk timeout 5 ssh "$vip" sudo baton handover web || true
  has_said "$warning"
  at_desk timeout 5 ssh "$vip" baton maintenance on --wait || true
  has_said "$warning"
  lab_on beta baton maintenance off
  within 10 is_settled
  sed -i "s/alpha: 200/alpha: 50/" "$(file_of alpha baton.yaml)"
  at_desk timeout 5 ssh "$vip" baton reload || true
  has_said "$warning"
}
