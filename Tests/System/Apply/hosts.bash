# shellcheck shell=bash
# The three hosts that Tests/System/Apply/run tries the commands on, their operator, and what the cases ask of them.

vip=192.0.2.10
declare -A address_of=([alpha]=192.0.2.11 [beta]=192.0.2.12 [gamma]=192.0.2.13)
declare -A folder_of=([alpha]=/etc/baton [beta]=/etc/baton [gamma]=/etc/baton/witness)
declare -A unit_of=([alpha]=batond [beta]=batond [gamma]=baton-witness)

# make_hosts FILE.deb: they have the package and nothing else of Baton. root and admin, who may use sudo, reach the others from alpha.
make_hosts() {
  local host user
  for host in alpha beta gamma; do
    lab_host "$host" "${address_of[$host]}"
    lab_boot "$host"
    cp "$1" "$LAB/$host/root/baton.deb"
    lab_on "$host" dpkg --install /baton.deb >"$LAB/dpkg" 2>&1 || { cat "$LAB/dpkg"; return 1; }
    rm "$LAB/$host/root/baton.deb"
    lab_on "$host" useradd --create-home --password "*" admin
    echo "admin ALL=(ALL) NOPASSWD: ALL" >"$LAB/$host/root/etc/sudoers.d/admin"
    echo "127.0.1.1 $host" >>"$LAB/$host/root/etc/hosts"
  done
  for user in root admin; do lab_trust alpha "$user" beta gamma; done
}

# make_workstation FILE.deb USER: the host desk has the package, and its user reaches the three others.
make_workstation() {
  lab_host desk 192.0.2.2
  lab_boot desk
  cp "$1" "$LAB/desk/root/baton.deb"
  lab_on desk dpkg --install /baton.deb >"$LAB/dpkg" 2>&1 || { cat "$LAB/dpkg"; return 1; }
  [ "$2" = root ] || lab_on desk useradd --create-home "$2"
  lab_trust desk "$2" alpha beta gamma
}

# describe [PROBE [VIP...]]: prints a configuration, with the witness unless $witness is "no". With a heartbeat every 500 ms, a busy
# machine moves no group.
describe() {
  local probe=${1-"tcp: 127.0.0.1:80"} address
  cat <<YAML
cluster: web
key-file: key
heartbeat: { interval: 500ms }
nodes:
  alpha: { address: ${address_of[alpha]} }
  beta: { address: ${address_of[beta]} }
YAML
  [ "${witness-}" = no ] || echo "  gamma: { address: ${address_of[gamma]}, role: witness }"
  cat <<YAML
groups:
  web:
    priority: { alpha: 200, beta: 100 }
    probes:
      service: { $probe, timeout: 1s }
    virtual-addresses:
YAML
  for address in "$vip" "${@:2}"; do echo "      - $address/24 on eth0"; done
}

# edit [PROBE [VIP...]]: the operator edits the file on alpha in place.
# shellcheck disable=SC2120
edit() { describe "$@" | tee "$LAB/wanted" >"$LAB/alpha/root/etc/baton/baton.yaml"; }

# operate COMMAND...: the operator types this on alpha. Leaves its output in $LAB/said.
operate() {
  local status=0
  echo "alpha# $*" | tee -a "$LAB/commands"
  lab_on alpha "$@" >"$LAB/said" 2>&1 || status=$?
  cat "$LAB/said"
  return "$status"
}

# ends_with STATUS COMMAND...
ends_with() {
  local status=0
  "${@:2}" || status=$?
  [ "$status" = "$1" ]
}

has_said() { grep -qF -- "$1" "$LAB/said"; }

# file_of HOST NAME: the path of a file in its configuration's folder, as seen from outside.
file_of() { echo "$LAB/$1/root${folder_of[$1]}/$2"; }

# files HOST...: a line for each configuration and key.
files() { for host in "$@"; do sha256sum "$(file_of "$host" baton.yaml)" "$(file_of "$host" key)"; done; }

# is_in_force HOST...: they have the wanted file and alpha's key, run both, and will again after a reboot.
is_in_force() {
  local host
  for host in "$@"; do
    diff "$LAB/wanted" "$(file_of "$host" baton.yaml)"
    cmp "$(file_of alpha key)" "$(file_of "$host" key)"
    [ "$(stat -c %a "$(file_of "$host" key)")" = 600 ]
    lab_on "$host" systemctl --quiet is-enabled "${unit_of[$host]}"
    lab_on "$host" baton reload --check >/dev/null
  done
}

# alpha is master, and beta could take over.
is_settled() { lab_on alpha baton status --verbose | grep -E "^web +alpha +beta "; }

# What cases begin with, whatever the one before has left: a cluster with a witness, or without.
trio() {
  local host
  for host in alpha beta gamma; do [ -e "$LAB/$host/init" ] || lab_boot "$host"; done
  edit
  lab_on alpha baton apply
  within 20 is_settled
}
pair() { witness=no trio; }

# interrupt WAY MOMENT STEP COMMAND...: runs the command on alpha, and ends it at the "start" of this step, or once that has "written"
# a file. WAY is KILL, INT as by Ctrl-C, or "ssh" to end its connections.
interrupt() {
  local way=$1 moment=$2 step=$3 channel process line host try
  shift 3
  # In a process group of its own, like a job of a terminal.
  # shellcheck disable=SC2016
  exec {channel}< <(trap - ERR; lab_on alpha setsid --wait env --default-signal sh -c 'echo $$; exec "$@"' sh "$@" 2>&1)
  read -r -u "$channel" process
  while IFS= read -r -u "$channel" line; do
    echo "$line"
    [[ $line == "[$step/"* ]] || continue
    : >"$LAB/began"
    host=${line#* }
    host=$LAB/${host%%:*}/root${folder_of[${host%%:*}]}
    for ((try = 0; try < 500; try++)); do
      [[ $moment = written && ! $host/baton.yaml -nt $LAB/began && ! $host/key -nt $LAB/began ]] || break
      sleep 0.002
    done
    case $way in
      KILL) lab_on alpha kill -s KILL "$process" ;;
      INT) lab_on alpha kill -s INT -- "-$process" ;;
      # The second connection may end by itself once the first is gone.
      ssh) lab_on alpha pgrep --parent "$process" --exact ssh | { mapfile -t found; lab_on alpha kill -s KILL "${found[@]}" || true; } ;;
    esac
    echo "$way at step $step ($moment)" | tee -a "$LAB/kills"
    break
  done
  tee "$LAB/said" <&"$channel"
  exec {channel}<&-
  [[ $line == "[$step/"* ]]
}

# steps_of COMMAND...: how many steps it would take.
steps_of() { lab_on alpha "$@" --dry-run | grep -cE '^ +[0-9]+\. '; }
