# The order in which a host stops batond and the services behind the VIP.

try_shutdown() {
  local hooks="before-release backup fault" stop="[/bin/systemctl, stop, lab-app]"
  try "shutdown: handover before any service stops" hands_over_first
  try "shutdown: its unit alone stops nothing" keeps_running
  try "shutdown: hook stops app" runs_once "$hooks" "$stop"
  try "shutdown: hook stops app, which is probed" runs_once "$hooks" "$stop" "{ tcp: 127.0.0.1:8081, interval: 100ms, weight: -50 }"
  try "shutdown: hook stops app from a script" runs_once_by_script "systemctl --quiet disable --now lab-app.service"
  try "shutdown: hook stops what app requires" runs_once_by_script "systemctl stop 'lab*disk.service'"
  # Without before-release the successor waits for no hook, so only an application that stops faster than it starts runs once.
  startup=2 try "shutdown: hook stops app after the release" runs_once "backup fault" "$stop"
}

# Services that Baton knows nothing of note at their stop whether the VIP is still there: one that is enabled, and one that
# was started by hand, as a hook would. batond is slow to stop, so that no lucky race passes.
hands_over_first() {
  local root=$LAB/alpha/root name
  local units=$root/etc/systemd/system
  for name in enabled manual; do
    printf '%s\n' "[Service]" "ExecStart=sleep infinity" "ExecStop=sh -c 'ip -4 address >/var/lib/lab-$name'" \
      "[Install]" "WantedBy=multi-user.target" >"$units/lab-$name.service"
  done
  mkdir -p "$units/batond.service.d"
  {
    printf '%s\n' "[Service]" "ExecStop=" "ExecStop=sleep 0.5"
    lab_on alpha systemctl cat batond | grep '^ExecStop='
  } >"$LAB/slow.conf"
  mv "$LAB/slow.conf" "$units/batond.service.d/slow.conf"
  lab_on alpha systemctl daemon-reload
  lab_on alpha systemctl enable --now lab-enabled
  lab_on alpha systemctl start lab-manual
  within 5 lab_on alpha systemctl is-active baton-shutdown
  hands_over lab_halt alpha
  rm "$units/batond.service.d/slow.conf" "$units"/lab-{enabled,manual}.service "$units"/*.wants/lab-enabled.service
  lab_boot alpha
  for name in enabled manual; do
    grep 192.0.2.11/ "$root/var/lib/lab-$name"
    fails grep 192.0.2.10/ "$root/var/lib/lab-$name"
  done
  within 5 lab_on alpha systemctl is-active baton-shutdown
  fails lab_on alpha journalctl --quiet --grep 'ordering cycle|baton-shutdown.*(dropped|Failed|timed out)'
  within 5 is_master alpha
}

keeps_running() {
  local agent
  agent=$(process agent)
  lab_on alpha systemctl restart baton-shutdown
  is_whole
  [ "$(process agent)" = "$agent" ]
}

# add_service HOST NAME LINE...
add_service() { printf '%s\n' "${@:3}" >"$LAB/$1/root/etc/systemd/system/$2.service"; }

# add_app HOST: like a database, lab-app closes its port well before it exits. It takes $startup seconds to start.
add_app() {
  cat >"$LAB/$1/root/srv/app.py" <<PYTHON
import signal, socket, time
signal.pthread_sigmask(signal.SIG_BLOCK, [signal.SIGTERM])
observer = socket.create_connection(("$LAB_CLIENT", 9000))
with socket.create_server(("", 8081), backlog=4096):
    signal.sigwait([signal.SIGTERM])
time.sleep(0.5)
PYTHON
  add_service "$1" lab-app "[Unit]" 'Requires=lab\x2ddisk.service' 'After=lab\x2ddisk.service' \
    "[Service]" "ExecStartPre=sleep ${startup-0}" "ExecStart=python3 /srv/app.py"
  add_service "$1" 'lab\x2ddisk' "[Service]" "ExecStart=sleep infinity"
}

# add_bystander HOST: no hook stops the probed service lab-web, but another service asks for that as soon as the shutdown begins.
add_bystander() {
  ln -sf /usr/bin/sleep "$LAB/$1/root/srv/lab-web"
  rm -f "$LAB/$1/root/var/lib/lab-web"
  add_service "$1" lab-web "[Service]" "ExecStart=/srv/lab-web infinity" "ExecStop=sh -c 'ip -4 address >/var/lib/lab-web'"
  add_service "$1" lab-impatient "[Unit]" "PartOf=lab-web.service" "[Service]" \
    "ExecStart=sh -c 'until systemctl is-system-running | grep stopping; do sleep 0.1; done; systemctl stop lab-web'"
}

app_history() { cut -d ' ' -f 2 "$LAB/app" | paste -s -d ' '; }
app_runs_on() { [[ $(app_history) == *" $1" ]]; }

# runs_once HOOKS COMMAND [PROBE]: `master` starts lab-app, and these hooks stop it. alpha reboots, and takes the group back.
runs_once() {
  local host hook lines=("    probes: { web: { process: lab-web }${3:+, app: $3} }" "    hooks:")
  for hook in $1; do lines+=("      $hook: $2"); done
  : >"$LAB/app"
  ip netns exec "$LAB_ID-client" Tests/System/Systemd/app-observer >"$LAB/app" &
  # shellcheck disable=SC2064
  trap "kill $!; cat '$LAB/app'" EXIT
  within 5 grep none "$LAB/app"
  for host in beta alpha; do
    add_app "$host"
    add_bystander "$host"
    lab_on "$host" systemctl daemon-reload
    lab_on "$host" systemctl start lab-web
    configure "$host" "${lines[@]}" "      master: [/bin/systemctl, start, lab-app]"
    lab_on "$host" systemctl reload batond
  done
  within 10 app_runs_on 192.0.2.11
  within 5 agree
  within 5 has_standby
  lab_on alpha systemctl start baton-shutdown lab-impatient
  hands_over lab_halt alpha
  within 10 app_runs_on 192.0.2.12
  grep 192.0.2.11/ "$LAB/alpha/root/var/lib/lab-web"
  fails grep 192.0.2.10/ "$LAB/alpha/root/var/lib/lab-web"
  lab_boot alpha
  # The last hook did not hang either, although lab-app may have been stopped already.
  lab_on alpha journalctl --boot -1 --unit batond --grep 'hook fault' --lines 1 --reverse | grep passed
  lab_on alpha systemctl start lab-web
  within 15 app_runs_on 192.0.2.11
  [ "$(app_history)" = "none 192.0.2.11 none 192.0.2.12 none 192.0.2.11" ]
}

# runs_once_by_script COMMAND
runs_once_by_script() {
  local host
  for host in alpha beta; do
    printf '%s\n' "#!/bin/sh" "$1" "echo stopped" | install /dev/stdin "$LAB/$host/root/srv/stop-app"
  done
  runs_once "before-release backup fault" "[/srv/stop-app]"
}
