# shellcheck shell=bash
# The cases of Tests/System/Apply/run. The VIP is never on both nodes, and while it stays, the client loses no request.

by_http='http: "http://127.0.0.1/"'

try_changes() {
  given=pair try "a witness is added" adds_witness
  try "a probe is changed" changes_probe
  try "an address is added" adds_address
  try "the key is replaced" replaces_key
  try "nothing is changed" changes_nothing
  try "by sudo, with ~/.ssh/config" changes_by_sudo
  try "the witness is removed" removes_witness
}

try_obstacles() {
  try "sudo wants a password, without a terminal" refuses_password
  try "hint: sudo wants a tty" names_requiretty
  try "hint: a probe needs root" names_user
  try "one host refuses the file" refuses_file
  # The VIP goes to the standby and back, and each move may cost the request that is under way.
  may_lose=2 try "the new probe fails on the master" rolls_back
  try "the standby is down" waits_for beta
  try "the witness is down" waits_for gamma
}

try_interruptions() {
  try "Ctrl-C" survives INT
  try "the connections are lost" survives ssh
  try "killed at each step: a changed probe" kills_change
  given=pair try "killed at each step: an added witness" kills_witness
  try "killed at each step: a new key" kills_rotation
}

sets_up() {
  operate baton init --node "alpha=${address_of[alpha]}" --node "beta=${address_of[beta]}" --address "$vip/24"
  # The default is too short for a busy test machine.
  echo "heartbeat: { interval: 500ms }" >>"$(file_of alpha baton.yaml)"
  cp "$(file_of alpha baton.yaml)" "$LAB/wanted"
  operate baton apply
  is_in_force alpha beta
  within 10 is_settled
}

adds_witness() {
  edit
  operate baton apply
  is_in_force alpha beta gamma
  [[ $(lab_on alpha baton status web --verbose) == *quorum* ]]
}

removes_witness() {
  witness=no edit
  operate baton apply
  is_in_force alpha beta
  fails lab_on gamma systemctl --quiet is-active baton-witness
  fails lab_on gamma systemctl --quiet is-enabled baton-witness
}

changes_probe() {
  edit "$by_http"
  operate baton apply
  has_said "+      service: { $by_http"
  [[ $(grep '^\[' "$LAB/said" | tail -n 1) == *"alpha: reload" ]]
  is_in_force alpha beta gamma
}

adds_address() {
  edit "tcp: 127.0.0.1:80" 192.0.2.20
  operate baton apply
  has_said "web gains 192.0.2.20"
  is_in_force alpha beta gamma
  ip netns exec "$LAB_ID-client" ping -c 1 -W 1 192.0.2.20
}

replaces_key() {
  cp "$(file_of alpha key)" "$LAB/old-key"
  operate baton rotate-key
  has_new_key
}

has_new_key() {
  is_in_force alpha beta gamma
  [ "$(grep -c '^[^#]' "$(file_of alpha key)")" = 1 ]
  fails grep -qFf <(grep '^[^#]' "$LAB/old-key") "$(file_of alpha key)"
}

changes_nothing() {
  local before
  before=$(files alpha beta gamma)
  operate baton apply
  has_said "Nothing to do"
  describe "$by_http" >"$LAB/alpha/root/srv/next.yaml"
  operate baton apply --dry-run /srv/next.yaml
  has_said "alpha: reload"
  operate baton rotate-key --dry-run
  [ "$(files alpha beta gamma)" = "$before" ]
  is_in_force alpha beta gamma
}

# admin's ssh knows beta only under its name, at an address that the cluster does not use.
changes_by_sudo() {
  local home=$LAB/alpha/root/home/admin
  lab_on beta ip address replace 192.0.2.112/24 dev eth0
  printf 'Host beta\n  HostName 192.0.2.112\nHost %s\n  ProxyCommand false\n' "${address_of[beta]}" >"$home/.ssh/config"
  describe "$by_http" | tee "$LAB/wanted" >"$LAB/alpha/root/srv/next.yaml"
  operate runuser -u admin -- baton apply /srv/next.yaml
  is_in_force alpha beta gamma
  cp "$(file_of alpha key)" "$LAB/old-key"
  operate runuser -u admin -- baton rotate-key /srv/next.yaml
  has_new_key
  rm "$home/.ssh/config"
  lab_on beta ip address delete 192.0.2.112/24 dev eth0
}

refuses_password() {
  echo "admin ALL=(ALL) ALL" >"$LAB/gamma/root/etc/sudoers.d/admin"
  trap 'echo "admin ALL=(ALL) NOPASSWD: ALL" >"$LAB/gamma/root/etc/sudoers.d/admin"' EXIT
  describe "$by_http" >"$LAB/alpha/root/srv/next.yaml"
  ends_with 1 operate setsid --wait runuser -u admin -- baton apply /srv/next.yaml
  has_said "cannot run bash as root on gamma"
  is_in_force alpha beta gamma
}

names_requiretty() {
  echo "Defaults requiretty" >"$LAB/gamma/root/etc/sudoers.d/tty"
  trap 'rm "$LAB/gamma/root/etc/sudoers.d/tty"' EXIT
  describe >"$LAB/alpha/root/srv/next.yaml"
  ends_with 1 operate runuser -u admin -- baton apply /srv/next.yaml
  has_said 'Defaults:admin !requiretty'
  echo 'Defaults:admin !requiretty' >>"$LAB/gamma/root/etc/sudoers.d/tty"
  operate runuser -u admin -- baton apply /srv/next.yaml
}

names_user() {
  describe 'exec: [/bin/kill, -s, "0", "1"]' >"$LAB/alpha/root/srv/next.yaml"
  ends_with 1 operate baton apply /srv/next.yaml
  has_said "user: root"
  fails has_said --force
  edit 'exec: [/bin/kill, -s, "0", "1"], user: root'
  operate baton apply
}

# The master, which comes last, lacks the probe's program.
refuses_file() {
  cp "$LAB/beta/root/usr/bin/true" "$LAB/beta/root/usr/local/bin/check-web"
  describe "exec: [/usr/local/bin/check-web]" >"$LAB/alpha/root/srv/next.yaml"
  ends_with 5 operate baton apply /srv/next.yaml
  has_said "alpha refuses the file"
  is_in_force alpha beta gamma
}

# By then the other hosts have the new file.
rolls_back() {
  echo well >"$LAB/beta/root/var/www/html/health"
  describe 'http: "http://127.0.0.1/health"' >"$(file_of alpha baton.yaml)"
  ends_with 1 operate baton apply
  has_said "the old file is back on all hosts"
  is_in_force alpha beta gamma
  grep -q /health "$(file_of alpha baton.yaml.rejected)"
  within 10 is_settled
}

# waits_for HOST: nothing changes while it is down, unless it is skipped. Once it is back, one run brings it up to date.
waits_for() {
  local other=beta
  [ "$1" != beta ] || other=gamma
  lab_halt "$1" cut
  describe "$by_http" >"$LAB/alpha/root/srv/next.yaml"
  ends_with 1 operate baton apply /srv/next.yaml
  has_said "cannot reach $1"
  is_in_force alpha "$other"
  describe "$by_http" >"$LAB/wanted"
  operate baton apply /srv/next.yaml --skip "$1"
  is_in_force alpha "$other"
  lab_boot "$1"
  operate baton apply
  is_in_force alpha beta gamma
}

# survives WAY
survives() {
  edit "$by_http"
  interrupt "$1" written 2 baton apply
  has_said "run the same command again"
  operate baton apply
  is_in_force alpha beta gamma
}

# Each run goes to a file that none before it had.
kills_change() {
  local steps step moment
  edit "$by_http"
  steps=$(steps_of baton apply)
  for step in $(seq "$steps"); do
    for moment in start written; do
      edit "http: \"http://127.0.0.1/?$step-$moment\""
      interrupt KILL "$moment" "$step" baton apply
      operate baton apply
      is_in_force alpha beta gamma
    done
  done
}

kills_witness() {
  local steps step moment
  edit
  steps=$(steps_of baton apply)
  for step in $(seq "$steps"); do
    for moment in start written; do
      pair
      edit
      interrupt KILL "$moment" "$step" baton apply
      operate baton apply
      is_in_force alpha beta gamma
    done
  done
}

kills_rotation() {
  local steps step
  steps=$(steps_of baton rotate-key)
  for step in $(seq "$steps"); do
    cp "$(file_of alpha key)" "$LAB/old-key"
    interrupt KILL written "$step" baton rotate-key
    operate baton rotate-key
    has_new_key
  done
}
