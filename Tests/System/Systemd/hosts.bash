# The pair of hosts that Tests/System/Systemd/run tries the service on.

# The time between two heartbeats, in ms. It is longer than the default, to leave a busy machine room between the next two limits.
interval=300
# How long clients may go without an answer, in ms. A handover takes a few. A takeover by silence waits for the end of a lease, 1.75
# intervals after the last heartbeat, so it takes 0.75 intervals at least and cannot keep the first limit.
by_handover=$((interval * 2 / 3))
by_silence=$((interval * 7 / 4 + by_handover))

# make_hosts PROGRAMS: both run the service from a folder of programs or a package, as an operator would set them up.
make_hosts() {
  local host
  lab_host alpha 192.0.2.11
  lab_host beta 192.0.2.12
  for host in alpha beta; do
    # Journals of earlier boots tell how a shutdown went.
    mkdir -p "$LAB/$host/root/var/log/journal"
    # Left from building the tree. It would keep the package from restarting services.
    rm -f "$LAB/$host/root/usr/sbin/policy-rc.d"
    lab_boot "$host"
    if [ -f "$1" ]; then
      install_package "$1" "$host"
      # There is no configuration yet, and nothing may fail for that.
      [ "$(lab_on "$host" systemctl is-system-running)" = running ]
    else
      make --silent place PROGRAMS="$1" DESTDIR="$LAB/$host/root"
      lab_on "$host" systemd-sysusers
      lab_on "$host" systemctl daemon-reload
    fi
    configure "$host"
  done
  lab_on alpha baton keygen /etc/baton/key >/dev/null
  cp -p "$LAB/alpha/root/etc/baton/key" "$LAB/beta/root/etc/baton/key"
  for host in alpha beta; do lab_on "$host" systemctl --quiet enable --now batond; done
}

# install_package FILE HOST: leaves what the package manager said in $LAB/installation.
install_package() {
  local copy=/baton.${1##*.} command=(dpkg --install)
  # Debian's rpm knows nothing of what dpkg has installed. --reinstall runs the scriptlets as an upgrade does.
  [[ $1 != *.rpm ]] || command=(rpm --reinstall --nodeps)
  cp "$1" "$LAB/$2/root$copy"
  lab_on "$2" "${command[@]}" "$copy" >"$LAB/installation" 2>&1 || { cat "$LAB/installation"; return 1; }
  rm "$LAB/$2/root$copy"
  # For rpm this is only a warning.
  fails grep "scriptlet failed" "$LAB/installation"
}

# remove_package FILE: from alpha.
remove_package() {
  if [[ $1 == *.rpm ]]; then lab_on alpha rpm --erase baton; else lab_on alpha dpkg --remove baton; fi
}

# configure HOST [LINE...]: writes the configuration that every case begins with, and more lines.
configure() {
  local file=$LAB/$1/root/etc/baton/baton.yaml
  shift
  cat >"$file" <<YAML
cluster: lab
key-file: /etc/baton/key
heartbeat: { interval: ${interval}ms }
nodes: { alpha: { address: 192.0.2.11 }, beta: { address: 192.0.2.12 } }
groups:
  web:
    virtual-addresses: [192.0.2.10/24 on eth0]
    priority: { alpha: 200, beta: 100 }
YAML
  [ $# = 0 ] || printf '%s\n' "$@" >>"$file"
}

# property NAME [HOST]: what systemd says of the service.
property() { lab_on "${2-alpha}" systemctl show --property "$1" --value batond; }
unit_state() {
  [ -e "$LAB/alpha/init" ] || { echo "the host is off"; return; }
  lab_on alpha systemctl show --property ActiveState,SubState,Result,NRestarts batond |
    sort | sed 's/.*=//' | awk '{ word[NR] = $0 } END { print word[1], word[4] ",", word[3] ",", word[2], "restarts" }'
}

process() { lab_on alpha pgrep -x "$([ "$1" = guardian ] && echo baton-guardian || echo batond)"; }
is_master() { [[ $(lab_on "$1" baton status web) == *"web: master $1 (local)"* ]]; }
has_standby() { status_holds alpha 'any(.nodes[]; .state == "backup")' web; }

# hands_over COMMAND...: beta got the address because alpha gave it, not because alpha fell silent.
hands_over() {
  local before
  before=$(handovers)
  "$@"
  within 3 has_more_handovers "$before"
}
has_more_handovers() { [ "$(handovers)" -gt "$1" ]; }
# Not by the log, which sums up what happens again and again.
handovers() { lab_on beta baton metrics | sed -n 's/^baton_handover_duration_seconds_count.* //p'; }

# Both processes live, and systemd and the pid file know the same main process.
is_whole() {
  [ "$(property ActiveState)" = active ] && [ "$(process agent | wc -l)" = 1 ] &&
    [ "$(process guardian)" = "$(property MainPID)" ] &&
    [ "$(lab_on alpha cat /run/baton/batond.pid)" = "$(property MainPID)" ] && lab_on alpha baton status
}

# What every case begins with: alpha is master and beta its standby, and systemd remembers nothing of earlier cases.
settle() {
  local host
  # beta starts anew too: it counts alpha's hiccups, and would keep the group after a few cases that kill alpha.
  for host in beta alpha; do
    [ -e "$LAB/$host/init" ] || lab_boot "$host"
    configure "$host"
    lab_on "$host" systemctl stop batond
    lab_on "$host" systemctl reset-failed batond || true
  done
  for host in alpha beta; do lab_on "$host" systemctl start batond; done
  within 10 is_whole
  within 10 is_master alpha
  within 10 has_standby
}
